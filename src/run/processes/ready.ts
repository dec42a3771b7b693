/** Waits until all processes of a run are ready, and says why if the processes cannot become ready. */

import { setMaxListeners } from 'node:events';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { withDependencies } from '../../supervisor/dependency-order.ts';
import type { OutputExcerpt } from '../../supervisor/output/excerpt.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { outcomeOf } from '../../supervisor/process/process-status.ts';
import { describeCheck } from '../../supervisor/ready/check.ts';
import { type RunReadiness, readinessOf } from '../../supervisor/ready/run-readiness.ts';
import { describeDependencies, describeService, isUnset } from '../../supervisor/services/service.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import { excerptFor } from '../etcd/member-excerpt.ts';
import { removalOf } from '../etcd/removed-members.ts';

/** The part of a `Run` that waiting for its processes needs. */
export interface WatchedRun {
  readonly supervisor: Supervisor;
  readonly refusal?: string | null;
  listen(onOutput: (name: string, block: Buffer) => void, signal: AbortSignal): void;
  changed(timeoutMs: number): Promise<void>;
}

export interface NotReady {
  /** `late`: the processes may still become ready. `failed`: the processes will not. */
  readonly type: 'late' | 'failed';
  readonly reason: string;
  /** The first and the last lines of the process that has failed. Empty if none has. */
  readonly words: string;
  /** Present if the process that has failed is a member that has been removed from its cluster. */
  readonly removed?: SupervisedProcess;
}

/** The default time limit. Building and migrating may take that long. */
export const readyTimeoutMs = 5 * 60_000;
/** The longest delay between two polls. A process without a ready check becomes ready without any event. */
const pollMs = 20;

/** Resolves when the processes are ready, by default all, or with the reason why the processes are not ready. */
export async function untilReady(
  run: WatchedRun,
  timeoutMs: number,
  only?: readonly SupervisedProcess[],
): Promise<Result<void, NotReady>> {
  const outputs = new Map<string, OutputExcerpt>();
  const listening = new AbortController();
  setMaxListeners(0, listening.signal); // one listener for each process
  const onOutput = (name: string, block: Buffer) => {
    if (!outputs.has(name))
      outputs.set(name, excerptFor(run.supervisor.processes.find(({ spec }) => spec.name === name)?.spec));
    outputs.get(name)?.add(block);
  };
  run.listen(onOutput, listening.signal);
  const examined = new Set<SupervisedProcess>();
  /** Succeeds with the outcome once the outcome is known. */
  const poll = async (): Promise<Result<Result<void, NotReady>, string>> => {
    const { processes, stopping, downServices } = run.supervisor;
    const readiness = readinessNow(only ?? processes);
    if (run.refusal != null) return ok(err({ type: 'failed', reason: 'the test was refused', words: '' }));
    if (readiness.type === 'ready') {
      // A script without a ready check has called its client by now.
      const unchecked = (only ?? processes).filter(({ spec }) => spec.ready.type === 'started');
      const isStarting = await Promise.all(unchecked.map((process) => process.isStartingContainer()));
      const starting = unchecked[isStarting.indexOf(true)];
      if (starting !== undefined) return err(`${starting.spec.name} is starting its container`);
      return run.refusal == null && readinessNow(only ?? processes).type === 'ready' ? ok(ok(undefined)) : poll();
    }
    if (stopping) return ok(err({ type: 'failed', reason: 'ended before everything was ready', words: '' }));
    // With a restart policy, a removed member exits again and again.
    const exited = (only ?? processes).filter((one) => one.exit !== null && !one.wasReady && !examined.has(one));
    if (exited.length > 0) {
      for (const process of exited) examined.add(process);
      const removal = await firstRemovalAmong(exited, run.supervisor);
      return removal === undefined ? poll() : ok(err(removal));
    }
    if (readiness.type !== 'failed') {
      const stuck = blockedByUnset(run.supervisor).filter((process) => (only ?? processes).includes(process));
      const waits = stuck.map((process) => describeWait(process, run.supervisor));
      if (waits.length > 0) return ok(err({ type: 'failed', reason: waits.join('; '), words: '' }));
      const blocked = (only ?? processes).find(
        ({ spec, state, portConflict }) =>
          portConflict !== null ||
          (state.type === 'waiting' && downServices.some(({ name }) => spec.dependsOn.includes(name))),
      );
      const hints = (only ?? processes)
        .filter(({ ready }) => !ready)
        .map(hintOf)
        .join('');
      return err(blocked === undefined ? readiness.reason + hints : describeWait(blocked, run.supervisor));
    }
    const down = downServices.map((service) => ` (the service ${describeService(service)} is down)`).join('');
    const hint = processes
      .filter(({ spec }) => spec.name === readiness.name)
      .map(hintOf)
      .join('');
    const reason = `${readiness.reason}${down}, so not everything can be ready${hint}`;
    return ok(err({ type: 'failed', reason, words: outputs.get(readiness.name)?.text ?? '' }));
  };
  try {
    const polled = await pollUntil(poll, { timeoutMs, pause: () => run.changed(pollMs) });
    return polled.ok
      ? polled.value
      : err({ type: 'late', reason: `gave up after ${timeoutMs / 1000} s: ${polled.error}`, words: '' });
  } finally {
    listening.abort();
  }
}

