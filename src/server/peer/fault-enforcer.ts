/** Carries out what faults decide about messages that may not simply pass: they are lost, delayed or held back, as on a bad link. */

import { unreachable } from '../../base/assert.ts';
import type { CutMode, HeldCounters } from '../../etcd/admin-protocol.ts';
import { type Entry, type Message, messageType } from '../../etcd/proto/raftpb.ts';
import type { Shortcuts } from '../../etcd/recovery.ts';
import { formatId } from '../cluster/ids.ts';
import type { PeerContext } from './context.ts';
import { DelayLine } from './delay-line.ts';
import type { FaultVerdict } from './faults.ts';
import { type Direction, type HeldFate, type HeldMessage, HeldMessages } from './held-messages.ts';
import { dialTimeoutMs, streamReadTimeoutMs } from './limits.ts';

/** The two ends of a link within this member. */
export interface LinkEnds {
  /** Returns a number that identifies the current streams to a peer, or null if there is none. */
  streamTo(id: bigint): number | null;
  transmit(message: Message): void;
  process(message: Message): void;
}

export class FaultEnforcer {
  readonly #context: PeerContext;
  readonly #ends: LinkEnds;
  readonly #dropsLateProposals: boolean;
  readonly #delayed: DelayLine;
  /** The lines on which messages have been late so far. */
  readonly #lines = new Map<string, { readonly direction: Direction; readonly peer: bigint }>();
  readonly #held = new HeldMessages();
  #closed = false;

  constructor(context: PeerContext, { dropsLateProposals }: Shortcuts, ends: LinkEnds) {
    this.#dropsLateProposals = dropsLateProposals;
    this.#context = context;
    this.#ends = ends;
    this.#delayed = new DelayLine(context.clock);
    context.faults.watch(() => this.#review());
  }

  /** Lets messages proceed that the faults no longer hinder. Late ones left their sender before those that a cut holds. */
  #review(): void {
    const { faults } = this.#context;
    for (const [line, { direction, peer }] of this.#lines)
      this.#delayed.shorten(line, faults.latenessMax(direction, peer));
    this.#held.review(({ direction, message }) =>
      fateUnder(faults.cutOf(direction, message) ?? (faults.loses(direction, message) ? 'drop' : null)),
    );
  }

  /** Handles an outgoing message that may not pass. */
  hinderOutgoing(message: Message, verdict: Exclude<FaultVerdict, 'pass'>): void {
    if (verdict === 'hold') this.#holdOutgoing(message);
    else if (verdict === 'reset') this.#context.lost(message.to);
    else if (verdict !== 'drop') this.#delay('outgoing', message, verdict, () => this.#transmitLate(message));
  }

  /** Handles an incoming message that may not pass. If a cut loses it, this member does not learn of it. */
  hinderIncoming(message: Message, verdict: Exclude<FaultVerdict, 'pass'>): void {
    if (verdict === 'hold') this.#holdIncoming(message);
    else if (typeof verdict === 'number') this.#delay('incoming', message, verdict, () => this.#ends.process(message));
  }

