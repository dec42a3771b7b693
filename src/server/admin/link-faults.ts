/**
 * Applies link rules: it decides about each Raft message by the rules, and counts messages per link. It depends only on a source of
 * randomness, so that tests can drive it.
 */

import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type AdminLink, type AdminLinkRule, type CutMode, cutModes } from '../../etcd/admin-protocol.ts';
import { type Message, type MessageType, messageType, newMessage } from '../../etcd/proto/raftpb.ts';
import { parseId } from '../cluster/ids.ts';
import type { FaultVerdict, PeerFaults } from '../peer/faults.ts';
import type { Direction } from '../peer/held-messages.ts';
import { messageTypeName } from '../peer/peer.ts';

/** The most rules. Every message is checked against all rules of its link. */
export const linkRulesMax = 1_024;
/** The longest delay. Raft would treat a slower link as cut. */
const linkDelayMaxMs = 60_000;

/** The context of a probe. This is a message that shows the effect of rules. The receiver's transport removes it. */
const probeContext = Buffer.from('clusterctl probe');

/** Translates the transport's names of directions to those in this member's status. */
const directions: Readonly<Record<Direction, RuleDirection>> = { outgoing: 'out', incoming: 'in' };

type Counters = { -readonly [K in 'outPassed' | 'outHit' | 'inPassed' | 'inHit' | 'inProbes']: AdminLink[K] };
type RuleDirection = AdminLinkRule['direction'];

interface Rule {
  readonly cut: CutMode | null;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly responseDelayMs: number;
  /** The number of lost messages out of `lossScale`. */
  readonly loss: number;
  /** Null means all types. */
  readonly types: ReadonlySet<MessageType> | null;
}

const lossScale = 1_000_000;
const jitterScale = 1_000;

const typesByName = new Map(Object.values(messageType).map((type) => [messageTypeName(type), type]));

export class LinkFaults implements PeerFaults {
  readonly #random: Random;
  #rules: Readonly<Record<RuleDirection, ReadonlyMap<bigint, readonly Rule[]>>> = { in: new Map(), out: new Map() };
  readonly #links = new Map<bigint, Counters>();
  readonly #listeners: (() => void)[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  /** Replaces all rules at once. If one of them is invalid, the error says which, and nothing has changed. */
  setRules(rules: readonly AdminLinkRule[]): Result<void, string> {
    if (rules.length > linkRulesMax)
      return err(`too many link rules: ${rules.length}, and the limit is ${linkRulesMax}`);
    const parsed = { in: new Map<bigint, Rule[]>(), out: new Map<bigint, Rule[]>() };
    for (const rule of rules) {
      const one = parseRule(rule);
      if (!one.ok) return one;
      const peer = parseId(rule.peer);
      if (peer === null) return err(`${rule.peer} is not a member id`);
      const side = parsed[rule.direction];
      side.set(peer, [...(side.get(peer) ?? []), one.value]);
    }
    this.#rules = parsed;
    for (const listener of this.#listeners) listener();
    return ok(undefined);
  }

  watch(listener: () => void): void {
    this.#listeners.push(listener);
  }

  outgoing(message: Message): FaultVerdict {
    const verdict = this.#decide('out', message.to, message);
    const counters = this.counters(message.to);
    if (verdict === 'pass') counters.outPassed++;
    else counters.outHit++;
    return verdict;
  }

  incoming(message: Message): FaultVerdict {
    const verdict = this.#decide('in', message.from, message);
    const counters = this.counters(message.from);
    if (verdict === 'pass') counters.inPassed++;
    else counters.inHit++;
    return verdict;
  }

  isSilent(peer: bigint): boolean {
    return this.#isCut('in', peer);
  }

  isSevered(peer: bigint): boolean {
    return this.#isCut('in', peer) && this.#isCut('out', peer);
  }

  requestVerdict(direction: Direction, peer: bigint): 'hold' | 'reset' | number {
    if (!this.#rules.in.has(peer) && !this.#rules.out.has(peer)) return 0;
    const rulesOf = (side: RuleDirection) => this.#rules[side].get(peer)?.filter(({ types }) => types === null) ?? [];
    if (this.isSevered(peer)) return worstCut([...rulesOf('in'), ...rulesOf('out')]) === 'reset' ? 'reset' : 'hold';
    const rules = rulesOf(directions[direction]);
    return rules.reduce((sum, rule) => sum + rule.delayMs + this.#jitter(rule.jitterMs) + rule.responseDelayMs, 0);
  }

  take(message: Message): boolean {
    if (!isProbe(message)) return false;
    this.counters(message.from).inProbes++;
    return true;
  }

  /** Returns the counters of the links with a peer since the start. */
  counters(peer: bigint): Counters {
    let counters = this.#links.get(peer);
    if (counters === undefined) {
      counters = { outPassed: 0, outHit: 0, inPassed: 0, inHit: 0, inProbes: 0 };
      this.#links.set(peer, counters);
    }
    return counters;
  }

  #isCut(direction: RuleDirection, peer: bigint): boolean {
    return this.#rules[direction].get(peer)?.some((rule) => rule.cut !== null && rule.types === null) ?? false;
  }

  cutOf(direction: Direction, message: Message): CutMode | null {
    const rules = this.#rulesOn(direction, message);
    // This is the usual case. It is checked thousands of times when held messages are released.
    if (rules === undefined) return null;
    return worstCut(rules.filter((rule) => isAbout(rule, message)));
  }

  loses(direction: Direction, message: Message): boolean {
    return this.#rulesOn(direction, message)?.some((rule) => isAbout(rule, message) && this.#drawsLoss(rule)) ?? false;
  }

  #rulesOn(direction: Direction, message: Message): readonly Rule[] | undefined {
    return this.#rules[directions[direction]].get(direction === 'outgoing' ? message.to : message.from);
  }

  latenessMax(direction: Direction, peer: bigint): number {
    const rules = this.#rules[directions[direction]].get(peer) ?? [];
    if (rules.some(({ cut }) => cut !== null)) return Number.POSITIVE_INFINITY;
    return rules.reduce((sum, { delayMs, jitterMs }) => sum + delayMs + jitterMs, 0);
  }

  #decide(direction: RuleDirection, peer: bigint, message: Message): FaultVerdict {
    const all = this.#rules[direction].get(peer);
    if (all === undefined) return 'pass';
    const rules = all.filter((rule) => isAbout(rule, message));
    const cut = worstCut(rules);
    if (cut !== null) return cut;
    let delayMs = 0;
    for (const rule of rules) {
      if (this.#drawsLoss(rule)) return 'drop';
      delayMs += rule.delayMs + this.#jitter(rule.jitterMs);
    }
    return delayMs > 0 ? delayMs : 'pass';
  }

  #drawsLoss({ loss }: Rule): boolean {
    return loss > 0 && this.#random.below(lossScale) < loss;
  }

