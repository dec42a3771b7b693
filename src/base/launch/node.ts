/** What the launcher does with the variables of `scripts/node.sh`, which chooses the Node that runs clusterctl's programs. */
import { isPacked } from '../own-files.ts';

/** The oldest Node that runs them. The library's client and the preloads run in the project's Node, which may be older. */
export const nodeMajorMin = 26;
/** Has NODE_OPTIONS while one of clusterctl's programs starts, because those options are for the user's processes. */
export const savedOptionsVariable = 'CLUSTERCTL_SAVED_NODE_OPTIONS';

/**
 * The flags that this Node obeys. Only for the launcher, which loads this module before it restores NODE_OPTIONS. The single executable ignores
 * that variable.
 */
export const nodeFlags: readonly string[] = [
  ...(isPacked() ? [] : (process.env['NODE_OPTIONS']?.match(/\S+/g) ?? [])),
  ...process.execArgv,
];

/** Makes clusterctl, the bundled etcd and its tools run on this Node, in all processes that this one starts. */
export function passNodeOn(): void {
  if (isNode()) process.env['CLUSTERCTL_NODE'] = process.execPath;
}

/** Gives NODE_OPTIONS back to the processes that this one starts. */
export function restoreNodeOptions(): void {
  const saved = process.env[savedOptionsVariable];
  delete process.env[savedOptionsVariable];
  if (saved !== undefined) process.env['NODE_OPTIONS'] = saved;
}

/** False in the single executable, and under Bun and Deno. */
export function isNode(): boolean {
  return !isPacked() && process.versions['bun'] === undefined && process.versions['deno'] === undefined;
}
