/** What the steps of a fault can use. */

import { pause } from '../../base/pause.ts';
import type { Result } from '../../base/result.ts';
import type { AdminStatus } from '../../etcd/admin-protocol.ts';
import { type FaultProcess, type FaultProcesses, type GeneratedMember, notGenerated } from '../processes.ts';

export interface ProcedureTools {
  readonly processes: FaultProcesses;
  /** Returns what a bundled member reports about itself. Null if it is another one, or does not answer. */
  status(name: string): Promise<AdminStatus | null>;
  /** Returns who leads the cluster of these members, or null. */
  leaderOf(names: readonly string[]): Promise<string | null>;
  moveLeader(from: string, to: string): Promise<Result<void, string>>;
}

export interface Steps {
  /** Resolves to null when the effect has been observed, or to the reason why it is not. Ends soon after `over` is aborted. */
  begin(over: AbortSignal): Promise<string | null>;
  /**
   * Undoes what must not stay. Called after `begin` has ended, and again if it has failed. Nothing may be started once the run is closing,
   * but the next run of the cluster must find everything in order.
   */
  end(closing: Closing): Promise<string | null>;
}

/** Tells whether the run is closing. */
export interface Closing {
  /** Aborted when it begins, which can happen at any time. */
  readonly begun: AbortSignal;
  /** Aborted some seconds later. What is not undone by then is left to the next run. */
  readonly over: AbortSignal;
}

const pollMs = 20;

/** Resolves to true as soon as the condition holds, or to false when the time is up or the fault is over. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  over: AbortSignal,
  timeoutMs: number,
): Promise<boolean> {
  const endMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (over.aborted || performance.now() > endMs) return false;
    await pause(pollMs, over);
  }
  return true;
}

export function processCalled(name: string, { processes }: Pick<ProcedureTools, 'processes'>): FaultProcess {
  const found = processes.all().find((process) => process.name === name);
  if (found === undefined) throw new Error(`there is no process ${name} any more`);
  return found;
}

/** Returns what is known of a member whose data may be changed. Faults that need one are refused for any other. */
export function ownMember(name: string, tools: Pick<ProcedureTools, 'processes'>): GeneratedMember {
  const { generated } = processCalled(name, tools);
  if (generated === null) throw new Error(notGenerated(name));
  return generated;
}