  /** Returns a random value from -jitterMs to +jitterMs. */
  #jitter(jitterMs: number): number {
    return jitterMs === 0 ? 0 : (this.#random.below(2 * jitterScale + 1) / jitterScale - 1) * jitterMs;
  }
}

/** Returns whether a rule applies to a message. A probe counts as any type of message. */
function isAbout({ types }: Rule, message: Message): boolean {
  return types === null || types.has(message.type) || isProbe(message);
}

function worstCut(rules: readonly Rule[]): CutMode | null {
  return cutModes.findLast((mode) => rules.some(({ cut }) => cut === mode)) ?? null;
}

function parseRule(rule: AdminLinkRule): Result<Rule, string> {
  const { cut, delayMs, jitterMs, loss, messages, responseDelayMs = 0 } = rule;
  if (![delayMs, responseDelayMs].every((ms) => ms >= 0 && ms <= linkDelayMaxMs))
    return err(`a link delay must be between 0 and ${linkDelayMaxMs} ms`);
  if (!(jitterMs >= 0 && jitterMs <= delayMs)) return err('jitter must not exceed the delay');
  if (!(loss >= 0 && loss <= 1)) return err('a loss rate must be between 0 and 1');
  const effects = { cut, delayMs, jitterMs, responseDelayMs, loss: Math.round(loss * lossScale) };
  if (messages === null) return ok({ ...effects, types: null });
  const types = new Set<MessageType>();
  for (const name of messages) {
    const type = typesByName.get(name);
    if (type === undefined) return err(`${name} is not a Raft message type such as MsgApp`);
    types.add(type);
  }
  return ok({ ...effects, types });
}

/**
 * Creates a probe. It is a heartbeat response without a term and with an unknown context. A member that does not know probes simply ignores
 * it: Raft checks the term of a message only if it has one.
 */
export function probeMessage(from: bigint, to: bigint): Message {
  return newMessage(messageType.heartbeatResp, from, to, { context: probeContext });
}

function isProbe({ type, context }: Message): boolean {
  return type === messageType.heartbeatResp && context !== null && probeContext.equals(context);
}

/** Parses the ids of the peers in rules. */
export function parsePeers(texts: readonly string[]): Result<readonly bigint[], string> {
  const ids: bigint[] = [];
  for (const text of texts) {
    const id = parseId(text);
    if (id === null) return err(`${text} is not a member id`);
    ids.push(id);
  }
  return ok(ids);
}
