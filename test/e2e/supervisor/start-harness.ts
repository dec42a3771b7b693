/** What the tests of `clusterctl start` share. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Run, type Workplace, workplace } from '../supervisor-harness.ts';

export const cases = join(import.meta.dirname, '../../testdata/procfile');
/** With these flags, a run that waits for the grace period reaches the timeout of its test. */
export const endlessGrace = ['--grace', '1h'];

interface StartHarness {
  readonly place: Workplace;
  clusterctl(...args: string[]): Run;
  runIn(env: Readonly<Record<string, string>>, ...args: string[]): Run;
  /** Writes the Procfile of the current test. */
  procfile(text: string): void;
  /** Starts a Procfile of `cases`. */
  startCase(name: string, ...args: string[]): Run;
}

/** Call this once in a file, outside of its tests. A test fails if a process survives its run. */
export function startHarness(): StartHarness {
  const place = workplace('SIGKILL', (run) => expect(run.survivors()).toEqual([]));
  return {
    place,
    clusterctl: (...args) => place.run(args),
    runIn: (env, ...args) => place.run(args, env),
    procfile: (text) => writeFileSync(join(place.cwd, 'Procfile'), text),
    startCase: (name, ...args) => place.run(['start', '-f', join(cases, name, 'Procfile'), ...args]),
  };
}
