/**
 * The member list that a proxy shows in place of the cluster's, so that clients which follow it stay with the proxies. With
 * --resolver-prefix, proxies register in the cluster, in etcd's format, and each lists all of them.
 */
import { hostname } from 'node:os';
import { pause } from '../../base/async/pause.ts';
import { errorText } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { prefixEnd } from '../../etcd/client/key-range.ts';
import { LeaseKeeper } from '../../etcd/client/lease-keeper.ts';
import { memberListResponse } from '../../etcd/proto/etcdserverpb-cluster.ts';
import type { Logger } from '../log/logger.ts';

interface ListedProxy {
  readonly name: string;
  readonly url: string;
}

const retryMs = 1_000;
const callLimit = { timeoutMs: 5_000 };
/** If the cluster does not answer in this time, clients get the last list. */
const listLimit = { timeoutMs: 1_000 };

export class ProxyList {
  readonly #client: EtcdClient;
  readonly #self: ListedProxy;
  readonly #prefix: Buffer | null;
  #registered: readonly ListedProxy[] = [];

  /** `prefix` begins the keys of all registered proxies. Without one, the list has only this proxy. */
  constructor(client: EtcdClient, url: string, prefix: Buffer | null) {
    this.#client = client;
    this.#self = { name: hostname(), url };
    this.#prefix = prefix;
  }

  /** Resolves to the encoded answer to MemberList. */
  async answer(): Promise<Uint8Array> {
    const key = this.#prefix;
    const read =
      key && (await this.#client.call('/etcdserverpb.KV/Range', { key, rangeEnd: prefixEnd(key) }, listLimit));
    if (read?.ok === true) this.#registered = read.value.kvs.flatMap(({ value }) => parseEntry(value) ?? []);
    const members = (this.#registered.length > 0 ? this.#registered : [this.#self]).map(({ name, url }) => ({
      id: 0n,
      name,
      peerUrls: [],
      clientUrls: [url],
      isLearner: false,
    }));
    return memberListResponse.encode({ header: null, members });
  }

  /** Keeps this proxy in the list until the client is closed. Does nothing without a prefix. */
  async register(ttl: number, logger: Logger): Promise<void> {
    if (this.#prefix === null) return;
    const client = this.#client;
    const { name, url } = this.#self;
    const key = Buffer.concat([this.#prefix, Buffer.from(url)]);
    const value = Buffer.from(JSON.stringify({ Op: 0, Addr: url, Metadata: JSON.stringify({ name }) }));
    const keeper = new LeaseKeeper(client);
    for (; !client.closed.aborted; await pause(retryMs, client.closed)) {
      const lease = await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl }, callLimit);
      const id = lease.ok ? lease.value.id : 0n;
      const put = lease.ok ? await client.call('/etcdserverpb.KV/Put', { key, value, lease: id }, callLimit) : lease;
      if (!put.ok) {
        logger.warn('failed to create a session', { error: errorText(put.error) });
        continue;
      }
      logger.info('registered session with lease', { addr: url, 'lease-ttl': ttl });
      await new Promise<void>((lost) => keeper.keep(id, { lost }));
      logger.warn('session expired; possible network partition or server restart');
    }
  }
}

/** Returns null for a value that no proxy has written. */
function parseEntry(value: Uint8Array): ListedProxy | null {
  try {
    const { Addr: url, Metadata: metadata }: Record<string, unknown> = JSON.parse(Buffer.from(value).toString());
    const { name }: Record<string, unknown> = JSON.parse(String(metadata));
    return typeof url === 'string' && typeof name === 'string' ? { name, url } : null;
  } catch {
    return null;
  }
}
