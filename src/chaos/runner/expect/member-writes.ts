/** Finds out whether one etcd member acknowledges writes. A slow login must not look like a refusal. */

import type { Clock } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type CallFailure, errorText, isAboutRights } from '../../../etcd/client/call-failure.ts';
import { environmentUser } from '../../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import type { User } from '../../../etcd/client/login.ts';
import { targetOf } from '../../../etcd/client/member-socket.ts';
import type { MemberEndpoint } from '../../../etcd/member-endpoint.ts';
import {
  chosenWriteTimeoutMs,
  sequentialClients,
  shareWrites,
  type WriteOptions,
  type Written,
} from '../../load/chosen-writes.ts';
import { withDeadline } from '../waits.ts';

/** A write without a response for this long counts as refused. */
const writeMs = 1_500;
/** A shorter wait proves nothing. */
const writeMinMs = 300;
/** Limits how many writes are pending during a long fault. */
export const pendingMaxMs = 15_000;

/** The size of a burst. etcd puts at most 1 MiB of entries into one message, and accepts a request of 1.5 MiB. */
const burstBytes = 1_280 * 1024;
/** Under a load, a few writes are not made that large. */
export const loadedWriteBytesMax = 32 * 1024;

/** The key that writes go to. The load has other keys. */
export const probeKey = 'clusterctl/chaos/probe';
export const faultTooShort = 'the fault ended before this could be checked: increase its `for`';

export class MemberWrites {
  readonly #endpoint: MemberEndpoint;
  readonly #key: Buffer;
  readonly #signal: AbortSignal;
  readonly #acknowledged = Promise.withResolvers<void>();
  readonly #clock: Clock;

  /** The caller must abort `signal` when it is done. That cancels pending writes and closes their connections. */
  constructor(endpoint: MemberEndpoint, key: string, signal: AbortSignal, clock: Clock) {
    this.#clock = clock;
    this.#endpoint = endpoint;
    this.#key = Buffer.from(key);
    this.#signal = signal;
  }

  /**
   * Sends another write, and succeeds if this or an earlier one is acknowledged. A request may have been lost with a
   * leader, so the attempt fails after `writeMs`. It may also only be slow, so it stays pending for up to `leftMs`.
   */
  attempt(leftMs: number): Promise<Result<void, string>> {
    const write = async () => {
      const response = await this.#put(environmentUser(), Math.min(leftMs, pendingMaxMs));
      if (!response.ok) return err(response.error.message);
      this.#acknowledged.resolve();
      return ok(undefined);
    };
    return withDeadline<void>(
      writeMs,
      this.#signal,
      () => Promise.race([this.#acknowledged.promise.then(ok), write()]),
      this.#clock,
    );
  }

  /**
   * Resolves to whether the member refuses a write, or to why that is unknown by `endMs`. The first write is anonymous:
   * etcd checks permissions when it applies a write, so a member without a quorum refuses it without any login.
   */
  async refuses(endMs: number, user: User | null = null): Promise<Result<boolean, string>> {
    const leftMs = endMs - this.#clock.monotonicMs();
    if (leftMs < writeMinMs) return err(faultTooShort);
    const response = await this.#put(user, Math.min(writeMs, leftMs));
    if (response.ok || !isAboutRights(response.error)) return ok(!response.ok);
    const credentials = environmentUser();
    if (user !== null || credentials === null) return credentialsError(response.error);
    const { name, password } = credentials;
    const limit = { timeoutMs: endMs - this.#clock.monotonicMs(), signal: this.#signal };
    const login = await this.#withClient(null, (client) =>
      client.call('/etcdserverpb.Auth/Authenticate', { name, password }, limit),
    );
    if (login.ok) return this.refuses(endMs, { name, password, token: login.value.token });
    if (isAboutRights(login.error)) return credentialsError(login.error);
    if (login.error.origin === 'server') return ok(true);
    return err(`cannot log in to test a write: ${errorText(login.error)}: increase the \`for\` of the fault`);
  }

  /**
   * Sends `count` writes on one connection, and waits for long. A write of a burst needs no login, for which a member
   * without a quorum would wait. It is large, so that a leader needs several messages for the burst.
   */
  send(count: number, options: Omit<WriteOptions, 'signal' | 'isAlone'>, bytesMax = burstBytes): Promise<Written> {
    const { isBurst } = options;
    const bytes = Math.min(bytesMax, Math.ceil(burstBytes / count));
    return this.#withClient(isBurst ? null : environmentUser(), (client) => {
      const write = async () => {
        const response = await this.#putWith(client, chosenWriteTimeoutMs, isBurst ? bytes : 0);
        return response.ok ? ok(undefined) : err(response.error.message);
      };
      return shareWrites(count, isBurst ? count : sequentialClients, { ...options, signal: this.#signal }, (use) =>
        use(write),
      );
    });
  }

  #put(user: User | null, timeoutMs: number) {
    return this.#withClient(user, (client) => this.#putWith(client, timeoutMs));
  }

  #putWith(client: EtcdClient, timeoutMs: number, bytes = 0) {
    const request = { key: this.#key, value: Buffer.from(String(this.#clock.monotonicMs()).padEnd(bytes)) };
    return client.call('/etcdserverpb.KV/Put', request, { timeoutMs, signal: this.#signal });
  }

  #withClient<T>(user: User | null, call: (client: EtcdClient) => Promise<T>): Promise<T> {
    const client = new EtcdClient({ endpoints: [this.#endpoint.url], tls: targetOf(this.#endpoint).tls, user });
    return call(client).finally(() => client.close());
  }
}

function credentialsError(failure: CallFailure): Result<never, string> {
  return err(`cannot test a write: ${errorText(failure)}: set ETCDCTL_USER to a user with write permission`);
}
