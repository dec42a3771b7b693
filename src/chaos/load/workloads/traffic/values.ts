/** The traffic of registers, sets and counters, which can be read without changing them. */
import { hasChanged, type Phase, type Request } from '../../../history/workloads/history.ts';
import type { Client } from '../client.ts';
import type { Attempt } from '../plan.ts';
import type { Role, Traffic, TrafficContext, Turn } from './traffic.ts';

/** The readers of a large set slow down, so that together they fetch about this many elements. */
const elementsPerMs = 200;

export class ValueTraffic implements Traffic {
  readonly #context: TrafficContext;
  /** The last acknowledged value of each key. */
  readonly #latest = new Map<string, string>();
  #readers = 0;

  constructor(context: TrafficContext) {
    this.#context = context;
  }

  turnsOf(client: Client, role: Role): Turn {
    if (role === 'writer') return this.#writer(client);
    this.#readers++;
    return async () => {
      const { answer } = await client.ask({ type: 'read', key: this.#keyToRead() }, 'steps');
      return Array.isArray(answer) ? (answer.length * this.#readers) / elementsPerMs : 0;
    };
  }

  async tryAll(client: Client, phase: Phase): Promise<readonly Attempt[]> {
    const { plan, requests } = this.#context;
    const key = requests.key();
    const read = await client.ask({ type: 'read', key }, phase);
    if (read.reply === 'timeout' || read.reply === 'unsent') return [read];
    const write = await client.ask(requests.fresh(plan.workload === 'register' ? 'write' : 'add', key), phase);
    const attempts = [read, write];
    if (write.outcome !== 'ok') return attempts;
    if (plan.operations.includes('cas'))
      attempts.push(await client.ask({ ...requests.fresh('cas', key), expected: String(write.value) }, phase));
    // The next node's write would hide that this one was lost.
    else if (plan.workload === 'register') attempts.push(await client.ask({ type: 'read', key }, phase));
    if (plan.operations.includes('remove')) {
      attempts.push(await client.ask({ type: 'remove', key, value: write.value }, phase));
      // The remove hides a lost or repeated add, so a second element stays for the final reads.
      attempts.push(await client.ask(requests.fresh('add', key), phase));
    }
    return attempts;
  }

  #writer(client: Client): Turn {
    const { exposure, isDisturbed } = this.#context;
    /** When each key was last read before a write, since this client's last failure. */
    const readMs = new Map<string, number>();
    let last: Attempt | null = null;
    return async () => {
      const request = this.#next(last);
      const { type, key } = request;
      // A write would hide that the register has lost its value, so read it first.
      if (
        type === 'write' &&
        (isDisturbed() || last?.outcome !== 'ok') &&
        (readMs.get(key) ?? 0) < exposure.changedMs
      ) {
        const read = await client.ask({ type: 'read', key }, 'steps');
        if (read.outcome === 'ok') readMs.set(key, read.call);
      }
      last = await client.ask(request, 'steps');
      if (last.outcome !== 'ok') readMs.clear();
      if (hasChanged(last) && type !== 'remove') this.#latest.set(key, String(last.value));
      return 0;
    };
  }

  #next(last: Attempt | null): Request {
    const { plan, requests } = this.#context;
    const key = requests.key();
    const roll = requests.random.below(10);
    const latest = roll < 8 ? undefined : this.#latest.get(key);
    if (plan.workload === 'register') {
      if (roll < 4) return { type: 'read', key: last?.type === 'write' ? last.key : key };
      if (latest === undefined || !plan.operations.includes('cas')) return requests.fresh('write', key);
      return { ...requests.fresh('cas', key), expected: latest };
    }
    // Each unanswered add can hide one that was applied twice, so wait until the node responds again.
    if (plan.workload === 'counter' && last?.outcome === 'unknown') return { type: 'read', key };
    if (latest === undefined || !plan.operations.includes('remove')) return requests.fresh('add', key);
    this.#latest.delete(key);
    return { type: 'remove', key, value: latest };
  }

  /** After an outage, the keys that are being written have no value yet, so reading only these would prove nothing. */
  #keyToRead(): string {
    const { requests, ledger } = this.#context;
    const { writtenKeys } = ledger;
    const candidates = [writtenKeys.at(-1), writtenKeys[requests.random.below(writtenKeys.length)]];
    return candidates[requests.random.below(4)] ?? requests.key();
  }
}
