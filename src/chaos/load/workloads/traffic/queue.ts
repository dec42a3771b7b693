/**
 * The traffic of a queue. An unanswered dequeue may have taken a value, and so makes one loss undecidable. The clients
 * therefore avoid such dequeues, and keep a backlog that is larger than their number.
 */
import type { Phase } from '../../../history/workloads/history.ts';
import type { Client } from '../client.ts';
import type { Attempt } from '../plan.ts';
import { firstKey } from '../requests.ts';
import type { Traffic, TrafficContext, Turn } from './traffic.ts';

const backlogMin = 20;
/** Around a fault, a client dequeues only after this many successful operations in a row. */
const streakMin = 3;

export class QueueTraffic implements Traffic {
  readonly #context: TrafficContext;
  /** False if the queue may lose values, or has to redeliver what an unanswered dequeue has taken. */
  readonly #needsEveryResponse: boolean;
  /** The clients whose last dequeue has an unknown outcome. */
  readonly #unanswered = new Set<Client>();
  #pendingDequeues = 0;

  constructor(context: TrafficContext) {
    const { allow } = context.plan.guarantees;
    this.#context = context;
    this.#needsEveryResponse = !allow.includes('lost') && !allow.includes('repeated');
  }

  get stake(): number {
    return this.#context.ledger.queued.size;
  }

  get isReadyForFault(): boolean {
    return this.stake > 0 && (!this.#needsEveryResponse || this.#pendingDequeues === 0);
  }

  async prepare([client]: readonly Client[]): Promise<void> {
    while (client !== undefined && this.#lacksBacklog) {
      const { outcome } = await this.#enqueue(client, 'first');
      if (outcome !== 'ok') return;
    }
  }

  turnsOf(client: Client): Turn {
    const { requests, exposure, isInjecting, isDisturbed } = this.#context;
    let streak = 0;
    let lastCallMs = 0;
    return async () => {
      if (this.#needsEveryResponse && (isInjecting() || lastCallMs < exposure.changedMs)) streak = 0;
      // Without a fault, an enqueue may have failed because the queue is full.
      const mayBeFull = streak === 0 && !isDisturbed() && !this.#unanswered.has(client);
      const mayDequeue = mayBeFull || (streak >= streakMin && !this.#lacksBacklog);
      const dequeues = requests.random.below(10) < 4 && mayDequeue;
      const { outcome, call } = await (dequeues
        ? this.#dequeue(client, requests.key(), 'steps')
        : this.#enqueue(client, 'steps'));
      streak = outcome === 'ok' ? streak + 1 : 0;
      lastCallMs = call;
      return 0;
    };
  }

  async tryAll(client: Client, phase: Phase): Promise<readonly Attempt[]> {
    const enqueue = await client.ask(this.#context.requests.fresh('enqueue', firstKey), phase);
    const mayBeFull = enqueue.reply !== 'timeout' && !this.#unanswered.has(client);
    return enqueue.outcome !== 'unknown' || mayBeFull
      ? [enqueue, await this.#dequeue(client, firstKey, phase)]
      : [enqueue];
  }

  get #lacksBacklog(): boolean {
    return this.stake <= backlogMin + this.#context.ledger.unansweredDequeues;
  }

  #enqueue(client: Client, phase: Phase): Promise<Attempt> {
    const { requests } = this.#context;
    return client.ask(requests.fresh('enqueue', requests.key()), phase);
  }

  async #dequeue(client: Client, key: string, phase: Phase): Promise<Attempt> {
    // A node that is paused or cut off still responds after the heal.
    const timeoutMs = this.#needsEveryResponse && phase === 'steps' ? this.#context.plan.settleWithinMs : 0;
    this.#pendingDequeues++;
    const attempt = await client.ask({ type: 'dequeue', key }, phase, timeoutMs).finally(() => this.#pendingDequeues--);
    if (attempt.outcome === 'unknown') this.#unanswered.add(client);
    else this.#unanswered.delete(client);
    return attempt;
  }
}
