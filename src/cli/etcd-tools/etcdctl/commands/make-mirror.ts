/** `etcdctl make-mirror`: copies the keys of a cluster to another one, and then each change. */

import type { FlagValues } from '../../../../base/cobra/flags.ts';
import { bytesOfText } from '../../../../base/text/byte-text.ts';
import { errorText } from '../../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../../etcd/client/etcd-client.ts';
import { keyRange } from '../../../../etcd/client/key-range.ts';
import { Watch } from '../../../../etcd/client/watch.ts';
import type { RangeRequest } from '../../../../etcd/proto/etcdserverpb-kv.ts';
import { putRequest, type RequestOpMessage } from '../../../../etcd/proto/etcdserverpb-kv-tables.ts';
import type { WatchResponse } from '../../../../etcd/proto/etcdserverpb-watch.ts';
import { eventType } from '../../../../etcd/proto/mvccpb.ts';
import { badArguments, exitCode, Failure, onlyArgument } from '../../cobra/failure.ts';
import type { makeMirrorFlags } from '../flags.ts';
import { type Session, succeeded } from '../session.ts';
import { tlsOf, userOf } from '../settings.ts';
import { noRequest } from '../txn-parts.ts';

type MirrorFlags = FlagValues<typeof makeMirrorFlags>;

/** How many keys are read at once. */
const keysAtOnce = 1000;
/** How often the number of copied keys and changes is printed. */
const reportMs = 30_000;

export async function makeMirror(session: Session, args: readonly string[], flags: MirrorFlags): Promise<void> {
  const endpoint = onlyArgument(args, 'make-mirror takes one destination argument');
  const destination = await session.connect({
    endpoints: [endpoint],
    tls: tlsOf({
      cert: flags['dest-cert'],
      key: flags['dest-key'],
      cacert: flags['dest-cacert'],
      serverName: '',
      isPlain: flags['dest-insecure-transport'],
      isVerified: true,
    }),
    user: await userOf(flags['dest-user'], flags['dest-password'], 'Destination Password: ', session.host),
  });
  const source = await session.connect();
  if (flags['no-dest-prefix'] && flags['dest-prefix'] !== '')
    throw badArguments('`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one');
  const mirror = new Mirror(source, destination, flags);
  const report = setInterval(() => session.host.report(`${mirror.copied}\n`), reportMs);
  try {
    const revision = flags.rev > 1 ? flags.rev - 1 : await mirror.copyKeys();
    throw new Failure(exitCode.failed, await mirror.copyChanges(revision));
  } finally {
    clearInterval(report);
  }
}

class Mirror {
  /** The number of keys and changes so far. */
  copied = 0;
  readonly #source: EtcdClient;
  readonly #destination: EtcdClient;
  readonly #flags: MirrorFlags;

  constructor(source: EtcdClient, destination: EtcdClient, flags: MirrorFlags) {
    this.#source = source;
    this.#destination = destination;
    this.#flags = flags;
  }

  /** Copies all keys as they are at one revision, and resolves to that. */
  async copyKeys(): Promise<number> {
    const range = keyRange(this.#flags.prefix, undefined, true, false);
    let revision = 0;
    let from: Uint8Array | null = range.key;
    while (from !== null) {
      const request: Partial<RangeRequest> = { ...range, key: from, limit: keysAtOnce, revision };
      const { header, kvs, more } = succeeded(await this.#source.call('/etcdserverpb.KV/Range', request));
      revision ||= header?.revision ?? 0;
      for (const { key, value } of kvs) {
        succeeded(await this.#destination.call('/etcdserverpb.KV/Put', { key: this.#renamed(key), value }));
        this.copied++;
      }
      const last = kvs.at(-1);
      from = more && last !== undefined ? Buffer.concat([last.key, Buffer.of(0)]) : null;
    }
    return revision;
  }

  /** Copies the changes after a revision. Resolves to the reason why there are no more. */
  async copyChanges(revision: number): Promise<string> {
    const range = keyRange(this.#flags.prefix, undefined, true, false);
    const watch = new Watch(this.#source, { ...range, startRevision: revision + 1 });
    for await (const { response } of watch) await this.#copy(response);
    return watch.failure === null ? 'context canceled' : errorText(watch.failure);
  }

  /** Copies each revision in a transaction, or in several if it has too many changes for one. */
  async #copy({ events }: WatchResponse): Promise<void> {
    let [requests, revision]: [RequestOpMessage[], number] = [[], 0];
    const commit = async () => {
      if (requests.length > 0) succeeded(await this.#destination.call('/etcdserverpb.KV/Txn', { success: requests }));
      requests = [];
    };
    for (const { type, kv } of events) {
      if (kv === null) continue;
      if (kv.modRevision !== revision || requests.length === this.#flags['max-txn-ops']) await commit();
      revision = kv.modRevision;
      const key = this.#renamed(kv.key);
      const request =
        type === eventType.delete
          ? { requestDeleteRange: { key, rangeEnd: Buffer.alloc(0), prevKv: false } }
          : { requestPut: putRequest.create({ key, value: kv.value }) };
      requests.push({ ...noRequest, ...request });
      this.copied++;
    }
    await commit();
  }

  #renamed(key: Uint8Array): Uint8Array {
    const { prefix, 'dest-prefix': given, 'no-dest-prefix': isDropped } = this.#flags;
    if (given === '' && !isDropped) return key;
    return Buffer.concat([bytesOfText(given), key.subarray(bytesOfText(prefix).length)]);
  }
}
