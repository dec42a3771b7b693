/**
 * Finds out what each node can do before the first fault, and waits until the store can do the same after the last
 * heal.
 */

import { invariant } from '../../../base/assert.ts';
import { pause } from '../../../base/async/pause.ts';
import { pollUntil } from '../../../base/async/poll-until.ts';
import { type OperationType, operationsOf, type Phase } from '../../history/workloads/history.ts';
import { attemptText, type Client, type ClientContext } from './client.ts';
import type { Attempt } from './plan.ts';
import type { Traffic } from './traffic/traffic.ts';

/** An operation that succeeds, a response with a definite outcome, or any response. */
type Ability = OperationType | 'definite' | 'response';

/** Something that worked before the faults, and has not worked again. */
export interface Regression {
  readonly text: string;
  readonly isTimeout: boolean;
  /** Why a correct store may behave like this, or null. */
  readonly doubt: string | null;
}

const retryMs = 200;

export class Survey {
  readonly #clients: readonly Client[];
  readonly #traffic: Traffic;
  readonly #context: ClientContext;
  /** The attempts of the current phase. */
  #attempts: Attempt[] = [];
  /** What every node could do. The other operations depend on a role, which may move to another node. */
  #universal: readonly Ability[] = [];
  /** Whether a cas right after its write is refused even without faults. A refusal then counts as a success. */
  #doesCasLag = false;
  /** Whether every node of a queue returned a value before the first fault. */
  #didAllDeliver = false;
  /** The errors with which nodes refused requests before the first fault. */
  #usualRefusals: ReadonlySet<Attempt['error']> = new Set();

  /** `clients` has one client for each node. */
  constructor(clients: readonly Client[], traffic: Traffic, context: ClientContext) {
    this.#clients = clients;
    this.#traffic = traffic;
    this.#context = context;
  }

  async takeBaseline(): Promise<void> {
    await this.#tryAll(this.#clients, 'first');
    this.#usualRefusals = new Set(this.#attempts.filter(({ reply }) => reply === 'refused').map(({ error }) => error));
    this.#doesCasLag = this.clientsWith('cas').length === 0;
    this.#didAllDeliver = this.#clients.every((client) => this.#hasDelivered(client));
    this.#universal = this.#abilities.filter((ability) => this.clientsWith(ability).length === this.#clients.length);
  }

  /** Resolves to null as soon as everything works again, or to what still fails after the timeout. */
  async untilRecovered(timeoutMs: number): Promise<Regression | null> {
    const { signal, runningMs } = this.#context;
    const endMs = runningMs() + timeoutMs;
    this.#attempts = [];
    for (let pending = this.#clients; ; await pause(retryMs, signal)) {
      const isLast = runningMs() >= endMs;
      await this.#tryAll(pending, 'recovery');
      const missing = this.#abilities.filter((ability) => this.#lacking(ability).length > 0);
      if (missing[0] === undefined) return this.#untilAllDeliver(timeoutMs);
      if (isLast) return this.#regressionOf(missing[0]);
      pending = [...new Set(missing.flatMap((ability) => this.#lacking(ability)))];
      // The store is not to blame for a client program that never reconnects.
      await Promise.all(pending.map((client) => client.close()));
    }
  }

  /** Returns the clients of the nodes that have shown an ability in the current phase. */
  clientsWith(ability: Ability): readonly Client[] {
    return this.#clients.filter(({ node }) =>
      this.#attempts.some((attempt) => attempt.node === node.name && this.#shows(attempt, ability)),
    );
  }

  /** A dequeue that finds nothing also succeeds, so each node that serves both operations has to return a value. */
  async #untilAllDeliver(timeoutMs: number): Promise<Regression | null> {
    const { signal, runningMs } = this.#context;
    const consumers = this.clientsWith('dequeue');
    for (const client of this.clientsWith('enqueue')) {
      if (!consumers.includes(client) || this.#hasDelivered(client)) continue;
      // A queue may reserve its values for another consumer that is connected.
      await Promise.all(this.#clients.filter((other) => other !== client).map((other) => other.close()));
      const isDone = async () => {
        const attempts = await this.#traffic.tryAll(client, 'recovery');
        this.#attempts.push(...attempts);
        // A node that refuses has become a follower meanwhile.
        return this.#hasDelivered(client) || attempts.some(({ reply }) => reply === 'refused');
      };
      if (await pollUntil(isDone, { timeoutMs, nowMs: runningMs, pause: () => pause(retryMs, signal) })) continue;
      return {
        text: `in the end, ${client.node.name} reported an empty queue after accepting an enqueue, and returned no value within ${timeoutMs / 1_000} s (load.settleWithin)`,
        isTimeout: false,
        doubt: this.#didAllDeliver
          ? null
          : 'not all nodes delivered before the faults either: if it is a standby, report its dequeues as failed',
      };
    }
    return null;
  }

  #hasDelivered(client: Client): boolean {
    return this.#attempts.some(
      ({ type, node, answer }) => type === 'dequeue' && node === client.node.name && answer !== null,
    );
  }

  get #abilities(): readonly Ability[] {
    return [
      ...operationsOf[this.#context.plan.workload].filter((type) => this.#context.plan.operations.includes(type)),
      'definite',
      'response',
    ];
  }

  #lacking(ability: Ability): readonly Client[] {
    const able = this.clientsWith(ability);
    return able.length === 0 || this.#universal.includes(ability)
      ? this.#clients.filter((client) => !client.isRetired && !able.includes(client))
      : [];
  }

