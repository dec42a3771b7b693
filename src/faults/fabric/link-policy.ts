/**
 * Translates rules about Raft messages into what happens to the bytes of a connection between two members. Pure.
 *
 * Raft messages do not always flow the way connections are dialled (etcd server/etcdserver/api/rafthttp). A stream is a GET whose response
 * never ends: there the server sends them to the dialer. A POST to /raft or /raft/snapshot brings them from the dialer to the server. The
 * other lane of each only carries handshakes or acknowledgements. Under TLS, the fabric cannot tell the lanes apart, so a rule applies to
 * both.
 */
import { unreachable } from '../../base/assert.ts';
import type { LinkRule } from '../link-backend.ts';

/** What a connection is used for right now. `other` stands for probes and for questions about versions and members. */
export type ConnectionKind = 'unknown' | 'stream' | 'post' | 'other' | 'opaque';

/** `up` is from the dialer to the server, `down` is back. */
export type Direction = 'up' | 'down';

/** The rules of the two directions of the link that a connection is on. */
export interface ConnectionRules {
  /** The rule for messages from the dialer to the server. */
  readonly up: LinkRule;
  readonly down: LinkRule;
}

export interface LaneOrder {
  /** True if bytes wait until the order changes. */
  readonly hold: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  /** There is no limit if this is absent. */
  readonly bytesPerSecond?: number | undefined;
}

export type ConnectionOrder =
  | { readonly type: 'reset' }
  | { readonly type: 'carry'; readonly up: LaneOrder; readonly down: LaneOrder };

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

/** Decides what to do with a connection of this kind. A delay applies to all bytes that go that way, as in a cable. */
export function orderFor(kind: ConnectionKind, rules: ConnectionRules): ConnectionOrder {
  if (isReset(kind, 'up', rules) || isReset(kind, 'down', rules)) return { type: 'reset' };
  return { type: 'carry', up: laneOrder(kind, 'up', rules), down: laneOrder(kind, 'down', rules) };
}

/** Decides what to do with a new connection, whose purpose is not known yet. */
export function connectOrder(rules: ConnectionRules): 'connect' | 'wait' | 'refuse' {
  if (!isSevered(rules)) return 'connect';
  return rules.up.mode === 'reset' || rules.down.mode === 'reset' ? 'refuse' : 'wait';
}

/** Whether nothing at all moves between the two. */
function isSevered({ up, down }: ConnectionRules): boolean {
  return up.cut && down.cut;
}

function isCut(kind: ConnectionKind, direction: Direction, rules: ConnectionRules): boolean {
  return rules[direction].cut && (isSevered(rules) || carriesMessages(kind, direction));
}

function isReset(kind: ConnectionKind, direction: Direction, rules: ConnectionRules): boolean {
  return isCut(kind, direction, rules) && rules[direction].mode === 'reset';
}

function laneOrder(kind: ConnectionKind, direction: Direction, rules: ConnectionRules): LaneOrder {
  const { delayMs, jitterMs } = rules[direction];
  return { hold: isCut(kind, direction, rules), delayMs, jitterMs };
}

/** Returns the rule of a link without faults. */
export function wholeLink(from: string, to: string): LinkRule {
  return { from, to, cut: false, mode: 'hold', delayMs: 0, jitterMs: 0, loss: 0 };
}
