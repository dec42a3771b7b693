/**
 * One Raft node, driven from outside. Its inputs are messages, ticks and proposals; its output is one Ready at a time.
 *
 *   message, proposal → step.ts → step-follower.ts, step-candidate.ts or step-leader.ts ┐
 *   tick → tick.ts ─────────────────────────────────────────────────────────────────────┴→ raft.ts, log.ts → ready.ts → Ready
 *
 * This folder is adapted from etcd-io/raft (see NOTICE), whose transcripts test its behaviour. A node is not reentrant: no call may be made
 * during another.
 */
import { invariant } from '../../base/assert.ts';
import { err, type Result } from '../../base/result.ts';
import {
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
  type Entry,
  emptyHardState,
  entryType,
  type Message,
  messageType,
  newMessage,
} from '../../etcd/proto/raftpb.ts';
import { confChange, confChangeV2 } from '../../etcd/proto/raftpb-tables.ts';
import { asConfChangeV2 } from './confchange.ts';
import type { RaftConfig } from './config.ts';
import { messageTypeCount } from './describe.ts';
import { startElection } from './election/elections.ts';
import { allVoters } from './quorum/joint.ts';
import { Raft } from './raft.ts';
import { gatherReady, isReady, type Ready, type Reported, responsesAfterWrite } from './ready.ts';
import { type BasicStatus, basicStatusOf, type Status, statusOf } from './status.ts';
import { step } from './step.ts';
import { applyConfChange, restoreConfState } from './switch-configuration.ts';
import { tick } from './tick.ts';
import { hex, isLocalTarget, malformedMessage, none, peerNotFound, type RaftError, stepLocalMessage } from './types.ts';

/** A membership change in either form. etcd servers understand only the older one. */
export type AnyConfChange =
  | { readonly version: 1; readonly change: ConfChange }
  | { readonly version: 2; readonly change: ConfChangeV2 };

/** One of the first members of a new cluster. `context` is stored in its membership entry. */
export interface BootstrapPeer {
  readonly id: bigint;
  readonly context: Uint8Array | null;
}

export class RawNode {
  readonly #raft: Raft;
  #reported: Reported;
  /** Responses to deliver when the driver has finished the last Ready. */
  #onAdvance: readonly Message[] = [];

  /** Starts from what `config.storage` holds. Throws InvariantError if configuration or storage are inconsistent. */
  constructor(config: RaftConfig) {
    const raft = new Raft(config);
    const { hardState, confState } = config.storage.initialState();
    const last = raft.log.lastId();
    restoreConfState(raft, confState);
    if (hardState.term !== 0 || hardState.vote !== none || hardState.commit !== 0) raft.loadHardState(hardState);
    if (config.applied > 0) raft.log.appliedTo(config.applied, 0);
    raft.becomeFollower(raft.term, none);
    const peers = allVoters(raft.tracker.configuration.voters).map(hex).join(',');
    raft.logger.info(
      `newRaft ${hex(raft.id)} [peers: [${peers}], term: ${raft.term}, commit: ${raft.log.committed}, ` +
        `applied: ${raft.log.applied}, lastindex: ${last.index}, lastterm: ${last.term}]`,
    );
    this.#raft = raft;
    this.#reported = { softState: { lead: raft.lead, raftState: raft.state }, hardState: raft.hardState() };
  }

  /**
   * Creates the first log of a new cluster: one membership entry for each peer, committed at term 1. All first members must call this with
   * the same peers in the same order. Storage must be empty.
   */
  bootstrap(peers: readonly BootstrapPeer[]): void {
    const raft = this.#raft;
    invariant(peers.length > 0, 'must provide at least one peer to Bootstrap');
    invariant(raft.log.lastIndex() === 0, "can't bootstrap a nonempty Storage");
    this.#reported = { ...this.#reported, hardState: emptyHardState };
    raft.becomeFollower(1, none);
    const changes = peers.map(({ id, context }): ConfChange => ({ id: 0n, type: 0, nodeId: id, context }));
    const entries = changes.map((change, position): Entry => {
      return { type: entryType.confChange, term: 1, index: position + 1, data: confChange.encode(change) };
    });
    raft.log.append(entries);
    raft.log.commitTo(entries.length);
    // The configuration is adopted at once, so that this node can campaign. Applying the entries later changes nothing.
    for (const change of changes) applyConfChange(raft, asConfChangeV2({ ...change, context: null }));
  }

