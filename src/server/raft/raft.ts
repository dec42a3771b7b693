/**
 * The state of one Raft node and its elementary transitions. step.ts and tick.ts decide which input causes which transition.
 *
 * Mutable, single-threaded and free of I/O: the same inputs in the same order always give the same outputs.
 */
import { invariant } from '../../base/assert.ts';
import {
  changedMessage,
  type Entry,
  type HardState,
  type Message,
  type MessageType,
  messageType,
} from '../../etcd/proto/raftpb.ts';
import type { Membership, NewMemberDefaults } from './confchange.ts';
import { type Limits, limitsOf, type RaftConfig } from './config.ts';
import { messageTypeName } from './describe.ts';
import { RaftLog } from './log/log.ts';
import { ReadIndexQueue } from './read-index-queue.ts';
import { ProgressTracker } from './tracker/progress-tracker.ts';
import { hex, none, type RaftLogger, type RaftState, type ReadState } from './types.ts';

const noEntries: readonly Entry[] = [];
const noResponses: readonly Message[] = [];

export class Raft {
  readonly config: RaftConfig;
  readonly limits: Limits;
  readonly id: bigint;
  readonly logger: RaftLogger;
  readonly log: RaftLog;
  readonly tracker = new ProgressTracker();

  term = 0;
  vote = none;
  lead = none;
  state: RaftState = 'StateFollower';

  /** Ticks since this node last heard from a leader or, on a leader, since the last check of its quorum. */
  electionElapsed = 0;
  /** Ticks since a leader's last heartbeat. */
  heartbeatElapsed = 0;
  /** Ticks after which this node campaigns. Drawn from [electionTick, 2 × electionTick) at each change of state. */
  randomizedElectionTimeout = 0;

  /** The node to which the leader is transferring leadership. Meanwhile no proposals are taken. */
  leadTransferee = none;
  /** No membership change is accepted until this index is applied, so that only one is under way at a time (thesis 4.1). */
  pendingConfIndex = 0;
  /** An estimate, never too high, of the data bytes that the leader appended beyond what is applied. */
  uncommittedBytes = 0;

  readonly reads = new ReadIndexQueue();
  /** Read requests that arrived before the leader's first commit in its term. At most `pendingReadsMax`. */
  postponedReads: Message[] = [];

  /** Outputs that the next Ready will take. */
  readStates: ReadState[] = [];
  messages: Message[] = [];
  /** Messages that promise what is not on disk yet. They may leave only after the writes of the next Ready. */
  messagesAfterAppend: Message[] = [];

