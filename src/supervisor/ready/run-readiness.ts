/** Tells how far the processes of a run are from being ready. Pure. */
import type { ProcessStatus } from '../control/protocol.ts';
import { describeExit } from '../process/machine.ts';
import { describeCheck, type ReadyCheck } from './check.ts';

export type RunReadiness =
  | { readonly type: 'ready' }
  | { readonly type: 'coming'; readonly reason: string }
  /** It will never be ready. */
  | { readonly type: 'failed'; readonly name: string; readonly reason: string };

export interface Candidate {
  readonly status: Pick<ProcessStatus, 'name' | 'state' | 'ready' | 'exit' | 'uptimeMs'>;
  readonly check: ReadyCheck;
}

/** A process without a check counts as ready after it has run for this long. A process that cannot run usually exits sooner. */
export const steadyMs = 500;

/** Returns the readiness of all processes together: that of the first that has failed, else of the first that is not ready yet. */
export function readinessOf(processes: readonly Candidate[]): RunReadiness {
  const all = processes.map(readinessOfOne);
  // A process that was never started has failed because of another one, which says more.
  const failed = all.filter((readiness) => readiness.type === 'failed');
  const first = failed.find(({ name }) => processes.some(({ status }) => status.name === name && status.exit !== null));
  return first ?? failed[0] ?? all.find((readiness) => readiness.type === 'coming') ?? { type: 'ready' };
}

function readinessOfOne({ status: { name, state, ready, exit, uptimeMs }, check }: Candidate): RunReadiness {
  if (state === 'stopped' && !ready) {
    // This process was a task that runs once, although its settings do not say so.
    if (check.type === 'started' && exit?.code === 0) return { type: 'ready' };
    return {
      type: 'failed',
      name,
      reason: exit === null ? `${name} was not started` : `${name} ${describeExit(exit)}`,
    };
  }
  if (!ready) return { type: 'coming', reason: `${name} is ${state}${missing(state, check)}` };
  const isSteady = check.type !== 'started' || (uptimeMs ?? 0) >= steadyMs;
  return isSteady ? { type: 'ready' } : { type: 'coming', reason: `${name} has just been started` };
}

function missing(state: ProcessStatus['state'], check: ReadyCheck): string {
  return state === 'running' ? `, waiting for ${describeCheck(check)}` : '';
}
