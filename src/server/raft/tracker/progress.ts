/**
 * What a leader knows about one node's log, and how it sends to it.
 *
 *               reject, unreachable                      needs a snapshot
 *   replicate ───────────────────────▶ probe ─────────────────────────────▶ snapshot
 *       ▲            accepted            │  ▲      done, failed                │
 *       └────────────────────────────────┘  └─────────────────────────────────┘
 *
 * All transitions are here; the leader only reports what happened.
 */
import { invariant } from '../../../base/assert.ts';
import type { Inflights } from './inflights.ts';

/**
 * probe: the follower's last index is unknown, so one message is sent at a time, one per heartbeat.
 * replicate: entries are pipelined, and `next` runs ahead of `match`.
 * snapshot: a snapshot was sent. Nothing else is sent until its outcome is known.
 */
export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

/** The parts of a Progress that status shows. */
export interface ProgressView {
  readonly id: bigint;
  readonly state: ProgressState;
  readonly match: number;
  readonly next: number;
  readonly isLearner: boolean;
  readonly paused: boolean;
  readonly pendingSnapshot: number;
  readonly recentActive: boolean;
  readonly inflightCount: number;
  readonly inflightsFull: boolean;
}

/** The meaning of a rejected append. `lostLog`: the follower rejected an entry that it had acknowledged before. */
export type RejectOutcome = 'stale' | 'decreased' | 'lostLog';

/** Invariant: 0 <= match < next. In state snapshot, next = pendingSnapshot + 1. */
export class Progress implements ProgressView {
  readonly id: bigint;
  isLearner: boolean;
  /** Everything in the leader's log through this index is known to be on the node's disk. */
  match = 0;
  /** The next entry to send. Entries in (match, next) are in flight. */
  next: number;
  state: ProgressState = 'StateProbe';
  /** The index of the snapshot that is being sent, or 0. */
  pendingSnapshot = 0;
  /** Whether the node was heard from since the last check of the quorum. Always true for the leader itself. */
  recentActive = false;
  /** The number of consecutive rejections of entries that the node had acknowledged; see `onRejected`. */
  lostLogRejects = 0;
  readonly #inflights: Inflights;
  /** Whether appends wait for the next heartbeat response, because one probe is out or the window is full. */
  #flowPaused = false;
  /** The highest commit index in flight. It goes back when messages are presumed lost. */
  #sentCommit = 0;

  constructor(id: bigint, next: number, isLearner: boolean, inflights: Inflights) {
    invariant(next >= 1, 'match < next');
    this.id = id;
    this.next = next;
    this.isLearner = isLearner;
    this.#inflights = inflights;
  }

  get paused(): boolean {
    return this.state === 'StateSnapshot' || this.#flowPaused;
  }

  get inflightCount(): number {
    return this.#inflights.count;
  }

  get inflightsFull(): boolean {
    return this.#inflights.full;
  }

  /** Forgets everything at the start of a term: a new leader knows nothing about the other logs. */
  reset(next: number): void {
    this.#enter('StateProbe');
    this.match = 0;
    this.next = next;
    this.recentActive = false;
    this.#sentCommit = 0;
    this.lostLogRejects = 0;
  }

  /** Starts probing for the index where the logs match. After a snapshot, it starts behind that snapshot. */
  becomeProbe(): void {
    const from = this.state === 'StateSnapshot' ? Math.max(this.match, this.pendingSnapshot) : this.match;
    this.#enter('StateProbe');
    this.next = from + 1;
    this.#regressSentCommit();
  }

  becomeReplicate(): void {
    this.#enter('StateReplicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('StateSnapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.#sentCommit = index;
  }

  /**
   * Starts probing when sending a snapshot has ended: behind the snapshot or, if it was not delivered, where the logs are known to match.
   */
  becomeProbeAfterSnapshot(delivered: boolean): void {
    if (!delivered) this.pendingSnapshot = 0;
    this.becomeProbe();
  }

  /** Records that an append with `entries` entries (maybe none) and `bytes` bytes of data was sent. */
  sentEntries(entries: number, bytes: number): void {
    invariant(this.state !== 'StateSnapshot', 'no append is sent while a snapshot is pending');
    if (this.state === 'StateProbe') {
      if (entries > 0) this.#flowPaused = true;
      return;
    }
    if (entries > 0) {
      this.next += entries;
      this.#inflights.add(this.next - 1, bytes);
    }
    this.#flowPaused = this.#inflights.full;
  }

  noteCommitSent(commit: number): void {
    this.#sentCommit = commit;
  }

  /** Returns whether sending `commit` to the node now could advance its commit index further than what is already in flight. */
  canAdvanceCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  /** Records that the node acknowledged the log through `index`. Returns false if that was known already. */
  acknowledge(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.#flowPaused = false;
    this.lostLogRejects = 0;
    return true;
  }

  /** Frees the places of acknowledged messages in the window. */
  freeInflights(index: number): void {
    this.#inflights.freeThrough(index);
  }

  /** Pauses appends until the node answers, or a heartbeat response arrives. */
  pauseFlow(): void {
    this.#flowPaused = true;
  }

  /** Handles a heartbeat response: one more message may be sent. */
  resumeFlow(): void {
    this.#flowPaused = false;
  }

  /**
   * Handles the rejection of an append whose previous entry was `rejected`. The node's log may match through `hint`.
   *
   * A node that rejects an entry it acknowledged earlier in the term has lost its log. Nothing can be sent below `match`, because those
   * entries count as replicated, so the next append would be rejected again at once: measured with etcd's leader, 24 000 useless messages a
   * second. Here the flow pauses, and each heartbeat response allows one more try.
   */
  onRejected(rejected: number, hint: number): RejectOutcome {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return 'stale';
      this.next = this.match + 1;
      this.#regressSentCommit();
      return 'decreased';
    }
    if (rejected !== this.next - 1) return 'stale';
    if (rejected <= this.match) {
      this.lostLogRejects++;
      this.#flowPaused = true;
      return 'lostLog';
    }
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.#regressSentCommit();
    this.#flowPaused = false;
    return 'decreased';
  }

  #enter(state: ProgressState): void {
    this.#flowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.#inflights.clear();
  }

  #regressSentCommit(): void {
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1);
  }
}

/** Formats the progress in one line, as etcd's status and debug logs show it. */
export function describeProgress(progress: ProgressView): string {
  let text = `${progress.state} match=${progress.match} next=${progress.next}`;
  if (progress.isLearner) text += ' learner';
  if (progress.paused) text += ' paused';
  if (progress.pendingSnapshot > 0) text += ` pendingSnap=${progress.pendingSnapshot}`;
  if (!progress.recentActive) text += ' inactive';
  if (progress.inflightCount > 0) text += ` inflight=${progress.inflightCount}`;
  if (progress.inflightCount > 0 && progress.inflightsFull) text += '[full]';
  return text;
}
