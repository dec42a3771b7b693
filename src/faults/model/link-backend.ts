/**
 * Puts faults on the links between processes. Bundled members apply the faults themselves over their admin sockets; for
 * real members and for other processes, the proxy applies the faults.
 *
 * Names are process names. A rule is about Raft messages in one direction of one link: `from` sends, `to` receives.
 * Bytes inside a stream are never dropped. A cut holds all bytes back or resets connections, and a loss takes whole
 * messages.
 */

import type { Result } from '../../base/result.ts';
import type { CutMode } from '../../etcd/admin-protocol.ts';

/** One direction of a link. */
export interface Link {
  readonly from: string;
  readonly to: string;
  /** The relay carries the link, so the link's rules are about bytes. */
  readonly isRelayed?: true;
}

/** `up` is from the caller to the server, `down` is back. */
export const directions = ['up', 'down'] as const;
export type Direction = (typeof directions)[number];

export interface LinkRule extends Link {
  readonly cut: boolean;
  /** What a cut does to traffic. The fabric cannot drop; the relay drops packets, which TCP retransmits. */
  readonly mode: CutMode;
  /** How late each message is, plus or minus up to the jitter. */
  readonly delayMs: number;
  readonly jitterMs: number;
  /** The share of lost messages, from 0 to 1. */
  readonly loss: number;
  /**
   * The types of Raft messages (`MsgApp`, `MsgHeartbeat`…) that the rule applies to, or all if absent. A link has at
   * most one rule without types and any number with types. All rules that match a message apply to that message. Only
   * for bundled members.
   */
  readonly messages?: readonly string[];
  /** The rule applies only to this member's HTTP requests outside Raft, and to their responses. Only for the fabric. */
  readonly requester?: string;
  /** The cut resets open connections, and new connections are refused. Only for the relay. */
  readonly refuses?: true;
  /** The most that each connection carries. Only for the relay. */
  readonly bytesPerSecond?: number;
  /** Each connection is reset when it would carry more than this under the rule. Only for the relay. */
  readonly cutAfterBytes?: number;
  /**
   * Connections between the two ends reach a read-only old primary, whichever end opens the connections. Only for the
   * relay.
   */
  readonly isStale?: true;
}

/** What was seen on one direction of one link since the run began. The counters only ever rise. */
export interface LinkObservation extends Link {
  /** Messages that went through untouched. Where messages cannot be told apart, the counter counts chunks. */
  readonly passed: number;
  /** Messages that a rule has dropped, held back or delayed. */
  readonly hit: number;
  /** Rises when held messages go on, because their link has opened. Absent if the release is not observed. */
  readonly released?: number;
}

export interface LinkBackend {
  /** Fails if the links of this member cannot have faults here. The error says what to do. */
  supports(name: string): Result<void, string>;
  /**
   * Replaces the rules of all links at once. A link without a rule is healthy. Resolves when the rules apply to every
   * member that runs. A member that starts later gets its rules before it talks to its peers. The error says what could
   * not be done.
   */
  setLinks(rules: readonly LinkRule[]): Promise<Result<void, string>>;
  /** Returns the link counters of the reachable members: of all, or at least of the members in `among`. */
  observed(among?: ReadonlySet<string>): Promise<readonly LinkObservation[]>;
  /**
   * Sends a message along each of these links, so that a rule shows its effect even on an idle link, such as a link
   * between followers. Resolves to the links that can be probed: a link from a real to a bundled member cannot.
   */
  probe?(links: readonly Link[]): Promise<readonly Link[]>;
  /** Says which connection on these links bypasses the relay now, or returns null if none does. */
  bypass?(links: readonly Link[]): string | null;
  /** Says why no connection on any of these links has ever passed the relay, or returns null if a connection has. */
  whyUnused?(links: readonly Link[]): string | null;
  /** Resolves to a clause for everything that these rules of the relay miss. Call this method when the rules apply. */
  gaps?(rules: readonly LinkRule[]): Promise<readonly string[]>;
}