  async #tryAll(clients: readonly Client[], phase: Phase): Promise<void> {
    const tryAt = async (client: Client) => this.#attempts.push(...(await this.#traffic.tryAll(client, phase)));
    // Concurrent acquires or swaps would make each other fail, and concurrent writes would hide a lost one.
    if (this.#context.plan.operations.some((type) => type === 'acquire' || type === 'write'))
      for (const client of clients) await tryAt(client);
    else await Promise.all(clients.map(tryAt));
  }

  #regressionOf(ability: Ability): Regression {
    const nodes = this.#lacking(ability).map(({ node }) => node.name);
    const attempts = this.#attempts.filter(({ node }) => nodes.includes(node));
    const ofAbility = attempts.filter(({ type }) => type === ability);
    const latest = [...new Map((ofAbility.length > 0 ? ofAbility : attempts).map((one) => [one.node, one])).values()];
    const last = ofAbility.at(-1) ?? attempts.at(-1);
    invariant(last !== undefined, 'every node has been tried');
    // Followers refuse with or without a fault, so only the leader's response says what is wrong.
    const isNew = ({ reply, error }: Attempt): boolean => reply !== 'refused' || !this.#usualRefusals.has(error);
    const leaders = this.#clients.filter(({ node }) => node.leads?.()).map(({ node }) => node.name);
    const telling = latest.find(({ node }) => leaders.includes(node)) ?? latest.findLast(isNew) ?? last;
    const what = ability === 'definite' || ability === 'response' ? 'request was answered' : `${ability} succeeded`;
    const within = `within ${this.#context.plan.settleWithinMs / 1_000} s (load.settleWithin)`;
    return {
      text: `in the end, no ${what} on ${nodes.join(', ')} ${within}; ${attemptText(telling)}`,
      isTimeout: last.reply === 'timeout',
      doubt: last.answer === false ? (this.#traffic.doubt ?? null) : null,
    };
  }

  #shows({ type, reply, answer }: Attempt, ability: Ability): boolean {
    const isDefinite = reply === 'ok' || reply === 'refused';
    if (ability === 'definite') return isDefinite;
    // A client program may exit on an error response.
    if (ability === 'response') return isDefinite || reply === 'error' || reply === 'exited';
    return type === ability && reply === 'ok' && (answer !== false || (type === 'cas' && this.#doesCasLag));
  }
}
