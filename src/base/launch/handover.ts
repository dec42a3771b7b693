/** What the launcher tells its program. They are separate bundles, so they meet in a global variable. */

export interface Launch {
  /** The signals that the parent had set to be ignored, as `nohup` does, and that a program in Go would leave so. */
  readonly ignoredSignals: readonly NodeJS.Signals[];
  /** Says that the program has done its usual work, so that the code compiled so far is worth keeping. Never throws. */
  warmedUp(): void;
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
