/**
 * Clients that keep leases alive through any member, and check the keys attached to them. The keys must not disappear within the time to
 * live, counted from the moment the last acknowledged renewal was requested. They must disappear together, and they must do so once nobody
 * renews the lease.
 */

import { until } from '../until.ts';
import { TestClient } from './client.ts';

/** The time to live of each lease, in seconds. */
export const ttl = 4;
const renewalMs = 300;
/** Expired leases are found within half a second. Under load, and while leaders change, it may take longer. */
const endTimeoutMs = 30_000;

interface Held {
  readonly id: string;
  /** When the last acknowledged renewal was requested, on this process's monotonic clock. */
  renewedMs: number;
}

export class LeaseLoad {
  readonly violations: string[] = [];
  renewals = 0;
  readonly #clients: TestClient[];
  #running = true;
  readonly #loops: Promise<void>[];
  #turn = 0;

  /** Starts `count` clients with one lease each. They use the endpoints in turn. */
  constructor(endpoints: readonly string[], count: number) {
    this.#clients = endpoints.map((endpoint) => new TestClient(endpoint));
    this.#loops = Array.from({ length: count }, (_, i) => this.#hold(`leased-${i}/`));
  }

  /** Resolves when `count` more renewals have been acknowledged. */
  async renews(count: number): Promise<void> {
    const target = this.renewals + count;
    const what = () => `${target - this.renewals} more of ${count} renewals`;
    await until(() => this.renewals >= target, { what, withinMs: 30_000 });
  }

  /** Stops renewing, and resolves when all keys are gone. If that takes too long, it is added to the violations. */
  async end(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#loops);
    const deadline = Date.now() + endTimeoutMs;
    for (let i = 0; i < this.#loops.length; i++) {
      const prefix = `leased-${i}/`;
      while ((await this.#keys(prefix)) !== 0) {
        if (Date.now() > deadline) {
          this.violations.push(`${prefix}: still there, though nobody renews its lease`);
          break;
        }
        await pause(100);
      }
    }
  }

  close(): void {
    this.#running = false;
    for (const client of this.#clients) client.close();
  }

  async #hold(prefix: string): Promise<void> {
    let held: Held | null = null;
    while (this.#running) {
      held = held === null ? await this.#acquire(prefix) : await this.#renew(prefix, held);
      if (held !== null) await this.#look(prefix, held);
      await pause(renewalMs);
    }
  }

  async #acquire(prefix: string): Promise<Held | null> {
    const renewedMs = performance.now();
    const client = this.#next();
    const granted = await client.call('etcdserverpb.Lease/LeaseGrant', { TTL: ttl }, { deadlineMs: 2_000 });
    if (!granted.ok) return null;
    const id = String(granted.answer['ID']);
    // One transaction puts both keys, so that either both exist or none.
    const success = ['a', 'b'].map((name) => ({
      request_put: { key: Buffer.from(prefix + name), value: Buffer.from(id), lease: id },
    }));
    const put = await client.call('etcdserverpb.KV/Txn', { success }, { deadlineMs: 2_000 });
    return put.ok ? { id, renewedMs } : null;
  }

  async #renew(prefix: string, held: Held): Promise<Held | null> {
    const askedMs = performance.now();
    const outcome = await this.#next().exchange(
      'etcdserverpb.Lease/LeaseKeepAlive',
      { ID: held.id },
      { deadlineMs: 2_000 },
    );
    if (!outcome.ok) return held;
    if (Number(outcome.answer['TTL']) > 0) {
      this.renewals++;
      return { id: held.id, renewedMs: askedMs };
    }
    this.#endedAt(`${prefix}: its lease`, held);
    return null;
  }

  async #look(prefix: string, held: Held): Promise<void> {
    const count = await this.#keys(prefix);
    if (count === 1) this.violations.push(`${prefix}: one of two keys is gone`);
    if (count === 0) this.#endedAt(`${prefix}: what hangs on its lease`, held);
  }

  #endedAt(what: string, { renewedMs }: Held): void {
    const afterMs = performance.now() - renewedMs;
    if (afterMs < ttl * 1_000)
      this.violations.push(`${what} was gone ${Math.round(afterMs)} ms after the last renewal`);
  }

  /** Returns how many keys there are, or null if the member does not answer. */
  async #keys(prefix: string): Promise<number | null> {
    const request = { key: Buffer.from(prefix), range_end: Buffer.from(prefix.replace('/', '0')) };
    const outcome = await this.#next().call('etcdserverpb.KV/Range', request, { deadlineMs: 2_000 });
    return outcome.ok ? Number(outcome.answer['count']) : null;
  }

  #next(): TestClient {
    const client = this.#clients[this.#turn++ % this.#clients.length];
    if (client === undefined) throw new Error('there are no endpoints');
    return client;
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((done) => setTimeout(done, ms));
}
