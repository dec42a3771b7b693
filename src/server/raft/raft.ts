/**
 * One node of a Raft cluster. Read it beside the paper, "In Search of an Understandable Consensus Algorithm" (cited as Raft), and Diego
 * Ongaro's thesis, "Consensus: Bridging Theory and Practice". Its messages are etcd's, so it can be in one cluster with real members.
 *
 * The node has no clock, disk or network. Its owner tells it what happens: `receive`, `tick`, `propose`, `saved`. These calls only change
 * its state. `flush` then says what to send and what to save, once for all that has happened, and `toApply` what is committed.
 *
 * This file has the rules for all roles: terms, votes, and the changes of role (Raft, figure 4). The roles are in `follower.ts`,
 * `candidate.ts` and `leader.ts`.
 */

import {
  type ConfChange,
  type Entry,
  entryType,
  type HardState,
  type Message,
  messageType,
  newMessage,
} from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';
import { type Campaign, Candidate, isForTransfer } from './candidate.ts';
import type { Configuration } from './configuration.ts';
import { ElectionTimer } from './election-timer.ts';
import type { Refusal, RoleName } from './events.ts';
import { Follower } from './follower.ts';
import { Leader } from './leader.ts';
import type { Log } from './log.ts';
import { flawOf } from './malformed.ts';
import type { Save } from './outbox.ts';
import { type ConfirmedRead, type RaftSettings, State, type Stored } from './state.ts';

/** What the owner must do after a flush. */
export interface Output {
  /** They may be sent at once, and may get lost. The fate of a MsgSnap must be reported with `reportSnapshot`. */
  readonly messages: readonly Message[];
  /** `saved` must be called when it is durable. */
  readonly save: Save | null;
  readonly reads: readonly ConfirmedRead[];
}

/** The log as the owner may use it. */
export type LogView = Readonly<
  Pick<Log, 'start' | 'last' | 'lastIndex' | 'applied' | 'committed' | 'durable' | 'termAt' | 'slice' | 'compact'>
>;

type Role = Follower | Candidate | Leader;

export class Raft {
  readonly log: LogView;
  readonly #state: State;
  #role: Role;
  #refusal: Refusal | null = null;
  /** The commit index as of the last flush, which has sent it to the followers. */
  #announced = 0;

  constructor(settings: RaftSettings, stored: Stored) {
    const state = new State(settings, stored);
    const { log, configuration } = state;
    this.log = log;
    this.#state = state;
    state.report({ type: 'configured', configuration });
    this.#role = this.#become(new Follower(state));
    state.report({ type: 'started', configuration, committed: log.committed, applied: log.applied, last: log.last });
  }

  get role(): RoleName {
    return this.#role.name;
  }

  get term(): number {
    return this.#state.term;
  }

  /** The candidate that this node has voted for in this term, or 0n. */
  get vote(): bigint {
    return this.#state.vote;
  }

  /** The leader of this term, or 0n while it is not known. */
  get leader(): bigint {
    const role = this.#role;
    if (role.name === 'follower') return role.leader;
    return role.name === 'leader' ? this.#state.id : 0n;
  }

  get configuration(): Configuration {
    return this.#state.configuration;
  }

  /** See State. */
  get isStalled(): boolean {
    return this.#state.isStalled;
  }

  /** The ticks for which saves have been pending without one completing. */
  get savingTicks(): number {
    return this.#state.outbox.waitedTicks;
  }

  /** What this node knows as the leader, or null if it does not lead. */
  get leadership(): Pick<Leader, 'successor' | 'matchOf'> | null {
    return this.#role.name === 'leader' ? this.#role : null;
  }

  /** Null for a node that will not campaign, because it leads or is no voter. */
  get electionTimer(): Readonly<ElectionTimer> | null {
    return this.#role.name === 'leader' || !this.configuration.isVoter(this.#state.id) ? null : this.#role.timer;
  }