  /**
   * Applies a fault's decision to a snapshot, whose transfer takes time anyway. Resolves when it may proceed or is lost, to whether it may
   * proceed.
   */
  passes(verdict: FaultVerdict, direction: Direction, message: Message): Promise<boolean> {
    if (verdict === 'hold') return this.#waits(direction, message);
    if (typeof verdict !== 'number') return Promise.resolve(verdict === 'pass');
    return new Promise((resolve) => {
      if (!this.#delayed.push(this.#lineOf(direction, message), verdict, () => resolve(true))) resolve(false);
    });
  }

  /** Returns what is held back on the link with a peer. */
  counters(id: bigint): HeldCounters {
    return this.#held.counters(id);
  }

  /** Forgets a peer. The messages held back on its link are lost. */
  forget(id: bigint): void {
    this.#held.forget(id);
  }

  /** Drops all messages that are late. None of them proceeds any more. */
  close(): void {
    this.#closed = true;
    this.#delayed.close();
    this.#held.close();
  }

  #delay(direction: Direction, message: Message, delayMs: number, proceed: () => void): void {
    this.#delayed.push(this.#lineOf(direction, message), delayMs, () => {
      if (!this.#closed) proceed();
    });
  }

  /** Names one direction of a link. Delayed messages keep their order within it. */
  #lineOf(direction: Direction, message: Message): string {
    const peer = direction === 'outgoing' ? message.to : message.from;
    const line = `${direction} ${peer}`;
    if (!this.#lines.has(line)) this.#lines.set(line, { direction, peer });
    return line;
  }

  /** Sends a message that was late. `dropsLateProposals` removes the proposals that nobody waits for any more. */
  #transmitLate(message: Message): void {
    const { raft } = this.#context;
    const left = this.#dropsLateProposals ? awaitedPart(message, (entry) => raft.isAwaited?.(entry) ?? true) : message;
    if (left !== null) this.#ends.transmit(left);
  }

  /**
   * Holds an outgoing message as if it were in the buffers of a stream. If that stream breaks meanwhile, the message is lost. If there is
   * no stream, it is lost as well, because members cannot open new connections across a cut link.
   */
  #holdOutgoing(message: Message): void {
    const context = this.#context;
    const stream = this.#ends.streamTo(message.to);
    const lose = (isTold: boolean): void => {
      if (isTold) context.lost(message.to);
    };
    const proceed = (): void => {
      if (this.#ends.streamTo(message.to) === stream) this.#transmitLate(message);
      else lose(true);
    };
    const isHeld = stream !== null && this.#held.hold({ direction: 'outgoing', message, proceed, lose });
    if (isHeld) return;
    context.metrics.sentFailure(formatId(message.to));
    lose(true);
  }

  /**
   * Holds an incoming message. It has left its sender, and arrives late whatever happens to that. This member does not know whether anybody
   * still waits for a proposal, so `dropsLateProposals` drops it after the time in which a real stream would break.
   */
  #holdIncoming(message: Message): void {
    const { clock, metrics, raft } = this.#context;
    const sinceMs = clock.monotonicMs();
    const proceed = (): void => {
      if (raft.isIdRemoved(message.from)) return;
      const mayExpire = this.#dropsLateProposals && message.type === messageType.prop;
      if (!mayExpire || clock.monotonicMs() - sinceMs < streamReadTimeoutMs) this.#ends.process(message);
    };
    const isHeld = this.#held.hold({ direction: 'incoming', message, proceed, lose: () => {} });
    if (!isHeld) metrics.receivedFailure(formatId(message.from));
  }

  /**
   * Waits until a held snapshot may proceed. An outgoing one needs a connection first, so it waits no longer than for any other connection.
   * An incoming one waits as long as its sender does.
   */
  #waits(direction: Direction, message: Message): Promise<boolean> {
    return new Promise((resolve) => {
      const settle = (goesOn: boolean): void => {
        limit?.cancel();
        this.#held.remove(held);
        resolve(goesOn);
      };
      const held: HeldMessage = { direction, message, proceed: () => settle(true), lose: () => settle(false) };
      const limit = direction === 'outgoing' ? this.#context.clock.after(dialTimeoutMs, () => settle(false)) : null;
      if (!this.#held.hold(held)) settle(false);
    });
  }
}

function fateUnder(cut: CutMode | null): HeldFate {
  switch (cut) {
    case null:
      return 'proceed';
    case 'hold':
      return 'hold';
    case 'drop':
      return 'lose';
    case 'reset':
      return 'tell';
    default:
      return unreachable(cut);
  }
}

/**
 * Returns the message with only those proposals for which somebody waits, or null if none is left. Other messages are returned unchanged.
 * A fault may have held a proposal back until its client gave up, and then it must not be proposed any more.
 */
function awaitedPart(message: Message, isAwaited: (entry: Entry) => boolean): Message | null {
  if (message.type !== messageType.prop) return message;
  const entries = message.entries.filter(isAwaited);
  if (entries.length === 0) return null;
  return entries.length === message.entries.length ? message : { ...message, entries };
}
