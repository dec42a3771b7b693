/** The step `wait: recovered`, after which the next fault meets a whole application. */

import { listed } from '../../../base/text/english.ts';
import { readinessNow } from '../../../run/processes/ready.ts';
import type { Run } from '../../../run/run.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import type { StepContext } from '../context/step-context.ts';

/** Clients connect again in this time, and may fail only then. */
const quietMs = 1_500;

type ProblemOf = (now: Observation) => string | null;

/** Returns a function that says what has not recovered, or null. Use each for one wait. */
export function recoveredCheck(
  { run, clock, goodMs, pendingProbes }: Pick<StepContext, 'run' | 'clock' | 'goodMs' | 'pendingProbes'>,
  caughtUp: ProblemOf,
): ProblemOf {
  let wholeMs: number | null = null;
  return (now) => {
    if (wholeMs === null) {
      const problem = caughtUp(now) ?? readinessProblem(run);
      if (problem !== null) return problem;
      wholeMs = clock.monotonicMs();
    }
    const dueMs = wholeMs + quietMs;
    const [name] = [...goodMs].find(([, atMs]) => atMs === null || atMs < dueMs) ?? [];
    if (name !== undefined) return `the probe ${name} has no good answer yet`;
    const [pending] = pendingProbes.keys();
    if (pending !== undefined) return `the probe ${pending} has not stayed up yet`;
    return clock.monotonicMs() < dueMs ? 'the processes became ready too recently: raise within' : null;
  };
}

/** Returns why a running process other than an etcd is not ready, or null. */
export function readinessProblem({ supervisor }: Run): string | null {
  const readiness = readinessNow(supervisor.processes.filter(({ spec, isDown }) => spec.endpoint === null && !isDown));
  return readiness.type === 'ready' ? null : readiness.reason;
}

/** Returns a clause for each active fault, and for each process that a command has stopped. The wait excludes both. */
export function unrecovered({ faults, processes }: Observation): readonly string[] {
  const stopped = processes.flatMap(({ name, idle }) => (idle === 'stopped' ? `${name} is still stopped` : []));
  const active = faults.map(({ command, targets, links }) => {
    const down = processes.flatMap(({ name, state }) => (state !== 'running' && targets.includes(name) ? name : []));
    const keepsDown = links.length === 0 && down.length > 0;
    return `\`${command}\` ${keepsDown ? `still keeps ${listed(down, 'and')} down` : 'is still active'}`;
  });
  return [...active, ...stopped];
}
