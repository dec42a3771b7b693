/**
 * Decides when a leader tells its followers of a commit. Raft does that at once, with an append without entries, which each follower
 * answers: as many messages again as the write itself has taken, and ahead of the client's answer.
 *
 * Here, such an announcement leaves after the answers of its turn. If the follower has no clients, it waits a moment longer for the next
 * append, which has the commit index too. The follower says that it has none in the `context` of its acknowledgements. Real members neither
 * write nor read that field, so they are told in the same turn.
 *
 * Raft is safe with late and lost messages. What must hold beyond that is that no client can tell:
 * - A follower with a client learns of a commit in the turn in which the leader knows of both.
 * - Any other learns of it within `waitMs`, and before the leader closes its link.
 * - No message to a follower overtakes an announcement.
 */
import type { Clock, Timer } from '../../base/ports.ts';
import { changedMessage, type Message, messageType } from '../../etcd/proto/raftpb.ts';

/** Long enough for the next write of a client that sends one at a time, and shorter than the start of any program that might look. */
const waitMs = 10;

const noClients = Uint8Array.of(1);

export interface AnnouncementPorts {
  readonly clock: Pick<Clock, 'after'>;
  /** Calls back when the answers of this turn of the event loop are sent. */
  afterAnswers(callback: () => void): void;
  /** Returns whether anybody at this member may be waiting for a commit, or could see that it is late. */
  hasClients(): boolean;
  send(message: Message): void;
}

export class Announcements {
  readonly #ports: AnnouncementPorts;
  /** The announcements that wait, by their followers. */
  readonly #waiting = new Map<bigint, Message>();
  readonly #withoutClients = new Set<bigint>();
  #timer: Timer | null = null;
  #isTurnEnding = false;
  /** This member's last acknowledgement, if that has said that it has no clients. */
  #said: Message | null = null;

  constructor(ports: AnnouncementPorts) {
    this.#ports = ports;
  }

  /** Sends any message of Raft: now, or later if it is an announcement. */
  send(message: Message): void {
    const { type, to } = message;
    if (type !== messageType.app) this.release(to);
    else if (message.entries.length === 0) {
      this.#keep(message);
      return;
    } else this.#waiting.delete(to);
    this.#ports.send(type === messageType.appResp ? this.#acknowledgement(message) : message);
  }

  /** Learns from each message of another member whether that has clients. */
  received({ type, from, context }: Message): void {
    if (type === messageType.heartbeatResp) return;
    if (type === messageType.appResp && context !== null && context.length > 0) this.#withoutClients.add(from);
    else if (this.#withoutClients.delete(from)) this.release(from);
  }

  /** Tells the leader that this member has a client now, by repeating its last acknowledgement. */
  clientCame(): void {
    const said = this.#said;
    this.#said = null;
    if (said !== null) this.#ports.send(said);
  }

  /** Sends the announcement that waits for a member, if there is one. */
  release(id: bigint): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    this.#ports.send(waiting);
  }

  /** Sends all that wait. */
  releaseAll(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const id of this.#waiting.keys()) this.release(id);
  }

  #acknowledgement(message: Message): Message {
    this.#said = message.reject || this.#ports.hasClients() ? null : message;
    return this.#said === null ? message : changedMessage(message, { context: noClients });
  }

  #keep(announcement: Message): void {
    // The timer of an announcement that an append has replaced would end the wait of this one early.
    if (this.#waiting.size === 0) {
      this.#timer?.cancel();
      this.#timer = null;
    }
    this.#waiting.set(announcement.to, announcement);
    if (this.#withoutClients.has(announcement.to)) {
      this.#timer ??= this.#ports.clock.after(waitMs, () => this.releaseAll());
    } else if (!this.#isTurnEnding) {
      this.#isTurnEnding = true;
      this.#ports.afterAnswers(this.#endTurn);
    }
  }

  readonly #endTurn = (): void => {
    this.#isTurnEnding = false;
    for (const id of this.#waiting.keys()) if (this.#timer === null || !this.#withoutClients.has(id)) this.release(id);
  };
}
