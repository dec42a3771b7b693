/**
 * Faults that are put on the links between members, within the member itself. They decide about whole Raft messages, never about bytes of a
 * stream. So they work in the same way whatever carries the messages.
 */
import type { CutMode } from '../../etcd/admin-protocol.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import type { Direction } from './held-messages.ts';

/**
 * What happens to a message. It may pass. A cut may hold it back, lose it silently, or lose it so that its sender knows. A number delays it
 * by that many milliseconds, in order with the other delayed messages of its link.
 */
export type FaultVerdict = 'pass' | CutMode | number;

export interface PeerFaults {
  /** Called once for each message, in the order of sending. */
  outgoing(message: Message): FaultVerdict;
  /** Called once for each message, in the order of arrival. */
  incoming(message: Message): FaultVerdict;
  /** Returns what a cut would do to a message now, ignoring delays and losses, or null if there is no cut. The message is not counted. */
  cutOf(direction: Direction, message: Message): CutMode | null;
  /** Returns whether a loss takes a message that a cut has held. Each call is a new draw. The message is not counted. */
  loses(direction: Direction, message: Message): boolean;
  /**
   * Returns by how many milliseconds a message on a link with a peer can be late now: 0 if the link is whole, Infinity while it is cut.
   */
  latenessMax(direction: Direction, peer: bigint): number;
  /**
   * Returns what happens to an HTTP request to a peer (`outgoing`) or to its response. A number is a delay in
   * milliseconds. The rules are those of the fabric between real members: only a cut in both directions stops a
   * request, and none is lost, because TCP would retransmit it.
   */
  requestVerdict(direction: Direction, peer: bigint): 'hold' | 'reset' | number;
  /** Sets a listener that is called immediately when the faults change. Held and late messages may then proceed. */
  watch(listener: () => void): void;
  /** Returns whether nothing arrives from the peer. Then not even the end of its process may be reported. */
  isSilent(peer: bigint): boolean;
  /** Returns whether nothing passes in either direction. */
  isSevered(peer: bigint): boolean;
  /** Returns true if the message was for the faults themselves, which have handled it. Raft must not see it. */
  take(message: Message): boolean;
}

export const noFaults: PeerFaults = {
  outgoing: () => 'pass',
  incoming: () => 'pass',
  cutOf: () => null,
  loses: () => false,
  latenessMax: () => 0,
  requestVerdict: () => 0,
  watch: () => {},
  isSilent: () => false,
  isSevered: () => false,
  take: () => false,
};
