/** A leader appends entries, and commits those that a quorum has (Raft §5.3 and §5.4). It also confirms reads, and hands over if asked. */
import { type Entry, entryType, type Message, messageType, newMessage } from '../../etcd/proto/raftpb.ts';
import { Progress } from './progress.ts';
import { type Read, ReadRounds } from './read-rounds.ts';
import type { State } from './state.ts';

/** A transfer of leadership that is under way (thesis §3.10). */
interface Transfer {
  readonly successor: Progress;
  ticks: number;
  /** Whether the successor was told to campaign. */
  isOffered: boolean;
}

export class Leader {
  readonly name = 'leader';
  /** All other members, learners included. */
  readonly followers = new Map<bigint, Progress>();
  readonly #state: State;
  /** The first entry of this term. */
  readonly #firstIndex: number;
  /** The last entry that may change the members. Another change is accepted only when it is applied (thesis §4.1). */
  #changeIndex: number;
  readonly #reads = new ReadRounds();
  #transfer: Transfer | null = null;
  #isHeartbeatDue = false;
  /** The ticks since this leader last looked for its quorum. */
  #ticks = 0;

  constructor(state: State) {
    this.#state = state;
    this.#addFollowers(false);
    this.#changeIndex = state.log.lastIndex;
    this.#firstIndex = state.log.lastIndex + 1;
    // Only by committing an entry of its own does a leader learn which of the earlier ones are committed (Raft §8).
    this.#append(entryType.normal, null);
  }

  /** The member that this leader is handing over to, or 0n. */
  get successor(): bigint {
    return this.#transfer?.successor.id ?? 0n;
  }

  /** Returns the last entry that a member is known to have on disk. */
  readonly matchOf = (id: bigint): number =>
    id === this.#state.id ? this.#state.log.durable : (this.followers.get(id)?.match ?? 0);