  /** Tells the node that one tick of the driver's clock has passed. */
  tick(): void {
    tick(this.#raft);
  }

  /**
   * Takes a message from a peer, or a response from this node's storage. On an error nothing was changed. The error `proposalDropped` is
   * about a forwarded proposal, whose proposer will notice the loss by itself.
   */
  step(message: Message): Result<void, RaftError> {
    const local = isLocalTarget(message.from);
    if (!isWellFormed(message)) return err(malformedMessage);
    if (!local && isLocalType[message.type]) return err(stepLocalMessage);
    if (!local && isResponseType[message.type] && this.#raft.tracker.get(message.from) === undefined)
      return err(peerNotFound);
    return step(this.#raft, message);
  }

  /** Campaigns now instead of at the election timeout. */
  campaign(): void {
    startElection(this.#raft);
  }

  /** Proposes data to be appended to the log. Success is no promise: the entry can still be lost if the leader fails. */
  propose(data: Uint8Array): Result<void, RaftError> {
    return this.proposeEntries([data]);
  }

  /** Proposes several entries. Either all are taken or none. They stay in order and adjacent in the log. */
  proposeEntries(data: readonly Uint8Array[]): Result<void, RaftError> {
    invariant(data.length > 0, 'there is something to propose');
    const entries: Entry[] = [];
    for (const each of data) entries.push({ type: entryType.normal, term: 0, index: 0, data: each });
    return this.#stepOwn(newMessage(messageType.prop, this.#raft.id, none, { entries }));
  }

  /** Proposes a membership change. The leader may replace it by an empty entry if another change is under way. */
  proposeConfChange(proposal: AnyConfChange): Result<void, RaftError> {
    const entry: Entry =
      proposal.version === 1
        ? { type: entryType.confChange, term: 0, index: 0, data: confChange.encode(proposal.change) }
        : { type: entryType.confChangeV2, term: 0, index: 0, data: confChangeV2.encode(proposal.change) };
    return this.#stepOwn(newMessage(messageType.prop, none, none, { entries: [entry] }));
  }

  /**
   * Applies the membership change of a committed entry. Must be called for each such entry while it is applied; a node id of 0 makes the
   * change a no-op. Returns the configuration to store with the next snapshot.
   */
  applyConfChange(applied: AnyConfChange): ConfState {
    return applyConfChange(this.#raft, applied.version === 1 ? asConfChangeV2(applied.change) : applied.change);
  }

  /** Returns whether `ready` would return work. This is cheap. */
  hasReady(): boolean {
    return isReady(this.#raft, this.#reported);
  }

  /** Returns all work that is due. Without asynchronous storage writes, `advance` must be called before the next `ready`. */
  ready(): Ready {
    const raft = this.#raft;
    const ready = gatherReady(raft, this.#reported);
    if (ready.softState !== null || ready.hardState !== null) {
      const { softState, hardState } = this.#reported;
      this.#reported = { softState: ready.softState ?? softState, hardState: ready.hardState ?? hardState };
    }
    if (!raft.config.asyncStorageWrites) {
      invariant(this.#onAdvance.length === 0, 'two accepted Ready structs without call to Advance');
      this.#onAdvance = responsesAfterWrite(raft, ready);
    }
    raft.readStates = [];
    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.log.unstable.acceptInProgress();
    raft.log.acceptApplying(ready.committedEntries, !raft.config.asyncStorageWrites);
    return ready;
  }

  /** Tells the node that the driver has stored and applied what the last Ready asked for. Not for asynchronous storage writes. */
  advance(): void {
    invariant(!this.#raft.config.asyncStorageWrites, 'Advance must not be called when using AsyncStorageWrites');
    const responses = this.#onAdvance;
    this.#onAdvance = [];
    for (const response of responses) this.#stepOwn(response);
  }

  /**
   * Asks for the index that a linearizable read has to wait for. It comes as a ReadState with the same `context`, or never if there is no
   * leader or messages are lost. Contexts must be unique.
   */
  readIndex(context: Uint8Array): void {
    const entry: Entry = { type: entryType.normal, term: 0, index: 0, data: context };
    this.#stepOwn(newMessage(messageType.readIndex, none, none, { entries: [entry] }));
  }

  /** Asks the leader, this node or another, to transfer leadership to a voter. */
  transferLeader(to: bigint): void {
    this.#stepOwn(newMessage(messageType.transferLeader, to, none));
  }

  /**
   * Makes a follower forget its leader, and with it the lease that makes it refuse votes. It follows again when it hears from that leader.
   */
  forgetLeader(): void {
    this.#stepOwn(newMessage(messageType.forgetLeader, none, none));
  }

  /** Reports that the last message to a node could not be sent. */
  reportUnreachable(id: bigint): void {
    this.#stepOwn(newMessage(messageType.unreachable, id, none));
  }

  /** Reports whether a snapshot reached a node. Must be called for each snapshot sent, or the node gets nothing more. */
  reportSnapshot(id: bigint, delivered: boolean): void {
    this.#stepOwn(newMessage(messageType.snapStatus, id, none, { reject: !delivered }));
  }

  status(): Status {
    return statusOf(this.#raft);
  }

  basicStatus(): BasicStatus {
    return basicStatusOf(this.#raft);
  }

  /** Returns the ticks since the last sign of a leader, and how many there are until this node campaigns. Null if it will not. */
  electionTimer(): { readonly elapsed: number; readonly left: number } | null {
    const { state, electionElapsed: elapsed, randomizedElectionTimeout } = this.#raft;
    if (state === 'StateLeader' || !this.#raft.promotable()) return null;
    return { elapsed, left: Math.max(0, randomizedElectionTimeout - elapsed) };
  }

  /** Returns the current voters in ascending order; of a joint configuration, the incoming half. It is the same array until they change. */
  voters(): readonly bigint[] {
    return this.#raft.tracker.configuration.voters.incoming;
  }

  /** Returns the last index that a member is known to have on disk, or 0 for an unknown id. Meaningful only on a leader. */
  readonly matchOf = (id: bigint): number => this.#raft.tracker.get(id)?.match ?? 0;

  /** Returns the index of the first entry of the log. Earlier ones have been dropped. */
  firstIndex(): number {
    return this.#raft.log.firstIndex();
  }

  /** Returns the index of the last entry of the log, whether or not it is durable. */
  lastIndex(): number {
    return this.#raft.log.lastIndex();
  }

  /** Returns the entries from `index` to the end of the log, whether or not they are durable. None if a snapshot has replaced that entry. */
  entriesFrom(index: number): readonly Entry[] {
    const entries = this.#raft.log.entriesFrom(index, Number.POSITIVE_INFINITY);
    return entries.ok ? entries.value : [];
  }

  /** Replaces the random election timeout, in ticks, until the next change of state. For tests and simulations. */
  setRandomizedElectionTimeout(ticks: number): void {
    this.#raft.randomizedElectionTimeout = ticks;
  }

  #stepOwn(message: Message): Result<void, RaftError> {
    return step(this.#raft, message);
  }
}

function typeSet(...types: readonly number[]): readonly boolean[] {
  return Array.from({ length: messageTypeCount }, (_, type) => types.includes(type));
}

/** Messages that only the node itself may produce. */
const isLocalType = typeSet(
  messageType.hup,
  messageType.beat,
  messageType.unreachable,
  messageType.snapStatus,
  messageType.checkQuorum,
  messageType.storageAppend,
  messageType.storageAppendResp,
  messageType.storageApply,
  messageType.storageApplyResp,
);

/** Responses, which are accepted from members only. */
const isResponseType = typeSet(
  messageType.appResp,
  messageType.voteResp,
  messageType.heartbeatResp,
  messageType.unreachable,
  messageType.readIndexResp,
  messageType.preVoteResp,
  messageType.storageAppendResp,
  messageType.storageApplyResp,
);

/** Returns false for a message that no correct peer sends and that would break an assumption further in. */
function isWellFormed({ type, entries, index }: Message): boolean {
  if (!(type >= 0 && type < messageTypeCount)) return false;
  if (type === messageType.prop) return entries.length > 0;
  if (type === messageType.readIndex) return entries.length === 1;
  if (type !== messageType.app) return true;
  return entries.every((entry, position) => entry.index === index + 1 + position);
}
