/** Watches the processes that a request starts, so that the reply can name those that fail at once. */

import { setMaxListeners } from 'node:events';
import { pollUntil } from '../../base/async/poll-until.ts';
import { ok, type Result } from '../../base/result.ts';
import type { ControlWarning } from '../../supervisor/control/protocol.ts';
import type { OutputExcerpt } from '../../supervisor/output/excerpt.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { isDone, outcomeOf } from '../../supervisor/process/process-status.ts';
import { steadyMs } from '../../supervisor/ready/run-readiness.ts';
import { excerptFor } from '../etcd/member-excerpt.ts';
import { describeWait, type WatchedRun } from '../processes/ready.ts';

/** Uptime after which a process without a ready check counts as started. It allows for a launcher such as npm. */
const uncheckedUptimeMs = 1_500;
const pollMs = 50;

/**
 * Calls `change`, and waits up to `timeoutMs` until each process that it starts is ready or has failed. Resolves to a
 * warning for each process that is not ready then, or to the error of `change`.
 */
export async function watchStarts(
  run: WatchedRun,
  timeoutMs: number,
  change: () => Promise<Result<unknown, string>>,
): Promise<Result<readonly ControlWarning[], string>> {
  const { supervisor } = run;
  const before = new Map(
    supervisor.processes.map((process) => [process, { starts: process.starts, startRequests: process.startRequests }]),
  );
  // What has succeeded before is a one-off command, whose next success is expected.
  const oneOffs = new Set(supervisor.processes.filter((process) => outcomeOf(process) === 'done'));
  const hasStarted = (process: SupervisedProcess) => process.starts > (before.get(process)?.starts ?? 0);
  const outputs = new Map<SupervisedProcess, OutputExcerpt>();
  const listening = new AbortController();
  setMaxListeners(0, listening.signal); // one for each process
  run.listen((name, block) => {
    const process = supervisor.processes.find(({ spec }) => spec.name === name);
    if (process === undefined || !hasStarted(process)) return;
    if (!outputs.has(process)) outputs.set(process, excerptFor(process.spec));
    outputs.get(process)?.add(block);
  }, listening.signal);
  const release = supervisor.hold();
  try {
    const changed = await change();
    if (!changed.ok) return changed;
    const pending = new Set(
      supervisor.processes.filter((process) => process.startRequests > (before.get(process)?.startRequests ?? 0)),
    );
    const warnings: ControlWarning[] = [];
    const poll = () => {
      for (const process of pending) {
        const warning = exitWarning(process);
        const isExpected = warning?.code === 'exited' && oneOffs.has(process);
        if (warning !== null && !isExpected) warnings.push({ ...warning, output: outputs.get(process)?.text ?? '' });
        if (warning !== null || process.isDown || isSteady(process)) pending.delete(process);
      }
      return pending.size === 0 || supervisor.stopping;
    };
    await pollUntil(poll, { timeoutMs, pause: () => run.changed(pollMs) });
    for (const process of pending)
      if (!process.ready && !supervisor.stopping)
        warnings.push({ code: 'not-ready', message: describeWait(process, supervisor) });
    return ok(warnings);
  } finally {
    listening.abort();
    release();
  }
}

/** Returns null unless the process has exited unexpectedly, or cannot start. */
function exitWarning(process: SupervisedProcess): ControlWarning | null {
  const { spec, state, wish, exit } = process;
  if (wish?.type === 'run' && wish.isGivenUp)
    return {
      code: 'failed',
      message: `${spec.name} was not started, because a dependency is down: see clusterctl status`,
    };
  const willRetry = state.type === 'waiting' && state.for === 'delay';
  if (exit === null || process.ready || (outcomeOf(process) === null && !willRetry)) return null;
  return {
    code: isDone(spec, exit) ? 'exited' : 'failed',
    message: `${spec.name} ${describeExit(exit)}${willRetry ? ', and is waiting to restart' : ''}`,
  };
}

function isSteady(process: SupervisedProcess): boolean {
  const uptimeMs = process.status(new Date()).uptimeMs ?? 0;
  return process.ready && uptimeMs >= (process.spec.ready.type === 'started' ? uncheckedUptimeMs : steadyMs);
}