/** Asks about all these processes at once, so that their timeouts do not add up. */
async function firstRemovalAmong(
  exited: readonly SupervisedProcess[],
  supervisor: Supervisor,
): Promise<NotReady | undefined> {
  const examine = async (removed: SupervisedProcess): Promise<NotReady | undefined> => {
    const reason = await removalOf(removed, supervisor);
    return reason === null ? undefined : { type: 'failed', reason, words: '', removed };
  };
  return (await Promise.all(exited.map(examine))).find((removal) => removal !== undefined);
}

function hintOf({ spec, hint }: SupervisedProcess): string {
  return hint === null ? '' : `; hint for ${spec.name}: ${hint}`;
}

/** Returns the processes that wait, directly or through others, for a service whose variables are not set. */
export function blockedByUnset({ processes, downServices }: Supervisor): readonly SupervisedProcess[] {
  const unset = downServices.filter(isUnset);
  const waiting = processes.filter(({ state }) => state.type === 'waiting' && state.for === 'dependencies');
  const dependencies = new Map(waiting.map(({ spec }) => [spec.name, spec.dependsOn]));
  return waiting.filter(({ spec }) =>
    unset.some(({ name }) => withDependencies(dependencies, spec.dependsOn).has(name)),
  );
}

/** Returns how far these processes are from being ready. */
export function readinessNow(processes: readonly SupervisedProcess[]): RunReadiness {
  return readinessOf(
    processes
      .filter((process) => !process.dormant)
      .map((process) => ({ status: process.status(new Date()), check: process.spec.ready })),
  );
}

/** Describes what each process that may still become ready waits for. */
export function pendingWaits(supervisor: Supervisor): readonly string[] {
  return supervisor.processes
    .filter(({ ready, state }) => !ready && ['running', 'waiting'].includes(state.type))
    .map((process) => describeWait(process, supervisor));
}

/** Describes what a process that is not ready waits for: its dependencies, its restart delay, or its ready check. */
export function describeWait(process: SupervisedProcess, { processes, downServices }: Supervisor): string {
  const { spec, state, exit, portConflict } = process;
  if (portConflict !== null) return `${spec.name}: ${portConflict}`;
  if (state.type !== 'waiting' && spec.ready.type === 'finished') return `${spec.name} has not finished yet`;
  if (state.type !== 'waiting') return `${spec.name} is waiting for ${describeCheck(spec.ready)}${hintOf(process)}`;
  if (state.for === 'delay' && exit !== null) return `${spec.name} ${describeExit(exit)}, and is waiting to restart`;
  if (spec.dependsOn.includes(spec.name))
    return `${spec.name} is waiting to be replaced by a new member: see clusterctl logs ${spec.name}`;
  const awaited = processes.filter((other) => !other.ready && outcomeOf(other) !== 'done');
  const unready = [...awaited.map((other) => other.spec), ...downServices];
  const pending = spec.dependsOn.filter((name) => unready.some((other) => other.name === name));
  return `${spec.name} is waiting for ${describeDependencies(pending, downServices) || 'its dependencies'}`;
}
