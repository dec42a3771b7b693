/**
 * A gentle load: one client writes one key at a modest rate, and remembers how long each answer took. It shows people what an election costs
 * the clients of a cluster.
 */

import type { Timer } from '../../base/ports.ts';
import { environmentUser } from '../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { targetOf } from '../../etcd/client/member-socket.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { slowWriteMs, type WriteFacts } from './write-facts.ts';

/** How many writes are sent in a second, whether or not earlier ones have an answer. */
export const writesPerSecond = 20;
/** The only key that is written, below the prefix of the run if that has one. Its value is the number of the write. */
export const gentleKey = 'clusterctl/load';
/** After this time, the client gives up, as etcdctl does. So at most 100 writes have no answer yet. */
const timeoutMs = 5_000;
const readTimeoutMs = 1_000;
/** How many writes are remembered: those of the last half hour. */
const writesMax = 30 * 60 * writesPerSecond;

type Write = { -readonly [Field in keyof WriteFacts]: WriteFacts[Field] };

export class GentleLoad {
  readonly #client: EtcdClient;
  readonly #timer: Timer;
  readonly #key: Buffer;
  #count = 0;
  #writes: Write[];
  #isClosed = false;

  /** Begins to write to a cluster. `earlier` are the writes of the load before, which stay known. */
  constructor(members: readonly MemberEndpoint[], earlier: readonly WriteFacts[], key = gentleKey) {
    this.#key = Buffer.from(key);
    const [first] = members;
    this.#writes = [...earlier];
    this.#client = new EtcdClient({
      endpoints: members.map(({ url }) => url),
      tls: first === undefined ? null : targetOf(first).tls,
      user: environmentUser(),
    });
    this.#timer = this.#client.clock.every(1_000 / writesPerSecond, () => void this.#write());
  }

  /** All writes that are remembered, oldest first. */
  get writes(): readonly WriteFacts[] {
    return this.#writes;
  }

  /** Ends the load. A write without an answer stays known if it is slow already, and is forgotten otherwise. */
  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#client.close();
    const nowMs = this.#client.clock.now();
    for (const write of this.#writes) if (nowMs - write.atMs > slowWriteMs) write.tookMs ??= nowMs - write.atMs;
    this.#writes = this.#writes.filter(({ tookMs }) => tookMs !== null);
  }

  async #write(): Promise<void> {
    const { clock } = this.#client;
    const write: Write = { atMs: clock.now(), tookMs: null, isFailed: false };
    this.#writes.push(write);
    if (this.#writes.length > 2 * writesMax) this.#writes = this.#writes.slice(-writesMax);
    const sentMs = clock.monotonicMs();
    const request = { key: this.#key, value: Buffer.from(String(++this.#count)) };
    const answer = await this.#client.call('/etcdserverpb.KV/Put', request, { timeoutMs });
    if (this.#isClosed) return;
    write.tookMs = clock.monotonicMs() - sentMs;
    write.isFailed = !answer.ok;
  }
}

/** Reads the key of the load from one member. Resolves to null if there is no answer in time, or no value. */
export async function readGentleKey(member: MemberEndpoint, isSerializable: boolean): Promise<string | null> {
  const client = new EtcdClient({ endpoints: [member.url], tls: targetOf(member).tls, user: environmentUser() });
  const request = { key: Buffer.from(gentleKey), serializable: isSerializable };
  const answer = await client.call('/etcdserverpb.KV/Range', request, { timeoutMs: readTimeoutMs });
  client.close();
  const [found] = answer.ok ? answer.value.kvs : [];
  return found === undefined ? null : Buffer.from(found.value).toString();
}
