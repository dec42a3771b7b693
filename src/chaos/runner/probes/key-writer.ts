/** Writes the key of a probe through whichever member of the first etcd cluster works. */
import { err, ok, type Result } from '../../../base/result.ts';
import { errorText } from '../../../etcd/client/call-failure.ts';
import { environmentUser } from '../../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import type { ClusterAddress } from '../../../run/etcd/first-cluster.ts';
import { type Get, txnMessage } from '../../load/etcd/parts.ts';

/** A request may be lost with a leader, and a later one reaches its successor sooner. */
const timeoutMs = 1_500;
/** The first write does not know the revision of the key, and somebody else may write it too. */
const triesMax = 3;
const texts = { toBytes: (text: string) => Buffer.from(text) };

/**
 * Each request goes to all members at once, so a member that hangs delays nothing. A write compares the revision of the
 * key. So it is applied once, and a copy that a fault has held back cannot overwrite a later value.
 */
export class KeyWriter {
  readonly #get: Get;
  readonly #address: () => Promise<ClusterAddress>;
  #clients: readonly EtcdClient[] = [];
  #modRevision = 0;

  constructor(key: string, address: () => Promise<ClusterAddress>) {
    this.#get = { type: 'get', key, serializable: false };
    this.#address = address;
  }

  /** After an error, the value may still be written. */
  async write(value: string, signal: AbortSignal): Promise<Result<void, string>> {
    const get = this.#get;
    const { key } = get;
    for (let tries = 0; tries < triesMax; tries++) {
      const unchanged = [{ key, modRevision: this.#modRevision }];
      const stored = await this.#send(txnMessage(unchanged, [{ type: 'put', key, value }, get], [get], texts), signal);
      if (!stored.ok) return stored;
      if (stored.value === value) return ok(undefined);
    }
    return err('somebody else keeps writing it');
  }

  /** Resolves to the value of the key, or to null if it has none. */
  read(signal: AbortSignal): Promise<Result<string | null, string>> {
    return this.#send(txnMessage([], [this.#get], [], texts), signal);
  }

  close(): void {
    for (const client of this.#clients) client.close();
    this.#clients = [];
  }

  /** Resolves to the value that the last operation of the transaction has read. */
  async #send(txn: ReturnType<typeof txnMessage>, signal: AbortSignal): Promise<Result<string | null, string>> {
    if (this.#clients.length === 0) {
      const { endpoints, tls } = await this.#address();
      this.#clients = endpoints.map((url) => new EtcdClient({ endpoints: [url], tls, user: environmentUser() }));
    }
    const over = new AbortController();
    const limit = { timeoutMs, signal: AbortSignal.any([signal, over.signal]) };
    const responses = await Promise.all(
      this.#clients.map(async (client) => {
        const response = await client.call('/etcdserverpb.KV/Txn', txn, limit);
        if (response.ok) over.abort();
        return response;
      }),
    );
    const response = responses.find(({ ok }) => ok) ?? responses[0];
    if (!response?.ok) {
      // New clients have no back-off, and know the current members.
      this.close();
      return err(response === undefined ? 'the run has no etcd' : errorText(response.error));
    }
    const [stored] = response.value.responses.at(-1)?.responseRange?.kvs ?? [];
    this.#modRevision = stored?.modRevision ?? 0;
    return ok(stored === undefined ? null : Buffer.from(stored.value).toString());
  }
}
