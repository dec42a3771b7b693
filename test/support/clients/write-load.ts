/**
 * Writers that remember what was acknowledged. Each has its own keys, and writes rising numbers to them. So after any crash, the cluster
 * must hold for each key a number from the last acknowledged to the last attempted one. A lower number is a lost write, a higher one an
 * invented write.
 */

import { isFull } from '../sweep.ts';
import { until } from '../until.ts';
import { TestClient } from './client.ts';

/**
 * How long a writer rests after each write. Writers that never rest take all processor time of the machine, from other tests and from the
 * members that are to come back, so only full sweeps have those.
 */
const restMs = isFull ? 0 : 10;

interface KeyHistory {
  acknowledged: number;
  attempted: number;
}

export class WriteLoad {
  readonly #histories = new Map<string, KeyHistory>();
  readonly #clients: TestClient[];
  #running = true;
  #loops: Promise<void>[] = [];
  acknowledgedWrites = 0;
  #lastFailure = 'none';

  /** Starts `writers` loops. Each puts to its `keysPerWriter` keys in turn, through the endpoints in turn. */
  constructor(endpoints: readonly string[], writers: number, keysPerWriter = 5) {
    this.#clients = endpoints.map((endpoint) => new TestClient(endpoint));
    for (let writer = 0; writer < writers; writer++) this.#loops.push(this.#write(writer, keysPerWriter));
  }

  async #write(writer: number, keys: number): Promise<void> {
    for (let round = 1; this.#running; round++) {
      const key = `writer-${writer}/key-${round % keys}`;
      const history = this.#histories.get(key) ?? { acknowledged: 0, attempted: 0 };
      this.#histories.set(key, history);
      history.attempted = round;
      const client = this.#clients[(writer + round) % this.#clients.length];
      if (client === undefined) return;
      const outcome = await client.put(key, String(round).padStart(10, '0'), 1_000);
      if (outcome.ok) {
        history.acknowledged = round;
        this.acknowledgedWrites++;
      } else this.#lastFailure = outcome.message;
      const pauseMs = outcome.ok ? restMs : 5;
      if (pauseMs > 0) await new Promise((done) => setTimeout(done, pauseMs));
    }
  }

  /** Resolves when `count` more writes have been acknowledged. Rejects if that takes longer than `timeoutMs`. */
  async acknowledges(count: number, timeoutMs = 20_000): Promise<void> {
    const target = this.acknowledgedWrites + count;
    const what = () =>
      `${target} acknowledged writes (there are ${this.acknowledgedWrites}; the last failure: ${this.#lastFailure})`;
    await until(() => this.acknowledgedWrites >= target, { what, withinMs: timeoutMs, everyMs: 2 });
  }

  async stop(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#loops);
    this.#loops = [];
  }

  /** Reads every key at `endpoint` linearizably, and returns what contradicts the acknowledgements. */
  async violations(endpoint: string): Promise<string[]> {
    const client = new TestClient(endpoint);
    const found: string[] = [];
    for (const [key, { acknowledged, attempted }] of this.#histories) {
      const outcome = await client.get(key);
      if (!outcome.ok) {
        found.push(`${key}: ${outcome.message}`);
        continue;
      }
      const kvs = outcome.answer['kvs'] as readonly { readonly value: Buffer }[];
      const value = Number(kvs[0]?.value.toString() ?? 0);
      if (value < acknowledged) found.push(`${key}: ${value} was read, ${acknowledged} was acknowledged`);
      if (value > attempted) found.push(`${key}: ${value} was read, only ${attempted} was attempted`);
    }
    client.close();
    return found;
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }
}

/** Returns the HashKV of each endpoint at the same revision. Equal content gives equal hashes. */
export async function hashesOf(endpoints: readonly string[]): Promise<string[]> {
  const clients = endpoints.map((endpoint) => new TestClient(endpoint));
  try {
    // First, a linearizable read brings every member up to the same revision.
    const reads = await Promise.all(clients.map((client) => client.get('any')));
    const revision =
      reads.map((read) => (read.ok ? Number((read.answer['header'] as { revision: string }).revision) : 0))[0] ?? 0;
    return await Promise.all(
      clients.map(async (client) => {
        const outcome = await client.call('etcdserverpb.Maintenance/HashKV', { revision });
        return outcome.ok ? `${outcome.answer['hash']}@${revision}` : outcome.message;
      }),
    );
  } finally {
    for (const client of clients) client.close();
  }
}
