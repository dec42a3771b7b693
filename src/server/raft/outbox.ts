/**
 * Everything that leaves a node: messages for other nodes, and saves for its own disk.
 *
 * Some messages are promises: a vote, a request for votes, an acknowledgement. A crash must not make them untrue, so each leaves only when
 * the state in which it was made is on disk (Raft, figure 2: "updated on stable storage before responding"). A later state will do as well,
 * because the node has reached it by Raft's rules, knowing of its promise.
 */
import { invariant } from '../../base/assert.ts';
import { type Entry, type HardState, type Message, messageType, type Snapshot } from '../../etcd/proto/raftpb.ts';
import type { Log } from './log.ts';

/** What must be written and synced. Saves must become durable in the order in which they were handed out. */
export interface Save {
  /** Null if it is unchanged. */
  readonly hardState: HardState | null;
  /** They replace whatever the disk has from the first one's index on. */
  readonly entries: readonly Entry[];
  /** Replaces the log and the state machine. Its save has no entries, and no other save begins before it has ended. */
  readonly snapshot: Snapshot | null;
}

interface PendingSave {
  readonly term: number;
  readonly lastIndex: number;
  readonly truncations: number;
  readonly isSnapshot: boolean;
  /** The promises that this save makes true. */
  readonly promises: Message[];
}

/** Further promises are dropped while so many wait for one save. Raft repeats what is lost. */
const promisesMax = 1_024;

/** Further messages of a follower are dropped while so many wait for a flush, which a hung disk can put off forever. */
const followerTrafficMax = 16_384;

const none: readonly never[] = [];

export class Outbox {
  /** The term that is on disk. */
  durableTerm: number;
  /** The ticks for which saves have been pending without one completing. */
  waitedTicks = 0;
  readonly #log: Log;
  #messages: Message[] = [];
  /** The promises that no save covers yet. */
  readonly #promises: Message[] = [];
  /** The saves that are under way, oldest first. */
  readonly #saves: PendingSave[] = [];
  /** A snapshot from the leader that was not handed to the disk yet. */
  #snapshot: Snapshot | null = null;
  /** The hard state that was last handed to the disk. */
  #hardState: HardState;
  /** The newest commit index that the disk may note, because it has been handed all entries up to it. */
  #commit: number;

  /** `hardState` is on disk. */
  constructor(log: Log, hardState: HardState) {
    this.#log = log;
    this.#hardState = hardState;
    this.#commit = hardState.commit;
    this.durableTerm = hardState.term;
  }

  /** Sends a message with the next flush. */
  send(message: Message): void {
    if (this.#messages.length >= followerTrafficMax && isFollowerTraffic(message)) return;
    enqueue(this.#messages, message);
  }

  /** Sends a message once the node's present state is on disk. */
  promise(message: Message): void {
    if (this.#promises.length < promisesMax) enqueue(this.#promises, message);
  }

  /** Makes a snapshot, with which the log starts now, the next save. */
  install(snapshot: Snapshot): void {
    this.#snapshot = snapshot;
  }

  /** Returns what has changed since the last save, or null. A new commit index alone needs no save: see `takeCommit`. */
  takeSave(term: number, vote: bigint): Save | null {
    const log = this.#log;
    const snapshot = this.#snapshot;
    let save: Save | null = null;
    if (this.#saves.at(-1)?.isSnapshot !== true) {
      this.#commit = snapshot === null ? log.committed : snapshot.metadata.index;
      if (this.#hasUnsaved(term, vote)) save = this.#beginSave(term, vote, snapshot);
    }
    if (this.#promises.length > 0 && !this.#hasUnsaved(term, vote)) {
      const waiting = this.#saves.at(-1)?.promises;
      for (const promise of this.#promises.splice(0)) {
        if (waiting === undefined) this.send(promise);
        else if (waiting.length < promisesMax) enqueue(waiting, promise);
      }
    }
    return save;
  }

  #hasUnsaved(term: number, vote: bigint): boolean {
    const isNew = term !== this.#hardState.term || vote !== this.#hardState.vote;
    return isNew || this.#snapshot !== null || this.#log.saving < this.#log.lastIndex;
  }

  #beginSave(term: number, vote: bigint, snapshot: Snapshot | null): Save {
    const log = this.#log;
    const before = this.#hardState;
    const isSame = term === before.term && vote === before.vote && this.#commit === before.commit;
    const entries = snapshot === null ? log.slice(log.saving + 1) : none;
    log.saving += entries.length;
    const { saving: lastIndex, truncations } = log;
    this.#saves.push({ term, lastIndex, truncations, isSnapshot: snapshot !== null, promises: [] });
    this.#snapshot = null;
    this.#hardState = { term, vote, commit: this.#commit };
    return { hardState: isSame ? null : this.#hardState, entries, snapshot };
  }

  /**
   * Returns a hard state with the commit index of the last flush, or null if the disk has that already. It needs no sync, and no call of
   * `saved`: a node that forgets it learns it again from the leader.
   */
  takeCommit(): HardState | null {
    const { term, vote, commit } = this.#hardState;
    if (commit === this.#commit) return null;
    this.#hardState = { term, vote, commit: this.#commit };
    return this.#hardState;
  }

  ticked(): void {
    if (this.#saves.length > 0) this.waitedTicks++;
  }

  /** Notes that the oldest save is durable, and lets its promises go. */
  saved(): void {
    const save = this.#saves.shift();
    invariant(save !== undefined, 'only a save that has begun ends');
    this.waitedTicks = 0;
    this.durableTerm = save.term;
    if (save.truncations === this.#log.truncations) this.#log.durable = save.lastIndex;
    if (save.isSnapshot) this.#log.applied = save.lastIndex;
    for (const promise of save.promises) this.send(promise);
  }

  takeMessages(): readonly Message[] {
    const messages = this.#messages;
    if (messages.length === 0) return none;
    this.#messages = [];
    return messages;
  }
}

/** Returns whether a message is one that a follower sends to its leader without promising anything. */
export function isFollowerTraffic({ type }: Message): boolean {
  return type === messageType.heartbeatResp || type === messageType.prop || type === messageType.readIndex;
}

/** Adds a message to a queue. Of two acknowledgements in a row only the higher one stays, because it includes the other. */
function enqueue(queue: Message[], message: Message): void {
  const last = queue.at(-1);
  if (last === undefined || !areAcknowledgements(last, message)) queue.push(message);
  else if (message.index > last.index) queue[queue.length - 1] = message;
}

function areAcknowledgements(a: Message, b: Message): boolean {
  if (a.type !== messageType.appResp || b.type !== messageType.appResp) return false;
  return !a.reject && !b.reject && a.term === b.term && a.to === b.to;
}