  /** Appends entries. Returns false, and appends none, during a transfer or once this node is removed. */
  propose(proposals: readonly Pick<Entry, 'type' | 'data'>[]): boolean {
    const state = this.#state;
    if (this.#transfer !== null || !state.configuration.isVoter(state.id)) return false;
    for (const { type, data } of proposals) {
      if (type === entryType.normal) this.#append(type, data);
      else if (this.#changeIndex <= state.log.applied) this.#changeIndex = this.#append(type, data);
      else {
        state.report({ type: 'changeIgnored', pendingIndex: this.#changeIndex, applied: state.log.applied });
        this.#append(entryType.normal, null);
      }
    }
    return true;
  }

  #append(type: Entry['type'], data: Uint8Array | null): number {
    const { log, term } = this.#state;
    log.append({ type, term, index: log.lastIndex + 1, data });
    return log.lastIndex;
  }

  read(read: Read): void {
    this.#reads.add(read);
  }

  /** Handles a MsgAppResp or MsgHeartbeatResp of this term. */
  answered(answer: Message): void {
    const { log } = this.#state;
    const follower = this.followers.get(answer.from);
    // An answer about an entry that this leader has never had belongs to no question.
    if (follower === undefined || answer.index > log.lastIndex) return;
    follower.isActive = true;
    if (answer.type === messageType.heartbeatResp) {
      follower.round = Math.max(follower.round, this.#reads.numberIn(answer.context));
      follower.heartbeatAnswered();
    } else if (answer.reject) follower.rejected(answer);
    else {
      follower.acknowledged(answer.index);
      if (answer.index > log.committed) this.commit();
    }
  }

  /** Commits what a quorum has on disk. An entry of an earlier term could still be replaced, so it waits for one of this term (Raft §5.4.2). */
  commit(): void {
    const { log, configuration } = this.#state;
    const index = configuration.reachedByQuorum(this.matchOf);
    if (index >= this.#firstIndex) log.commit(index);
  }

  /** Adapts to another configuration. A leader that was removed goes on, so that the others learn of that, but no longer counts itself. */
  reconfigured(): void {
    const { configuration } = this.#state;
    for (const id of this.followers.keys()) if (!configuration.isMember(id)) this.followers.delete(id);
    // A new member has had no chance to answer yet.
    this.#addFollowers(true);
    if (!configuration.isVoter(this.successor)) this.#abortTransfer();
    this.commit();
  }

  #addFollowers(isActive: boolean): void {
    const state = this.#state;
    for (const id of [...state.configuration.voters, ...state.configuration.learners])
      if (id !== state.id && !this.followers.has(id)) this.followers.set(id, new Progress(state, id, isActive));
  }

  /** Begins to hand over to another voter, in place of an earlier one. Other ids are ignored. */
  transferTo(id: bigint): void {
    const successor = this.followers.get(id);
    if (successor === undefined || !this.#state.configuration.isVoter(id) || id === this.successor) return;
    this.#abortTransfer();
    this.#transfer = { successor, ticks: 0, isOffered: false };
    this.#state.report({ type: 'transferStarted', successor: id });
  }

  /**
   * Tells the followers whose disks are ahead of this node's to forget it, so that they can elect another leader at once.
   * If they cannot, their pre-votes fail and this node keeps leading. A transfer would end its term in that case too.
   */
  releaseFollowers(): void {
    const { id, term, log, outbox } = this.#state;
    for (const follower of this.followers.values())
      if (follower.match > log.durable) outbox.send(newMessage(messageType.forgetLeader, id, follower.id, { term }));
  }

  #abortTransfer(): void {
    if (this.#transfer !== null) this.#state.report({ type: 'transferAborted', successor: this.successor });
    this.#transfer = null;
  }

  /** Advances the time. Returns false if no quorum has answered for an election timeout, so that this node must step down (thesis §6.2). */
  tick(): boolean {
    const { id, configuration, settings } = this.#state;
    this.#isHeartbeatDue = true;
    for (const follower of this.followers.values()) follower.ticked();
    if (this.#transfer !== null && ++this.#transfer.ticks >= settings.electionTicks) this.#abortTransfer();
    if (this.#state.isStalled) return true;
    if (++this.#ticks < settings.electionTicks) return true;
    const hasQuorum = configuration.hasQuorum((voter) => voter === id || this.followers.get(voter)?.isActive === true);
    this.#ticks = 0;
    for (const follower of this.followers.values()) follower.isActive = false;
    return hasQuorum;
  }

  /** Sends each follower what has become due since the last flush. */
  flush(): void {
    const { log } = this.#state;
    const reads = this.#reads;
    // Until an entry of this term is committed, the commit index may be behind that of the last leader.
    if (reads.hasArrivals && log.committed >= this.#firstIndex) {
      reads.begin(log.committed);
      this.#isHeartbeatDue = true;
    }
    if (reads.isAsking) this.#answerReads();
    // Appends reset the followers' election timers as heartbeats do, so a stalled leader serves only its successor.
    if (this.#state.isStalled) this.#transfer?.successor.flush();
    else this.#flushFollowers();
    if (this.#transfer !== null) this.#offerLeadership(this.#transfer);
  }

  #flushFollowers(): void {
    const context = this.#isHeartbeatDue ? this.#reads.context() : null;
    for (const follower of this.followers.values()) {
      follower.flush();
      if (this.#isHeartbeatDue) follower.sendHeartbeat(context);
    }
    this.#isHeartbeatDue = false;
  }

  #answerReads(): void {
    const { id, term, configuration, outbox, reads: own } = this.#state;
    const roundOf = (voter: bigint) => (voter === id ? this.#reads.latest : (this.followers.get(voter)?.round ?? 0));
    for (const { index, reads } of this.#reads.takeUpTo(configuration.reachedByQuorum(roundOf))) {
      for (const { from, entry } of reads) {
        if (from === id) own.push({ context: entry.data, index });
        else outbox.send(newMessage(messageType.readIndexResp, id, from, { term, index, entries: [entry] }));
      }
    }
  }

  /** Tells the successor to campaign, once it has the whole log and so cannot be refused. */
  #offerLeadership(transfer: Transfer): void {
    const state = this.#state;
    const { successor } = transfer;
    if (transfer.isOffered || successor.match < state.log.lastIndex) return;
    transfer.isOffered = true;
    state.outbox.send(newMessage(messageType.timeoutNow, state.id, successor.id, { term: state.term }));
    state.report({ type: 'transferOffered', successor: successor.id });
  }
}
