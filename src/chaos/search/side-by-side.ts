/**
 * Decides whether trials may run side by side, by running two copies of the application without faults. Pure.
 *
 * A guarantee that breaks here has two possible causes. With a fixed port, the clients of both copies write to one
 * store, and each history has values that "nobody had written". Or the store has a rare bug. Likewise, a copy
 * may crash because its port is taken, or by itself. Runs of a single copy, and a second pair, tell the two apart.
 */
import type { CheckKind } from '../result/result.ts';
import { type Lab, type Ran, recovered } from './lab.ts';
import type { Symptom } from './symptom.ts';
import { type Violations, violationsOf } from './violations.ts';

export type SideBySide =
  | { readonly type: 'independent' }
  /** The copies disturb each other, which explains the `failedChecks`. */
  | { readonly type: 'disturbed'; readonly text: string; readonly failedChecks: readonly string[] }
  | { readonly type: 'fails-alone'; readonly ran: Ran }
  /** A guarantee has broken or a process has crashed once, for an unknown reason. The search must not pass. */
  | { readonly type: 'unexplained'; readonly text: string };

/** How many stacks may run at once. Null leaves the limit to idle CPU time. */
export interface JobLimit {
  jobs: number | null;
  /** How many stacks that mostly wait can be expected to run at once. */
  readonly capacity?: number;
}

const script = { steps: [recovered] };
const copies = 2;
const onlyOnceText =
  'It has not failed again, so this is a rare bug, or the copies share a port or data: to rule out sharing, search with --jobs 1';
const noTimeText = 'There was no time to repeat it: raise --for';
/** A failed check of these kinds means that a copy did not start. */
const startKinds: readonly CheckKind[] = ['run', 'start', 'cluster', 'load'];

/** Sets the limit to one job unless the copies are independent. The caller must report any other result. */
export async function checkSideBySide(lab: Lab, limit: JobLimit, violations: Violations): Promise<SideBySide> {
  const pair = await runPair(lab);
  if (!sharesPort(pair) && pair.every(hasWorked)) return { type: 'independent' };

  limit.jobs = 1;
  if (!pair.some(({ symptoms }) => symptoms.some(mayBeBug))) return disturbed(pair, violations);

  // As many runs as the pair had, so that a rare bug gets the same chance.
  let worksAlone = true;
  for (let run = 0; run < copies; run++) {
    const ran = await lab.run(script, 'repetition');
    if (ran === null) return unexplained(pair, violations, noTimeText);
    if (ran.symptoms.length > 0) return { type: 'fails-alone', ran };
    worksAlone &&= hasWorked(ran);
  }
  if (!worksAlone) return unexplained(pair, violations);
  if (sharesPort(pair)) return disturbed(pair, violations);

  const secondPair = await runPair(lab);
  const failedBefore = new Set(violationsOf(pair).map(({ symptom }) => symptom.check));
  const failsAgain = violationsOf(secondPair).some(({ symptom }) => failedBefore.has(symptom.check));
  const runs = [...pair, ...secondPair];
  if (failsAgain) return disturbed(runs, violations);
  return unexplained(runs, violations, secondPair.length < copies ? noTimeText : onlyOnceText);
}

/** Leaves out a run that an interruption or the deadline has ended. */
async function runPair(lab: Lab): Promise<readonly Ran[]> {
  const runs = await Promise.all(Array.from({ length: copies }, () => lab.run(script, 'long-trial')));
  return runs.filter((ran) => ran !== null);
}

/** So short a run may leave a check with too little evidence, so the run need not have passed. */
function hasWorked({ result }: Ran): boolean {
  const hasRecovered = result.steps.some(({ until, outcome }) => until === 'recovered' && outcome === 'passed');
  return hasRecovered && result.outcome !== 'failed';
}

function sharesPort(runs: readonly Ran[]): boolean {
  const ports = runs.flatMap(({ result }) => [
    ...new Set(result.topology?.processes.flatMap(({ port }) => port ?? [])),
  ]);
  return new Set(ports).size < ports.length;
}

function mayBeBug({ type, kind }: Symptom): boolean {
  return type === 'crash' || (type === 'promise' && !startKinds.includes(kind));
}

function disturbed(runs: readonly Ran[], violations: Violations): SideBySide {
  const evidence = runs.find((ran) => !hasWorked(ran))?.evidence;
  return {
    type: 'disturbed',
    text: `one trial runs at a time: two copies of the application did not work side by side${evidence ? ` (${evidence})` : ''}; to run several, replace fixed ports with $PORT`,
    failedChecks: violations.take(runs).map((text) => `with two copies side by side, ${text}`),
  };
}

function unexplained(runs: readonly Ran[], violations: Violations, advice = onlyOnceText): SideBySide {
  const failures = violations.take(runs).join('; ');
  return {
    type: 'unexplained',
    text: `with two copies side by side and no fault, ${failures}. ${advice}`,
  };
}
