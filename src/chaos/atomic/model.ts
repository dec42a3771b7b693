/** What the rules of the judge read: classified writes, the baseline, an execution, and the difference between the two. Pure. */

import type { Trace } from '../call-sites.ts';
import type { AtomicCode } from '../result/write-comparison.ts';
import type { Answers } from '../scenario/answers.ts';
import type { Background } from './background.ts';
import type { Role, RoleOf } from './default-answers.ts';
import type { ExecutionRecord } from './journal.ts';
import type { CommittedWrite } from './writes.ts';

export interface WriteFacts extends CommittedWrite {
  /** What its name suggests. Null if a rule requires it. */
  readonly role: Role | null;
  /** Every execution without faults makes it. In a race, at least half of the controls do. */
  readonly isRegular: boolean;
  readonly alwaysExpires: boolean;
  /** All values that it stores look like times. Only races compare the values of columns. */
  readonly setsOnlyTimes: boolean;
  /** Every execution stores the same value at the same key, and `prepare` does not reset it. */
  readonly isConstant: boolean;
  /** It changes a table into which `prepare` has inserted rows, or deletes what `prepare` has created. */
  readonly isPrepared: boolean;
  /** It goes to a database that the relay cannot read, and the scenario has an `expect`. */
  readonly isLeftToExpect: boolean;
  /** In a race: the action itself stores a job with it. */
  readonly queuesJob: boolean;
  /** Its table or key holds jobs. */
  readonly isInOutbox: boolean;
  /** It is an insert that a delete cancels, or that delete. The insert of a job for a worker is not temporary. */
  readonly isTemporary: boolean;
  /** It is a request to a process whose own writes are compared. */
  readonly isForwarded: boolean;
  /** The rules would excuse all writes of the action, and this is one that the action exists for. */
  readonly isPurpose: boolean;
  /** The action was seen to fail when the request of this write was lost. */
  readonly isVital?: true;
}

/** The rule that leaves a kind of write out of the comparison. */
export interface Exemption {
  readonly id: string;
  readonly sentence: string;
}

/** One kind of write of the executions without faults, with the fields of its first occurrence. */
export interface ExpectedWrite extends WriteFacts {
  /** The least and the greatest amount in an execution. */
  readonly min: number;
  readonly max: number;
  /** How many statements make it, or null if that varies. */
  readonly statements: number | null;
  /** An execution spreads it over several commits. */
  readonly isSplit: boolean;
  /** A worker makes it, or it follows the end of the action. */
  readonly isDeferred: boolean;
  /** It is half of a creation and a delete that cancel each other in each execution, as for a job. Its amounts ignore that. */
  readonly isTransient: boolean;
  /** Every execution overwrites the same keys with it. */
  readonly isShared: boolean;
  /** The fewest rows that it matches in an execution. */
  readonly rowsMin: number;
  /** The digests of its values. */
  readonly values: ReadonlySet<string | undefined>;
  /** Null if it is compared. */
  readonly exemption: Exemption | null;
}

/** A queue whose jobs are queued, claimed or completed with unreadable calls. Its writes are those of the executions without faults. */
export interface Queue {
  readonly worker: string;
  /** The worker's opaque writes to the queue, including its polls. */
  readonly calls: readonly CommittedWrite[];
  /** The statements that the action itself makes in each execution. */
  readonly handlerCalls: readonly CommittedWrite[];
  /** The worker's readable writes to the queue, such as the claim of a job. */
  readonly states: readonly ExpectedWrite[];
  /** The effect of a job. */
  readonly work: readonly ExpectedWrite[];
  /** The write that puts a job into the queue, or null if none is known. */
  readonly enqueue: CommittedWrite | null;
  /** The call that completes a job. Null if none differs from the claims and the polls. */
  readonly completion: CommittedWrite | null;
}

/** What the executions without faults have shown. */
export interface BaselineFacts {
  /** In the order of an execution. */
  readonly writes: readonly ExpectedWrite[];
  /** The inserts that stand for work to be done later. Here `isDeferred` says that a worker does it. */
  readonly outboxes: readonly ExpectedWrite[];
  readonly queues: readonly Queue[];
  /** The kinds of all writes of the executions, including those that cancel each other. */
  readonly kinds: ReadonlySet<string>;
  readonly unchecked: Trace;
  /** The writes of each request of the action's command. Null if its requests cannot be told apart. */
  readonly requests: ReadonlyMap<string, readonly ExpectedWrite[]> | null;
  readonly plan: Answers;
  readonly roleOf: RoleOf;
  readonly idle: Trace;
  readonly background: Background;
}

export interface Amount {
  readonly write: ExpectedWrite;
  readonly amount: number;
}

export interface Amounts {
  /** All kinds that were compared, in the order of an execution. */
  readonly compared: readonly ExpectedWrite[];
  readonly written: readonly Amount[];
  readonly missing: readonly Amount[];
  /** The amounts beyond those of the baseline. */
  readonly doubled: readonly Amount[];
}

export interface ComparedExecution extends ExecutionRecord {
  readonly hasSucceeded: boolean;
  /** A fault of any kind has overlapped it. */
  readonly isFaulted?: boolean;
}

/** An execution without its background work. */
export interface OwnExecution extends ComparedExecution {
  readonly remaining: readonly CommittedWrite[];
  /** The new kinds of writes, and the new states, that only the fault has brought about. */
  readonly novel: readonly CommittedWrite[];
}

export interface Difference extends Amounts {
  readonly code: AtomicCode;
  /** Why the wire cannot decide it. Null for a finding. */
  readonly question: QuestionReason | null;
}

/** Questions of one type are the same difference to the wait for repairs. */
export type QuestionType =
  'job' | 'opaque' | 'undone' | 'upsert' | 'leftover' | 'requests' | 'response' | 'insertion' | 'ambiguous';

/** Why a difference is a question. */
export interface QuestionReason {
  /** That of the rule. */
  readonly id: string;
  readonly type?: QuestionType;
  /** Completes "missing orders, but". */
  readonly text: string;
  /** The answers that declare the difference harmless. */
  readonly answers: Answers;
}
