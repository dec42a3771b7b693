import type { ProcessTable } from './api.ts';

/** Returns these processes and all their descendants, parents first. `excluded` is left out with its own descendants. */
export function withDescendants(
  roots: readonly number[],
  table: Pick<ProcessTable, 'children'>,
  excluded?: number,
): readonly number[] {
  const tree = new Set(roots);
  for (const pid of tree) for (const child of table.children(pid)) if (child !== excluded) tree.add(child);
  return [...tree];
}
