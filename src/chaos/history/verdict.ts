/** The result of checking a history. */

export type Verdict =
  | {
      readonly type: 'passed';
      /** What was checked, for people. */
      readonly text: string;
    }
  | Failed
  | {
      readonly type: 'undecided';
      /** Why, and what would help. */
      readonly text: string;
      /** True if the history lacks a line or a field that the check needs. */
      readonly isIncomplete?: true;
    };

export interface Failed {
  readonly type: 'failed';
  /** The kind of failure, for programs. */
  readonly code: FailureCode;
  /** A human-readable description of the violation. */
  readonly text: string;
  /** The few things that contradict each other. */
  readonly witness: readonly WitnessEntry[];
}

export type FailureCode =
  /** A response came from an older state than a client had already seen. */
  | 'stale-answer'
  /** A response does not match the state at its revision. */
  | 'wrong-answer'
  /** A client read a value that nobody wrote. */
  | 'unwritten-value'
  /** Two writes got the same revision. */
  | 'revision-reused'
  /** No order of the operations on a key explains all responses. */
  | 'not-linearizable'
  /** An acknowledged write was gone in the end. */
  | 'write-lost'
  /** No order of the operations on a key keeps each client's order, and explains all responses. */
  | 'not-sequential'
  /** The final reads of the nodes differ. */
  | 'nodes-differ'
  /** An element of a set was gone, and came back. */
  | 'element-returned'
  /** A set or a queue returned a value twice. */
  | 'value-repeated'
  | 'queue-order'
  | 'counter-bounds'
  | 'watch-foreign-event'
  | 'watch-order'
  | 'watch-repeated-event'
  | 'watch-split-revision'
  | 'watch-missing-event'
  | 'watch-skipped-start'
  | 'watch-early-progress'
  | 'watch-wrong-event'
  | 'watch-wrong-previous'
  | 'watch-wrong-cancel'
  | 'lease-ended-early'
  | 'lease-ended-late'
  | 'lock-shared'
  | 'lock-order'
  | 'lock-fencing'
  | 'hash-differs'
  | 'write-gap';

/** An operation, or a message that a client received. */
export interface WitnessEntry {
  /** Its line in the history. */
  readonly line: number;
  /** Who it concerns: a client, or a member. */
  readonly who: string;
  readonly callMs: number;
  /** Null if there was no response. Equal to `callMs` for the message of a watch. */
  readonly returnMs: number | null;
  readonly request: string;
  readonly answer: string;
}

/** What was checked, and the result. */
export interface Finding {
  readonly check: string;
  readonly verdict: Verdict;
}

export interface CheckLimits {
  /** The longest time without an acknowledged write. Null allows any. */
  readonly writeGapMs: number | null;
  /** The clients were stopped before the store had settled, so no read of a workload counts as a final read. */
  readonly isUnfinished?: boolean;
  /** Returns how much of a gap does not count. The times are those of the history. */
  readonly excusedMs?: ((fromMs: number, toMs: number) => number) | undefined;
  /** Gets each gap of a history that has met `writeGapMs`, if it has a noticeable length. */
  readonly onGap?: ((fromMs: number, toMs: number) => void) | undefined;
}

/** The verdicts by the names of their checks. Null means that there is nothing to check. */
export type Verdicts = Readonly<Record<string, Verdict | null>>;

export function findingsOf(verdicts: Verdicts): readonly Finding[] {
  return Object.entries(verdicts).flatMap(([check, verdict]) => (verdict === null ? [] : [{ check, verdict }]));
}
