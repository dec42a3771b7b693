/** Says why a scenario has not passed, and how to run it again. All reports begin with this. Pure. */
import { shellWord } from '../../base/shell-word.ts';
import { type CheckResult, type ProcessOutput, remoteProgram, type ScenarioResult } from './result.ts';

/** The names of the checks that report a process which has crashed or has not started. */
const processCheck = /^(?:application$|process )/;

/**
 * Returns the steps and checks that have not passed, with the likeliest cause first. Failures come before what is undecided. A crash comes
 * before the steps, and those before the other checks, because each tends to make the later ones fail.
 */
export function causesOf({ steps, checks }: Pick<ScenarioResult, 'steps' | 'checks'>): readonly CheckResult[] {
  const all = [
    ...checks.filter(({ name }) => processCheck.test(name)),
    ...steps.map(({ text, line, outcome, detail }) => ({
      name: `${text} (line ${line})`,
      outcome,
      detail,
      witness: [],
    })),
    ...checks.filter(({ name }) => !processCheck.test(name)),
  ];
  return (['failed', 'inconclusive'] as const).flatMap((outcome) => all.filter((one) => one.outcome === outcome));
}

/** Returns the heading for the last lines of a process. */
export function outputTitle({ name, lines }: ProcessOutput): string {
  return `The last ${lines.length === 1 ? 'line' : `${lines.length} lines`} of ${name}`;
}

/** Returns the command that runs the same scenario with the same random choices. */
export function rerunCommand({ file, seed, etcd, flags = [] }: ScenarioResult): string {
  const program = ['bundled', remoteProgram].includes(etcd.program) ? [] : ['--etcd', etcd.program];
  return `clusterctl chaos run ${[file, '--seed', String(seed), ...program, ...flags].map(shellWord).join(' ')}`;
}