  /** Handles a message from another node. Throws if it shows that this node has lost entries. */
  receive(message: Message): void {
    const state = this.#state;
    const flaw = flawOf(message, state.id);
    if (flaw !== null) state.report({ type: 'malformed', message, flaw });
    else if (message.type === messageType.prop) this.#propose(message.from, message.entries);
    else if (message.type === messageType.readIndex) this.#read(message.from, message.entries);
    else if (message.term < state.term) this.#refuseOutdated(message);
    else if (message.term === state.term) this.#handle(message);
    else if (!this.#protectsLeader(message)) {
      // The term of a pre-vote, and of its grant, is one that nobody has begun yet.
      const { type, reject } = message;
      if (type !== messageType.preVote && (type !== messageType.preVoteResp || reject)) this.#enterTerm(message);
      this.#handle(message);
    }
  }

  /**
   * Tells a node of an earlier term about this one, where it could otherwise be stuck. With pre-votes, nothing else would depose a leader
   * that this node has left behind, or end a pre-candidate's tries.
   */
  #refuseOutdated(message: Message): void {
    const state = this.#state;
    const { type, from } = message;
    if (type === messageType.app || type === messageType.heartbeat)
      state.outbox.promise(newMessage(messageType.appResp, state.id, from, { term: state.term }));
    else if (type === messageType.preVote) this.#answerVote(message, false);
    else state.report({ type: 'lowerTerm', message });
  }

  /** Returns whether a message asks for a vote although this node has heard its leader lately. It is then ignored (thesis §4.2.3). */
  #protectsLeader(request: Message): boolean {
    const state = this.#state;
    if (request.type !== messageType.vote && request.type !== messageType.preVote) return false;
    const ticksLeft = state.settings.electionTicks - (this.#role.name === 'leader' ? 0 : this.#role.timer.elapsed);
    if (this.leader === 0n || ticksLeft <= 0 || isForTransfer(request)) return false;
    state.report({ type: 'voteIgnored', request, last: state.log.last, vote: state.vote, ticksLeft });
    return true;
  }

  /** Whoever sees a later term follows in it (Raft §5.1). */
  #enterTerm(message: Message): void {
    const state = this.#state;
    state.report({ type: 'higherTerm', message });
    state.term = message.term;
    state.vote = 0n;
    this.#become(new Follower(state));
  }

  /** Passes a message that is not outdated to the role. What a role has no use for is ignored. */
  #handle(message: Message): void {
    const role = this.#role;
    switch (message.type) {
      case messageType.app:
      case messageType.heartbeat:
      case messageType.snap:
        if (role.name === 'follower') role.follow(message);
        else if (role.name !== 'leader') this.#become(new Follower(this.#state)).follow(message);
        return;
      case messageType.appResp:
      case messageType.heartbeatResp:
        if (role.name === 'leader') role.answered(message);
        return;
      case messageType.vote:
      case messageType.preVote:
        this.#answerVote(message, this.#mayVoteFor(message));
        return;
      case messageType.voteResp:
      case messageType.preVoteResp:
        if (role instanceof Candidate) role.count(message);
        this.#decideElection();
        return;
      case messageType.readIndexResp:
        this.#state.reads.push({ context: message.entries[0]?.data ?? null, index: message.index });
        return;
      case messageType.transferLeader:
        this.transferLeader(message.from);
        return;
      case messageType.timeoutNow:
        if (role.name !== 'follower') return;
        this.#state.report({ type: 'transferReceived', leader: message.from });
        this.#campaignIfAble('transfer');
        return;
      default:
    }
  }

  /**
   * A node has one vote in a term, for a candidate whose log is as up to date as its own (Raft §5.2 and §5.4.1). It votes even as a learner,
   * and for a stranger: the candidate may know of a change of the members that this node does not.
   */
  #mayVoteFor({ from, term, index, logTerm }: Message): boolean {
    const state = this.#state;
    const isFree = term > state.term || (state.vote === 0n && this.leader === 0n);
    return (isFree || state.vote === from) && state.log.isCoveredBy({ index, term: logTerm });
  }

  #answerVote(request: Message, isGranted: boolean): void {
    const state = this.#state;
    const isReal = request.type === messageType.vote;
    const type = isReal ? messageType.voteResp : messageType.preVoteResp;
    const term = isGranted ? request.term : state.term;
    state.report({ type: isGranted ? 'voteGranted' : 'voteRefused', request, last: state.log.last, vote: state.vote });
    state.outbox.promise(newMessage(type, state.id, request.from, { term, reject: !isGranted }));
    if (!isGranted) this.#noteRefusal(request, isReal);
    if (!isReal || !isGranted) return;
    state.vote = request.from;
    if (this.#role.name === 'follower') this.#role.timer.elapsed = 0;
  }

  /** Pre-votes are refused in the course of most elections, so only an older log is worth a note. */
  #noteRefusal({ from, index, logTerm }: Message, isReal: boolean): void {
    const { term, vote, log } = this.#state;
    const reason = !log.isCoveredBy({ index, term: logTerm }) ? 'log' : vote === 0n ? 'leader' : 'voted';
    if (isReal || reason === 'log') this.#refusal = { candidate: from, term, isPreVote: !isReal, reason };
  }

  /** The last refusal in this term since the node started. Only observers read it. */
  get refusal(): Refusal | null {
    return this.#refusal?.term === this.#state.term ? this.#refusal : null;
  }

  /** Advances the time by one heartbeat interval. */
  tick(): void {
    const role = this.#role;
    this.#state.outbox.ticked();
    if (role.name !== 'leader' && this.isStalled) return;
    if (role.name === 'leader') {
      if (role.tick()) return;
      this.#state.report({ type: 'quorumLost' });
      this.#become(new Follower(this.#state));
    } else if (role.name === 'follower' || !role.isSaving) {
      // A candidate's time begins with its requests. On a slow disk, it would otherwise give up every term before it has asked.
      role.timer.elapsed++;
      if (role.timer.left === 0 && this.#obstacle() === null) this.campaign();
    }
  }

  /** Begins an election now, if this node may. */
  campaign(): void {
    this.#campaignIfAble(this.#state.settings.preVote ? 'pre-vote' : 'election');
  }

  #campaignIfAble(campaign: Campaign): void {
    const reason = this.#obstacle();
    this.#state.report(reason === null ? { type: 'campaigns' } : { type: 'cannotCampaign', reason });
    if (reason === null) this.#campaign(campaign);
  }

  /** Returns why this node must not campaign, or null. It could not count the votes if its configuration were behind the committed one. */
  #obstacle(): string | null {
    const { id, log, configuration } = this.#state;
    if (this.#role.name === 'leader') return 'it is the leader';
    if (!configuration.isVoter(id)) return 'it is not a voter';
    if (log.isInstalling) return 'it is installing a snapshot';
    const isBehind = log.slice(log.applied + 1, log.committed).some(({ type }) => type !== entryType.normal);
    return isBehind ? 'there are still pending configuration changes to apply' : null;
  }

  #campaign(campaign: Campaign): void {
    const state = this.#state;
    if (campaign !== 'pre-vote') {
      state.term++;
      state.vote = state.id;
    }
    // An early pre-vote may go unanswered, because the others still protect their leader. It must not delay the regular one.
    const running = campaign === 'pre-vote' && this.#role.name !== 'leader' ? this.#role.timer : null;
    const timer = running !== null && running.left > 0 ? running : new ElectionTimer(state.settings);
    this.#become(new Candidate(state, campaign, timer)).requestVotes();
    this.#decideElection();
  }

  #decideElection(): void {
    const role = this.#role;
    if (!(role instanceof Candidate)) return;
    const { outcome } = role;
    if (outcome === 'lost') this.#become(new Follower(this.#state));
    else if (outcome === 'won' && role.name === 'pre-candidate') this.#campaign('election');
    else if (outcome === 'won') this.#become(new Leader(this.#state));
  }

  /** A role has all its own state, so nothing of the last one is left. */
  #become<Next extends Role>(role: Next): Next {
    this.#role = role;
    this.#state.report({ type: 'became', role: role.name });
    return role;
  }

  /** Stops protecting the leader, because it is known to be gone. This node can then vote at once. */
  forgetLeader(): void {
    const role = this.#role;
    if (role.name !== 'follower' || role.leader === 0n) return;
    this.#state.report({ type: 'leaderForgotten', leader: role.leader });
    role.leader = 0n;
  }

  /** See Leader. Does nothing in another role, or without pre-vote. */
  releaseFollowers(): void {
    if (this.#role.name === 'leader' && this.#state.settings.preVote) this.#role.releaseFollowers();
  }

  /** Ends this node's pre-vote, so that later grants do not make it a candidate. Its election timer keeps running. */
  abandonPreVote(): void {
    if (this.#role.name === 'pre-candidate') this.#become(new Follower(this.#state, this.#role.timer));
  }

  /** Hands over to another voter, if this node leads. It gives up after an election timeout. */
  transferLeader(to: bigint): void {
    if (this.#role.name === 'leader') this.#role.transferTo(to);
  }

  /** Proposes an entry for each of `data`. Returns false if no leader can take them now. Even after true, they may get lost. */
  propose(data: readonly Uint8Array[]): boolean {
    return this.#propose(this.#state.id, data.map(unplacedEntry));
  }

  /** Proposes a change of the members in the same way. While another change is not applied, the leader makes an empty entry of it. */
  proposeConfChange(change: ConfChange): boolean {
    return this.#propose(this.#state.id, [{ ...unplacedEntry(confChange.encode(change)), type: entryType.confChange }]);
  }

  /** Proposes the entries of another node's MsgProp as this node's own, so that they can go back to that node if it leads by now. */
  proposeEntries(entries: readonly Entry[]): boolean {
    return this.#propose(this.#state.id, entries);
  }

  #propose(from: bigint, entries: readonly Entry[]): boolean {
    const role = this.#role;
    if (role.name === 'leader') return role.propose(entries);
    return role.name === 'follower' && role.forward(messageType.prop, from, entries);
  }

  /** Asks how far the log must be applied for a linearizable read. A later flush has the answer with this context, unless it gets lost. */
  readIndex(context: Uint8Array): void {
    this.#read(this.#state.id, [unplacedEntry(context)]);
  }

  #read(from: bigint, entries: readonly Entry[]): void {
    const role = this.#role;
    if (role.name === 'leader') for (const entry of entries) role.read({ from, entry });
    else if (role.name === 'follower') role.forward(messageType.readIndex, from, entries);
  }

  /** Reports that a message to a node was lost. */
  reportUnreachable(id: bigint): void {
    if (this.#role.name === 'leader') this.#role.followers.get(id)?.unreachable();
  }

  /** Reports whether a snapshot has reached a node. The leader sends it no entries before this call, or its answer. */
  reportSnapshot(id: bigint, hasArrived: boolean): void {
    if (this.#role.name === 'leader') this.#role.followers.get(id)?.snapshotEnded(hasArrived);
  }

  /** Returns what follows from all calls since the last flush. */
  flush(): Output {
    const { log, outbox, term, vote, reads } = this.#state;
    this.#announced = log.committed;
    if (this.#role.name === 'leader') this.#role.flush();
    const save = outbox.takeSave(term, vote);
    return { messages: outbox.takeMessages(), save, reads: reads.splice(0) };
  }

  /** Reports that the oldest save is durable, and that its snapshot has replaced the state machine. */
  saved(): void {
    this.#state.outbox.saved();
    if (this.#role.name === 'leader') this.#role.commit();
    else this.#decideElection();
  }

  /** See Outbox. */
  takeCommit(): HardState | null {
    return this.#state.outbox.takeCommit();
  }

  /**
   * The last entry that may be applied. It is on this node's own disk, so that the state machine is never ahead of the log there. Its commit
   * was announced, so that no client learns of it before the followers.
   */
  get #applicable(): number {
    const { log } = this.#state;
    return log.isInstalling ? 0 : Math.min(this.#announced, log.durable);
  }

  get canApply(): boolean {
    return this.log.applied < this.#applicable;
  }

  /** Returns the next batch of entries to apply. */
  toApply(): Entry[] {
    const { log, settings } = this.#state;
    return this.canApply ? log.slice(log.applied + 1, this.#applicable, settings.maxSizePerMsg) : [];
  }

  /** Must be called when an entry that changes the members is applied. */
  applyConfChange(change: ConfChange): void {
    const state = this.#state;
    state.configure(state.configuration.after(change));
    if (this.#role.name === 'leader') this.#role.reconfigured();
  }

  /** Reports that the entries up to `index` are applied. */
  applied(index: number): void {
    this.#state.log.applied = index;
  }
}

/** Returns an entry that has no place in a log yet. */
function unplacedEntry(data: Uint8Array): Entry {
  return { type: entryType.normal, term: 0, index: 0, data };
}
