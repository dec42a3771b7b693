/** How the writes of a run differ from those of a run without faults, as results contain it. Pure. */
import { groupBy } from '../../base/group-by.ts';
import type { Write } from '../../faults/model/write.ts';

export type AtomicCode = 'half-done' | 'done-twice' | 'not-done';

export interface WriteCount extends Pick<Write, 'target' | 'verb' | 'count'> {
  readonly caller: string;
  readonly server: string;
}

export interface WriteComparison {
  /** Such as `half done`. */
  readonly title: string;
  readonly written: readonly WriteCount[];
  readonly missing: readonly WriteCount[];
  /** The counts beyond those of a run without faults. */
  readonly doubled: readonly WriteCount[];
  /** The value of `atomic.accept` with which the run would pass. */
  readonly accept: readonly string[];
}

const suffixes = { insert: '', put: '', send: '', update: ' updated', delete: ' deleted' } as const;

/** Returns a text such as "orders 1, items 3, stock 1 updated". */
export function writesText(counts: readonly Pick<Write, 'target' | 'verb' | 'count'>[]): string {
  return [...groupBy(counts, ({ target, verb }) => target + suffixes[verb]).values()]
    .flatMap((group) => {
      const total = group.reduce((sum, { count }) => sum + count, 0);
      return group.slice(0, 1).map(({ target, verb }) => `${target} ${total}${suffixes[verb]}`);
    })
    .join(', ');
}

export function comparisonLines(comparison: WriteComparison): readonly string[] {
  return (['written', 'missing', 'doubled'] as const)
    .filter((name) => name === 'written' || comparison[name].length > 0)
    .map((name) => `${name}  ${writesText(comparison[name]) || 'nothing'}`);
}

/** Returns the line of an action that accepts the difference. */
export function acceptingLine({ accept }: WriteComparison): string {
  const names = accept.map((name) => (/^[a-z_][\w.]*$/i.test(name) ? name : JSON.stringify(name)));
  return `atomic: { accept: [${names.join(', ')}] }`;
}

/** Is equal for two runs in which the same targets are missing or doubled. */
export function comparisonKey({ missing, doubled }: WriteComparison): string {
  const targetsOf = (counts: readonly WriteCount[]): string =>
    [...new Set(counts.map(({ server, target }) => `${server} ${target}`))].sort().join();
  return `missing ${targetsOf(missing)} doubled ${targetsOf(doubled)}`;
}
