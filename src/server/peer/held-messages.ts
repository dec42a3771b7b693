/**
 * Messages that a fault holds back, like a pulled cable does. They wait in order, separately for each direction of each link, and proceed
 * late when the link is whole again. As many can wait as a stream accepts whose peer does not read. The rest is lost, as with a full
 * buffer.
 */
import type { HeldCounters } from '../../etcd/admin-protocol.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import { sizeMessage } from '../../etcd/proto/raftpb-message.ts';
import { heldBytesMax, heldMessagesMax } from './limits.ts';

export type Direction = 'outgoing' | 'incoming';

export interface HeldMessage {
  readonly direction: Direction;
  readonly message: Message;
  /** Called when the link is whole again. */
  proceed(): void;
  /** Called when the cut loses what it has held so far. `isTold` says that the sender learns of it, as from a connection that breaks. */
  lose(isTold: boolean): void;
}

/** What to do now with a held message. */
export type HeldFate = 'hold' | 'proceed' | 'lose' | 'tell';

interface Line {
  waiting: HeldMessage[];
  bytes: number;
  late: number;
  overflowed: number;
}

export class HeldMessages {
  readonly #lines: Readonly<Record<Direction, Map<bigint, Line>>> = { outgoing: new Map(), incoming: new Map() };

  /** Holds a message. Returns false, and holds nothing, if too much is waiting already. */
  hold(held: HeldMessage): boolean {
    const line = this.#line(held.direction, peerOf(held));
    const bytes = sizeMessage(held.message);
    if (line.waiting.length >= heldMessagesMax || line.bytes + bytes > heldBytesMax) {
      line.overflowed++;
      return false;
    }
    line.waiting.push(held);
    line.bytes += bytes;
    return true;
  }

  /** Removes a message that no longer waits, for whatever reason. */
  remove(held: HeldMessage): void {
    const line = this.#line(held.direction, peerOf(held));
    const at = line.waiting.indexOf(held);
    if (at < 0) return;
    line.waiting.splice(at, 1);
    line.bytes -= sizeMessage(held.message);
  }

  /** Releases all messages that need not wait any more, in order and all at once, so that no newer message overtakes them. */
  review(fateOf: (held: HeldMessage) => HeldFate): void {
    for (const lines of [this.#lines.incoming, this.#lines.outgoing]) {
      for (const line of lines.values()) if (line.waiting.length > 0) reviewLine(line, fateOf);
    }
  }

  /** Forgets a peer. Its messages are lost. */
  forget(peer: bigint): void {
    for (const direction of ['outgoing', 'incoming'] as const) {
      const line = this.#lines[direction].get(peer);
      this.#lines[direction].delete(peer);
      for (const held of line?.waiting ?? []) held.lose(false);
    }
  }

  counters(peer: bigint): HeldCounters {
    const [out, incoming] = [this.#lines.outgoing.get(peer), this.#lines.incoming.get(peer)];
    return {
      outHeld: out?.waiting.length ?? 0,
      inHeld: incoming?.waiting.length ?? 0,
      outLate: out?.late ?? 0,
      inLate: incoming?.late ?? 0,
      outOverflowed: out?.overflowed ?? 0,
      inOverflowed: incoming?.overflowed ?? 0,
    };
  }

  /** Drops all messages. None of them proceeds any more. */
  close(): void {
    this.review(() => 'lose');
  }

  #line(direction: Direction, peer: bigint): Line {
    let line = this.#lines[direction].get(peer);
    if (line === undefined) {
      line = { waiting: [], bytes: 0, late: 0, overflowed: 0 };
      this.#lines[direction].set(peer, line);
    }
    return line;
  }
}

function peerOf({ direction, message }: HeldMessage): bigint {
  return direction === 'outgoing' ? message.to : message.from;
}

function reviewLine(line: Line, fateOf: (held: HeldMessage) => HeldFate): void {
  const fates = line.waiting.map(fateOf);
  const all = line.waiting;
  line.waiting = all.filter((_, at) => fates[at] === 'hold');
  line.bytes = line.waiting.reduce((sum, { message }) => sum + sizeMessage(message), 0);
  for (const [at, held] of all.entries()) {
    const fate = fates[at];
    if (fate === 'proceed') {
      line.late++;
      held.proceed();
    } else if (fate !== 'hold') held.lose(fate === 'tell');
  }
}