  constructor(config: RaftConfig) {
    this.config = config;
    this.limits = limitsOf(config);
    this.id = config.id;
    this.logger = config.logger;
    this.log = new RaftLog(config.storage, this.limits.applyingBytesMax, config.logger);
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** Restores the hard state that storage kept from an earlier run. */
  loadHardState(state: HardState): void {
    const first = this.log.committed;
    const last = this.log.lastIndex();
    invariant(
      state.commit >= first && state.commit <= last,
      `${hex(this.id)} state.commit ${state.commit} is out of range [${first}, ${last}]`,
    );
    this.log.committed = state.commit;
    this.term = state.term;
    this.vote = state.vote;
  }

  becomeFollower(term: number, lead: bigint): void {
    this.#reset(term);
    this.lead = lead;
    this.state = 'StateFollower';
    this.logger.info(`${hex(this.id)} became follower at term ${term}`);
  }

  /** Starts a new term and votes for itself. */
  becomeCandidate(): void {
    invariant(this.state !== 'StateLeader', 'invalid transition [leader -> candidate]');
    this.#reset(this.term + 1);
    this.vote = this.id;
    this.state = 'StateCandidate';
    this.logger.info(`${hex(this.id)} became candidate at term ${this.term}`);
  }

  /** Asks for votes without starting a term: neither term nor vote change. */
  becomePreCandidate(): void {
    invariant(this.state !== 'StateLeader', 'invalid transition [leader -> pre-candidate]');
    this.tracker.resetVotes();
    this.lead = none;
    this.state = 'StatePreCandidate';
    this.logger.info(`${hex(this.id)} became pre-candidate at term ${this.term}`);
  }

  /** Becomes leader of the current term. The caller appends the empty entry that Raft §8 asks for. */
  becomeLeader(): void {
    invariant(this.state !== 'StateFollower', 'invalid transition [follower -> leader]');
    this.#reset(this.term);
    this.lead = this.id;
    this.state = 'StateLeader';
    const self = this.tracker.get(this.id);
    invariant(self !== undefined, 'only a member can win an election');
    self.becomeReplicate();
    self.recentActive = true;
    // There may be an unapplied membership change anywhere in the log. Scanning for it could take long, so the last index is used.
    this.pendingConfIndex = this.log.lastIndex();
  }

  /** Forgets the leader without leaving the term, so that the next vote request may be granted. */
  forgetLeader(): void {
    this.lead = none;
  }

  /** Resets the state for a term. The vote is kept if the term stays the same. */
  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = none;
    }
    this.lead = none;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    const { electionTick, random } = this.config;
    this.randomizedElectionTimeout = electionTick + random.below(electionTick);
    this.leadTransferee = none;
    this.tracker.resetVotes();
    const last = this.log.lastIndex();
    for (const progress of this.tracker.all) {
      progress.reset(last + 1);
      if (progress.id === this.id) progress.match = last;
    }
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads.clear();
    this.postponedReads = [];
  }

  /** Returns whether this node may campaign: it is a voter, and has no snapshot to install first. */
  promotable(): boolean {
    const self = this.tracker.get(this.id);
    return self !== undefined && !self.isLearner && this.log.unstable.snapshot === null;
  }

  /** Advances the commit index to what a quorum has stored, and returns whether it moved. For leaders only. */
  maybeCommit(): boolean {
    return this.log.commitInTerm(this.tracker.committed(), this.term);
  }

  /** Returns whether the leader knows which entries are committed. It does once it has committed an entry of its own term (Raft §8). */
  committedInTerm(): boolean {
    return this.log.termOrZero(this.log.committed) === this.term;
  }

  membership(): Membership {
    return { configuration: this.tracker.configuration, progress: this.tracker.progress };
  }

  newMemberDefaults(): NewMemberDefaults {
    const { inflightsMax, inflightBytesMax } = this.limits;
    return { lastIndex: this.log.lastIndex(), inflightsMax, inflightBytesMax };
  }

  /**
   * Queues a message from this node. It carries the current term unless `rest` names another, as votes do, or `type` never has one.
   * Responses that promise durability are held back until this node's own writes are done.
   */
  send(type: MessageType, to: bigint, rest: Partial<Message> = {}): void {
    this.#queue({
      type,
      to,
      from: this.id,
      term: rest.term ?? this.#termFor(type),
      logTerm: rest.logTerm ?? 0,
      index: rest.index ?? 0,
      entries: rest.entries ?? noEntries,
      commit: rest.commit ?? 0,
      vote: none,
      snapshot: rest.snapshot ?? null,
      reject: rest.reject ?? false,
      rejectHint: rest.rejectHint ?? 0,
      context: rest.context ?? null,
      responses: noResponses,
    });
  }

  /** Forwards a message to the leader. It keeps its original sender, if it has one. */
  forwardToLeader(message: Message): void {
    const from = message.from === none ? this.id : message.from;
    this.#queue(changedMessage(message, { to: this.lead, from, term: this.#termFor(message.type) }));
  }

  #termFor(type: MessageType): number {
    return type === messageType.prop || type === messageType.readIndex ? 0 : this.term;
  }

  #queue(message: Message): void {
    const { type } = message;
    if (type === messageType.appResp || type === messageType.voteResp || type === messageType.preVoteResp) {
      this.messagesAfterAppend.push(message);
      return;
    }
    if (message.to === this.id)
      invariant(false, `message should not be self-addressed when sending ${messageTypeName(type)}`);
    this.messages.push(message);
  }
}
