/**
 * Decides what the rules of a link do to a connection on that link. Pure.
 *
 * Raft messages do not always flow the way connections are opened (etcd server/etcdserver/api/rafthttp). A stream is a
 * GET whose response never ends: there the server sends the messages to the caller. A POST to /raft or /raft/snapshot
 * brings the messages from the caller to the server. The other lane of each connection only carries handshakes or
 * acknowledgements. A connection that is opaque, as under TLS or in the relay, has no such lanes, so each rule applies
 * to all bytes of its direction.
 */
import { unreachable } from '../../base/assert.ts';
import type { Direction, LinkRule } from '../model/link-backend.ts';
import { directions } from '../model/link-backend.ts';

/** The host of the addresses that callers get in place of a server's. */
export const relayHost = '127.0.0.1';

/** What a connection is used for right now. `other` stands for requests outside Raft, such as probes and renewals. */
export type ConnectionKind = 'unknown' | 'stream' | 'post' | 'other' | 'opaque';

/** The rules of the two directions of the link that a connection is on. */
export interface ConnectionRules {
  /** The rule for messages from the caller to the server. */
  readonly up: LinkRule;
  readonly down: LinkRule;
}

/** Returns the rules without the rules that a `requester` limits to other connections. */
export function applicableRules(kind: ConnectionKind, rules: ConnectionRules): ConnectionRules {
  const { from: caller, to: server } = rules.up;
  const requester = rules.up.requester ?? rules.down.requester;
  if (requester === undefined || (kind === 'other' && requester === caller)) return rules;
  return { up: wholeLink(caller, server), down: wholeLink(server, caller) };
}

/** Whether Raft messages travel this way on such a connection. */
export function carriesMessages(kind: ConnectionKind, direction: Direction): boolean {
  switch (kind) {
    case 'stream':
      return direction === 'down';
    case 'post':
      return direction === 'up';
    case 'opaque':
      return true;
    case 'unknown':
    case 'other':
      return false;
    default:
      return unreachable(kind);
  }
}

/** Whether a cut stops the bytes that go this way. */
export function isCut(kind: ConnectionKind, direction: Direction, rules: ConnectionRules): boolean {
  return rules[direction].cut && (isSevered(rules) || carriesMessages(kind, direction));
}

export function isReset(kind: ConnectionKind, rules: ConnectionRules): boolean {
  return directions.some((direction) => isCut(kind, direction, rules) && rules[direction].mode === 'reset');
}

/** Decides what happens to a new connection between members, whose purpose is not known yet. */
export function admissionOfPeer(rules: ConnectionRules): 'connect' | 'wait' | 'refuse' {
  if (!isSevered(applicableRules('unknown', rules))) return 'connect';
  return isReset('unknown', rules) ? 'refuse' : 'wait';
}

/** Whether the relay refuses a new connection. A caller cannot learn across a cut that the server is down. */
export function isRefused({ up, down }: ConnectionRules, isServerUp: boolean): boolean {
  return up.refuses === true || down.refuses === true || (!isServerUp && !up.cut && !down.cut);
}

/** Whether the packets of this direction are to be lost. */
export function drops({ cut, mode }: LinkRule): boolean {
  return cut && mode === 'drop';
}

/** Whether packets are dropped in either direction, so that no handshake succeeds. A reset takes precedence. */
export function isDropping(rules: ConnectionRules): boolean {
  return (drops(rules.up) || drops(rules.down)) && !isReset('opaque', rules);
}

/** Whether new connections reach a read-only old primary. */
export function isStale({ up, down }: ConnectionRules): boolean {
  return up.isStale === true || down.isStale === true;
}

/** Whether nothing at all moves between the two ends. */
function isSevered({ up, down }: ConnectionRules): boolean {
  return up.cut && down.cut;
}

/** Returns the rule of a link without faults. */
export function wholeLink(from: string, to: string): LinkRule {
  return { from, to, cut: false, mode: 'hold', delayMs: 0, jitterMs: 0, loss: 0 };
}
