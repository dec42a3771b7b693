/**
 * The traffic of a lock. The holder of the first key keeps it across a fault, until every node has responded to another
 * client's acquire. Other keys go on changing hands, which exposes two sides of a partition that both grant a lock.
 */
import { invariant } from '../../../../base/assert.ts';
import { withDeadline } from '../../../../base/async/deadline.ts';
import { pollUntil } from '../../../../base/async/poll-until.ts';
import { ok } from '../../../../base/result.ts';
import type { Requirement } from '../../../history/coverage.ts';
import { hasChanged, type Phase, type Request } from '../../../history/workloads/history.ts';
import { type Client, now } from '../client.ts';
import type { Attempt } from '../plan.ts';
import { firstKey, keyAt, releaseAfter } from '../requests.ts';
import type { Traffic, TrafficContext, Turn } from './traffic.ts';

/** A response shows what a fault or a heal has done only if its request was sent this much later. */
const effectMs = 1_000;
/** Followers may never serve an acquire. This long after the heal, a response from any node ends the holding. */
const anyNodeMs = 5_000;
/** How many of the latest uncertain owners are released again when the lock is still taken in the end. */
const ownersMax = 100;

export class LockTraffic implements Traffic {
  readonly #context: TrafficContext;
  #keys: number;
  /** The clients that hold the first key. */
  readonly #holders = new Set<Client>();
  /** The call of the last acquire of the first key that each node has served. */
  readonly #contendedMs = new Map<string, number>();
  /** The release of each owner that may hold a lock although its client has tried to release it. */
  readonly #uncertain = new Map<unknown, Request>();
  /** Those of them that no other client has sent yet. */
  readonly #orphans: Request[] = [];
  #contentions = 0;
  #hasTokens = false;
  #hasUnansweredAcquire = false;

  constructor(context: TrafficContext) {
    this.#context = context;
    this.#keys = context.plan.keys ?? 1;
  }

  get stake(): number {
    return this.#holders.size;
  }

  get isReadyForFault(): boolean {
    return this.stake > 0;
  }

  get isObserving(): boolean {
    return this.stake > 0 && this.#mustHold;
  }

  get requirements(): readonly Requirement[] {
    return [
      {
        what: 'acquires of a held lock',
        phase: 'run',
        required: 1,
        seen: this.#contentions,
        advice: 'raise load.clients or load.hold',
      },
    ];
  }

  get doubt(): string | null {
    return this.#hasTokens && this.#hasUnansweredAcquire
      ? 'an unanswered acquire may hold the lock: release it by its owner, not only by its token'
      : null;
  }

  /**
   * Tries to acquire a held lock, and uses a second key if that is a separate lock. A client program may ignore the
   * key.
   */
  async prepare([holder, contender]: readonly Client[]): Promise<void> {
    invariant(holder !== undefined && contender !== undefined, 'each node of a lock has two clients');
    await this.#isGrantedWhileHeld(firstKey, holder, contender);
    if (this.#context.plan.keys === null && (await this.#isGrantedWhileHeld(keyAt(1), holder, contender)))
      this.#keys = 2;
  }

  turnsOf(client: Client): Turn {
    const { requests } = this.#context;
    let owed: Request | null = null;
    return async () => {
      const request = owed ?? requests.fresh('acquire', keyAt(requests.random.below(this.#keys)));
      let attempt = await this.#ask(client, request, 'steps');
      if (hasChanged(attempt)) await this.#hold(client, attempt);
      // The node of the owner may be down, or no longer the leader.
      const orphan = attempt.answer === false ? this.#orphans.pop() : undefined;
      if (orphan !== undefined && (await this.#ask(client, orphan, 'steps')).outcome !== 'ok')
        this.#orphans.push(orphan);
      if (owed === null) attempt = (await this.#releaseAfter(attempt, client, 'steps')) ?? attempt;
      owed = releaseAfter(attempt);
      return 0;
    };
  }

  async tryAll(client: Client, phase: Phase): Promise<readonly Attempt[]> {
    const acquire = await this.#ask(client, this.#context.requests.fresh('acquire', firstKey), phase);
    if (acquire.answer === false)
      for (const release of [...this.#uncertain.values()].slice(-ownersMax).reverse())
        if ((await client.ask(release, phase)).outcome !== 'ok') break;
    const release = await this.#releaseAfter(acquire, client, phase);
    return release === null ? [acquire] : [acquire, release];
  }

  /** Whether `contender` gets `key` while `holder` has the first key. */
  async #isGrantedWhileHeld(key: string, holder: Client, contender: Client): Promise<boolean> {
    const { plan, requests } = this.#context;
    const held = await this.#ask(holder, requests.fresh('acquire', firstKey), 'first');
    if (hasChanged(held)) this.#holders.add(holder);
    const contending = this.#ask(contender, requests.fresh('acquire', key), 'first');
    // An acquire may block until the release.
    const early = await withDeadline<Attempt>(Math.min(plan.holdMs, plan.timeoutMs / 2), null, async () =>
      ok(await contending),
    );
    this.#holders.delete(holder);
    await this.#releaseAfter(held, holder, 'first');
    await this.#releaseAfter(await contending, contender, 'first');
    return hasChanged(held) && early.ok && hasChanged(early.value);
  }

  /** Holds a lock for about one turn of every client, or across a fault. */
  async #hold(client: Client, { key }: Attempt): Promise<void> {
    const { plan, nodes, stopped } = this.#context;
    const untilMs = now() + (1_000 * (plan.clients ?? 2 * nodes.length)) / plan.perSecond;
    if (key === firstKey) this.#holders.add(client);
    const mayRelease = () => now() >= untilMs && !(key === firstKey && this.#mustHold);
    await pollUntil(mayRelease, { timeoutMs: plan.holdMs, signal: stopped });
    this.#holders.delete(client);
  }

  get #mustHold(): boolean {
    const { plan, nodes, exposure, isInjecting } = this.#context;
    // A second holder is what the first has waited for.
    if (this.stake > 1) return false;
    if (isInjecting()) return true;
    if (plan.guarantees.allow.includes('expired')) return false;
    // A single key must change holders during a fault too, once every node has confirmed the current holder.
    if (exposure.hasActiveFault && this.#keys > 1) return true;
    const delaysMs = nodes.map((node) => (this.#contendedMs.get(node) ?? 0) - exposure.changedMs);
    return Math.min(...delaysMs) < effectMs && (exposure.hasActiveFault || Math.max(...delaysMs) < anyNodeMs);
  }

  async #releaseAfter(acquire: Attempt, client: Client, phase: Phase): Promise<Attempt | null> {
    const release = releaseAfter(acquire);
    return release && this.#ask(client, release, phase);
  }

  async #ask(client: Client, request: Request, phase: Phase): Promise<Attempt> {
    if (request.type === 'acquire' && request.key === firstKey && this.stake > 0) this.#contentions++;
    const attempt = await client.ask(request, phase);
    const { type, key, value, node, call, outcome, reply, answer } = attempt;
    this.#hasTokens ||= typeof answer === 'string';
    this.#hasUnansweredAcquire ||= type === 'acquire' && outcome === 'unknown';
    // An acquire may block instead of refusing.
    const isServed = outcome === 'ok' || (reply === 'timeout' && !this.#context.exposure.hasActiveFault);
    if (type === 'acquire' && key === firstKey && isServed) this.#contendedMs.set(node, call);
    const release = outcome === 'ok' || this.#uncertain.has(value) ? null : releaseAfter(attempt);
    if (release !== null) {
      this.#uncertain.set(value, release);
      this.#orphans.push(release);
    }
    return attempt;
  }
}
