/**
 * Puts faults on the links between members of any kind. Bundled members do it themselves over their admin sockets; for real ones, a fabric
 * of proxies does it.
 *
 * Names are process names. A rule is about Raft messages in one direction of one link: `from` sends, `to` receives. Bytes inside a stream
 * are never dropped. A cut holds them all back or resets connections, and a loss takes whole messages.
 */

import type { Result } from '../base/result.ts';
import type { CutMode } from '../etcd/admin-protocol.ts';

export interface LinkRule {
  readonly from: string;
  readonly to: string;
  readonly cut: boolean;
  /** What a cut does to messages and connections. A fabric can hold and reset, but not drop. */
  readonly mode: CutMode;
  /** How late each message is, plus or minus up to the jitter. */
  readonly delayMs: number;
  readonly jitterMs: number;
  /** The share of lost messages, from 0 to 1. */
  readonly loss: number;
  /**
   * The types of Raft messages (`MsgApp`, `MsgHeartbeat`…) that the rule applies to, or all if absent. A link has at most one rule without
   * types and any number with them. All rules that match a message apply to it. Only for backends that tell messages apart.
   */
  readonly messages?: readonly string[];
  /** The relay carries the link, and the rule is about its bytes. */
  readonly isRelayed?: true;
  /** The cut resets open connections, and new ones are refused. Only for the relay. */
  readonly refuses?: true;
  /** The most that each connection carries. Only for the relay. */
  readonly bytesPerSecond?: number;
  /** Each connection is reset when it would carry more than this under the rule. Only for the relay. */
  readonly cutAfterBytes?: number;
}

/** What was seen on one direction of one link since the run began. The counters only ever rise. */
export interface LinkObservation {
  readonly from: string;
  readonly to: string;
  /** Messages that went through untouched. Where messages cannot be told apart, these are chunks. */
  readonly passed: number;
  /** Messages that a rule has dropped, held back or delayed. */
  readonly hit: number;
}

export interface LinkBackend {
  /** Present if the backend can put rules on only some types of messages. */
  readonly tellsMessages?: true;
  /** Fails if the links of this member cannot have faults here. The error says what to do about it. */
  supports(name: string): Result<void, string>;
  /**
   * Replaces the rules of all links at once. A link without a rule is healthy. Resolves when the rules apply to every member that runs. One
   * that starts later gets its rules before it talks to its peers. The error says what could not be done.
   */
  setLinks(rules: readonly LinkRule[]): Promise<Result<void, string>>;
  /** Returns the counters of the links among the members that can be asked now. If `among` is given, at least its members are included. */
  observed(among?: ReadonlySet<string>): Promise<readonly LinkObservation[]>;
  /**
   * Sends a message along each of these links, so that a rule shows its effect even where nothing is said at the moment (followers do not
   * talk to each other). Absent if there is always something under way.
   */
  probe?(links: readonly { readonly from: string; readonly to: string }[]): Promise<void>;
  /** Whether `probe` can send from this member. If absent, it can from all. */
  probesFrom?(name: string): boolean;
  /** Says why no connection on any of these links has ever passed the relay, or returns null if one has. Absent without a relay. */
  whyUnused?(links: readonly { readonly from: string; readonly to: string }[]): string | null;
}
