/** What the launcher tells its program. They are separate bundles, so they meet in a global variable. */

export interface Launch {
  /** The signals that the parent had set to be ignored, as `nohup` does, and that a program in Go would leave so. */
  readonly ignoredSignals: readonly NodeJS.Signals[];
  /** Says that the program has done its usual work, so that the code compiled so far is worth keeping. Never throws. */
  warmedUp(): void;
  /** Returns the exports of NAME.js, run with compiled code. The build writes the calls. Absent without a launcher. */
  loadCached?(name: string): unknown;
}

const key = Symbol.for('clusterctl.launch');
const globals: typeof globalThis & { [key]?: Launch } = globalThis;

export function handOver(given: Launch): void {
  globals[key] = given;
}

/** Returns what the launcher has handed over. Code that runs without one, as in tests, gets a launch that does nothing. */
export function launch(): Launch {
  return globals[key] ?? { ignoredSignals: [], warmedUp: () => {} };
}

/** The etcd cluster of the working folder. */
export interface FolderCluster {
  readonly endpoints: readonly string[];
  /** Those whose members can answer now. */
  readonly running: readonly string[];
  /** The files for its clients, or null without TLS. Without `cacert`, the members are believed, because the run has started them. */
  readonly certificates: {
    readonly cacert: string | null;
    readonly cert: string | null;
    readonly key: string | null;
  } | null;
}

const folderKey = Symbol.for('clusterctl.findFolderCluster');
const handed: typeof globalThis & { [folderKey]?: () => Promise<FolderCluster | null> } = globalThis;

/** `bin/clusterctl` does the same. */
export function handOverFolderCluster(find: () => Promise<FolderCluster | null>): void {
  handed[folderKey] = find;
}

/** Resolves to null if there is none, or if the program was not called as a command of `clusterctl`, which hands over how to find it. */
export async function folderCluster(): Promise<FolderCluster | null> {
  return (await handed[folderKey]?.()) ?? null;
}
