/**
 * Reports Raft messages over the admin socket, so that people can follow an election message by message. A member under load exchanges
 * thousands of messages a second, so only those are reported that decide who leads, and the first ones of each new leader.
 */
import type { AdminMessage, AdminPush } from '../../etcd/admin-protocol.ts';
import { type Message, type MessageType, messageType } from '../../etcd/proto/raftpb.ts';
import { formatId } from '../cluster/ids.ts';
import type { FaultVerdict } from '../peer/faults.ts';
import { messageTypeName } from '../peer/peer.ts';

/** The most messages in one report. */
const reportedMax = 256;
/** How many messages of a type are reported on each link in each term, if they do not decide who leads. */
const samplesMax = 2;

const requestsForVotes: ReadonlySet<MessageType> = new Set([messageType.preVote, messageType.vote]);
const decisive: ReadonlySet<MessageType> = new Set([
  ...requestsForVotes,
  messageType.preVoteResp,
  messageType.voteResp,
  messageType.timeoutNow,
  messageType.transferLeader,
  messageType.snap,
]);
const sampled: ReadonlySet<MessageType> = new Set([
  messageType.app,
  messageType.appResp,
  messageType.heartbeat,
  messageType.heartbeatResp,
]);
const fromLeaders: ReadonlySet<MessageType> = new Set([messageType.app, messageType.heartbeat, messageType.snap]);

export interface MessageSubscribers {
  hasSubscribers(): boolean;
  tell(push: AdminPush): void;
}

export class MessageFeed {
  readonly #subscribers: MessageSubscribers;
  #waiting: AdminMessage[] = [];
  #missed = 0;
  /** When something last came from a leader, on the monotonic clock. */
  #leaderMs: number | null = null;
  /** The term and the number of messages that were reported, for each type and link. */
  readonly #samples = new Map<string, { readonly term: number; readonly count: number }>();

  constructor(subscribers: MessageSubscribers) {
    this.#subscribers = subscribers;
  }

  /** Called for each message that leaves, with what faults do to it. */
  readonly sent = (message: Message, verdict: FaultVerdict): void => {
    if (this.#subscribers.hasSubscribers() && this.#isTold('sent', message))
      this.#add('sent', message, fateOf(verdict));
    // A leader that steps down has missed no leader until then.
    this.#noteLeader(message);
  };

  /** Called for each message that Raft gets from another member. */
  received(message: Message): void {
    if (this.#subscribers.hasSubscribers() && this.#isTold('received', message)) this.#add('received', message, null);
    this.#noteLeader(message);
  }

  /** Heartbeats count even without subscribers, because one may join during the silence. Probes have no term. */
  #noteLeader({ type, term }: Message): void {
    const counts = type === messageType.heartbeat || (this.#subscribers.hasSubscribers() && fromLeaders.has(type));
    if (counts && term > 0) this.#leaderMs = performance.now();
  }

  #isTold(seen: AdminMessage['seen'], { type, from, to, term }: Message): boolean {
    if (decisive.has(type)) return true;
    if (!sampled.has(type) || term === 0) return false; // probes have no term
    const link = `${type} ${seen === 'sent' ? to : from} ${seen}`;
    const known = this.#samples.get(link);
    const count = known?.term === term ? known.count : 0;
    if (count < samplesMax) this.#samples.set(link, { term, count: count + 1 });
    return count < samplesMax;
  }

  #add(seen: AdminMessage['seen'], message: Message, fate: AdminMessage['fate']): void {
    if (this.#waiting.length >= reportedMax) {
      this.#missed++;
      return;
    }
    if (this.#waiting.length === 0) setImmediate(() => this.#tell());
    const { type, from, to, term, logTerm, index, commit, reject, entries, context } = message;
    const asks = seen === 'sent' && requestsForVotes.has(type);
    this.#waiting.push({
      at: performance.timeOrigin + performance.now(),
      seen,
      fate,
      type: messageTypeName(type),
      from: formatId(from),
      to: formatId(to),
      term,
      logTerm,
      index,
      commit,
      reject,
      entries: entries.length,
      contextBytes: context?.length ?? 0,
      silentMs: asks && this.#leaderMs !== null ? performance.now() - this.#leaderMs : null,
    });
  }

  #tell(): void {
    this.#subscribers.tell({ event: 'messages', messages: this.#waiting, missed: this.#missed });
    this.#waiting = [];
    this.#missed = 0;
  }
}

function fateOf(verdict: FaultVerdict): AdminMessage['fate'] {
  if (verdict === 'pass') return null;
  if (typeof verdict === 'number') return 'delayed';
  return verdict === 'hold' ? 'held' : 'lost';
}
