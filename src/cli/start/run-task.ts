/** The task for which a run is started: to report readiness to a parent, or to run a test command. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { err, type Result } from '../../base/result.ts';
import { maskPasswords } from '../../base/text/shown-url.ts';
import { untilReady } from '../../run/processes/ready.ts';
import type { Report } from '../../run/report.ts';
import type { Run } from '../../run/run.ts';
import { alarmWarnings } from '../../supervisor/observe/cluster-progress.ts';
import type { Signal } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, quoteOutput } from '../output/complain.ts';

export interface RunTask {
  /** Called before any process starts. */
  prepare?(run: Run): Promise<void>;
  /** Called when all processes have started. Resolves to the run's exit code, or to null if the run continues. */
  begin(run: Run): Promise<number | null>;
  /** Called at the first signal. Returns false if the run is to end at once. */
  interrupt(signal: Signal): boolean;
  /** Called at the second signal. */
  kill(): void;
}

const statusTimeoutMs = 1_000;

/** Resolves when the processes are ready, by default all, and warns of alarms and removed members. On failure, prints the reason and the output, and returns the exit code. */
export async function becomeReady(
  run: Run,
  timeoutMs: number,
  report: Report,
  only?: readonly SupervisedProcess[],
): Promise<Result<void, number>> {
  const ready = await untilReady(run, timeoutMs, only);
  if (ready.ok) {
    for (const text of alarmWarnings(await run.observer.pollRoles(statusTimeoutMs)))
      report(qualifier('degraded-cluster', text));
    return ready;
  }
  const { type, reason, words, removed } = ready.error;
  if (removed !== undefined) {
    const others = (only ?? run.supervisor.processes).filter((process) => process !== removed);
    const { name, entry } = removed.spec;
    const dependent = others.find(({ spec, dormant }) => !dormant && spec.dependsOn.includes(name));
    if (dependent === undefined) {
      report(qualifier('degraded-cluster', reason));
      return becomeReady(run, timeoutMs, report, others);
    }
    complain(
      `${dependent.spec.name} needs ${name}: start only ${entry} first, as in clusterctl start --detach ${entry}`,
    );
  }
  complain(reason);
  quoteOutput(maskPasswords(words));
  return err(type === 'late' ? exitCode.timedOut : exitCode.failed);
}
