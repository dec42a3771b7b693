/** What the runner needs of any kind of load. */

import type { Result } from '../../../base/result.ts';
import type { FaultCommand } from '../../../faults/table.ts';
import type { CheckReport } from '../../result/result.ts';
import type { FailoverClient } from '../clusters/failovers.ts';
import type { MemberClient } from '../clusters/member-requests.ts';
import type { StepContext } from '../context/step-context.ts';
import type { CoverageSource, HistoryExpectations } from '../expect/history-checks.ts';

export interface Load extends Partial<FailoverClient & MemberClient> {
  /** The clusters or entries that its clients write to. Absent if that is unknown. */
  readonly groups?: readonly string[];
  /** Whether `close` records the pending requests, so that the history can be checked without `finish`. */
  readonly recordsPending?: true;
  /** Resolves when the first fault may be injected. Rejects with a message for the user. */
  start(): Promise<void>;
  /** Replaces `start`. Resolves to a member that has acknowledged a write, or to an error. Null if it cannot write to all. */
  tryWrites?(members: readonly string[]): Promise<Result<string, string> | null>;
  /** Returns a function that says whether a write that was sent after this call has been acknowledged. Absent if only the history tells. */
  watchWrites?(): () => boolean;
  /** Wraps the execution of each fault step, for a load that has to prepare for it. */
  aroundFault?: AroundFault;
  /** Wraps a sequence, whose faults must not wait. */
  aroundSequence?: AroundSequence;
  /**
   * Resolves when the history is complete. All faults must be healed. Rejects with a message for the user. `waitedMs` is
   * how long the run has already waited in vain for a recovery, which the load need not wait again.
   */
  finish(waitedMs?: number): Promise<void>;
  /** Checks the history of a finished or closed load. `counts` relates its lines to the faults, unless the load knows better. */
  check(expect: HistoryExpectations, counts: CoverageSource): readonly CheckReport[];
  /** Stops all clients. May be called at any time. */
  close(): Promise<void>;
}

export type AroundFault = <T>(command: FaultCommand, execute: () => Promise<T>) => Promise<T>;

export type AroundSequence = <T>(execute: () => Promise<T>) => Promise<T>;

export interface LoadOptions {
  readonly context: StepContext;
  readonly seed: number;
  /** The path of the history file. */
  readonly history: string;
}
