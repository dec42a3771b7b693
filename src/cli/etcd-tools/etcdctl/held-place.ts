/**
 * A lock that this process holds, or an election that it has won. Both are a key that lives as long as a lease, which is kept alive
 * meanwhile. `src/server/concurrency` knows how to get it.
 */

import { err, type Result } from '../../../base/result.ts';
import { bytesOfText } from '../../../base/text/byte-text.ts';
import { cancelledFailure, errorText } from '../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import { LeaseKeeper } from '../../../etcd/client/lease-keeper.ts';
import { Watch } from '../../../etcd/client/watch.ts';
import type { ResponseOf } from '../../../etcd/proto/methods.ts';
import { campaign, observe } from '../../../server/concurrency/election.ts';
import type { ApiError, EtcdApi } from '../../../server/concurrency/etcd-api.ts';
import { lock } from '../../../server/concurrency/lock.ts';
import { exitCode, Failure } from '../cobra/failure.ts';
import { succeeded } from './session.ts';

type Range = ResponseOf<'/etcdserverpb.KV/Range'>;

/** How long a place stays taken after its holder was killed, in seconds. */
export const defaultTtl = 60;

export interface KeptLease {
  readonly lease: bigint;
  /** Resolves when the lease has ended. */
  readonly lost: Promise<void>;
}

/**
 * Resolves to a new lease for a place, which is renewed until the client is closed. This waits for as long as no member answers, so a command
 * catches signals only after it: until then they end the process at once, as they do with the original.
 */
export async function keptLease(client: EtcdClient, ttl: number): Promise<KeptLease> {
  const { id: lease } = succeeded(await client.call('/etcdserverpb.Lease/LeaseGrant', { ttl }));
  const keeper = new LeaseKeeper(client);
  return { lease, lost: new Promise((lost) => keeper.keep(lease, { lost })) };
}

export class HeldPlace {
  readonly key: Uint8Array;
  /** The revision at which the place was known to be held. */
  readonly revision: number;
  readonly #client: EtcdClient;
  /** Resolves when the lease has ended, and with it the place. */
  readonly #lost: Promise<void>;

  private constructor(client: EtcdClient, key: Uint8Array, revision: number, lost: Promise<void>) {
    this.key = key;
    this.revision = revision;
    this.#client = client;
    this.#lost = lost;
  }

  /** Waits for a lock. The signal ends the waiting, and a lock that comes later is given up. */
  static async lock(
    client: EtcdClient,
    { lease, lost }: KeptLease,
    name: string,
    signal: AbortSignal,
  ): Promise<HeldPlace> {
    const { header, key } = got(await lock(apiOf(client), bytesOfText(name), lease, signal), signal);
    const place = new HeldPlace(client, key, header?.revision ?? 0, lost);
    await place.#leaveIfAborted(signal);
    return place;
  }

  /** Waits until this candidate leads. The signal ends the candidacy, even if it is won meanwhile. */
  static async lead(
    client: EtcdClient,
    { lease, lost }: KeptLease,
    name: string,
    value: string,
    signal: AbortSignal,
  ): Promise<HeldPlace> {
    const won = got(await campaign(apiOf(client), bytesOfText(name), lease, bytesOfText(value), signal), signal);
    const place = new HeldPlace(client, won.leader?.key ?? new Uint8Array(0), won.header?.revision ?? 0, lost);
    await place.#leaveIfAborted(signal);
    return place;
  }

  /** Resolves to whether the place was lost before the signal aborted. */
  async hold(signal: AbortSignal): Promise<boolean> {
    const aborted = new Promise<boolean>((resolve) => {
      signal.addEventListener('abort', () => resolve(false));
      if (signal.aborted) resolve(false);
    });
    return Promise.race([this.#lost.then(() => true), aborted]);
  }

  /** Returns the key with its value. The signal ends the waiting, and the place is given up. */
  async read(signal: AbortSignal): Promise<Range> {
    const answer = await this.#client.call('/etcdserverpb.KV/Range', { key: this.key }, { signal });
    if (!answer.ok) await this.#leaveIfAborted(signal);
    return succeeded(answer);
  }

  /** Gives up the place. */
  async leave(): Promise<void> {
    succeeded(await this.#client.call('/etcdserverpb.KV/DeleteRange', { key: this.key }));
  }

  /** Gives up the place and fails if the signal has aborted, so that nobody has to wait until the lease ends. */
  async #leaveIfAborted(signal: AbortSignal): Promise<void> {
    if (!signal.aborted) return;
    await this.#client.call('/etcdserverpb.KV/DeleteRange', { key: this.key });
    throw new Failure(exitCode.failed, cancelledFailure().message);
  }
}

/** Returns the leader of an election as it is now and each time that it changes, until the signal aborts or the server refuses. */
export async function* leadersOf(client: EtcdClient, name: string, signal: AbortSignal): AsyncGenerator<Range> {
  for await (const { header, kv } of observe(apiOf(client), bytesOfText(name), signal)) {
    yield { header, kvs: [kv], more: false, count: 0 };
  }
}

function apiOf(client: EtcdClient): EtcdApi {
  return {
    call: async (path, request, options) => {
      const answer = await client.call(path, request, options);
      return answer.ok ? answer : err({ code: answer.error.code, message: errorText(answer.error) });
    },
    watch: (request, signal) => new Watch(client, request, { signal }),
  };
}

/** What has failed because the signal aborted is reported as that. */
function got<T>(outcome: Result<T, ApiError>, signal: AbortSignal): T {
  if (outcome.ok) return outcome.value;
  throw new Failure(exitCode.failed, signal.aborted ? cancelledFailure().message : outcome.error.message);
}
