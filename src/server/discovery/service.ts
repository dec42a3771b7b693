/** v3 discovery: a member registers at another etcd, and waits there for the other founders. Keys and values are those of etcd 3.6.5. */
import { posix } from 'node:path';
import { pause } from '../../base/async/pause.ts';
import { timerMsMax } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type CallFailure, isAboutRights } from '../../etcd/client/call-failure.ts';
import { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { prefixEnd } from '../../etcd/client/key-range.ts';
import { tlsSettingsOf } from '../../etcd/client/tls-flags.ts';
import { Watch } from '../../etcd/client/watch.ts';
import { formatId, memberId } from '../cluster/ids.ts';
import { formatInitialCluster, parseInitialCluster } from '../cluster/peer-urls.ts';
import type { DiscoveryConfig, EtcdConfig } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import { discoveryStateOf, parseSize, type Registration, registrations } from './roster.ts';

/** The pause after a failed request. */
const retryMs = 2_000;
/** etcd ends the connections of clients that ping too often. gRPC therefore never waits less than this. */
const keepAliveMsMin = 10_000;

/** Resolves to the value for --initial-cluster. It waits without a limit: for the service, and then for the others. */
export async function meetFounders(config: EtcdConfig, logger: Logger): Promise<Result<string, string>> {
  const client = connect(config.discovery);
  if (!client.ok) return client;
  const met = await new Meeting(client.value, config, logger).run().finally(() => client.value.close());
  if (met.ok) logger.info('discovery joined cluster successfully', { cluster: met.value });
  else logger.error('discovery failed to join cluster', { error: met.error });
  return met;
}

function connect(config: DiscoveryConfig): Result<EtcdClient, string> {
  const { endpoints, certFile: cert, keyFile: key, caFile: cacert, keepAliveTimeMs, keepAliveTimeoutMs } = config;
  const isVerified = !config.insecureSkipVerify;
  const tls = tlsSettingsOf({ cert, key, cacert, serverName: '', isPlain: config.insecureTransport, isVerified });
  if (!tls.ok) return tls;
  const [, name = config.user, password = config.password] =
    (config.password === '' && /^([^:]*):(.*)$/s.exec(config.user)) || [];
  const timeMs = Math.min(Math.max(keepAliveMsMin, keepAliveTimeMs), timerMsMax);
  return ok(
    new EtcdClient({
      endpoints: endpoints.map((endpoint) => endpoint.trim()),
      tls: tls.value,
      user: name === '' ? null : { name, password },
      loginTimeoutMs: config.dialTimeoutMs > 0 ? config.dialTimeoutMs : null,
      keepAlive: keepAliveTimeMs > 0 ? { timeMs, timeoutMs: keepAliveTimeoutMs || 20_000, withoutCalls: false } : null,
      reconnectDelayMs: () => retryMs / 4,
    }),
  );
}

/** The outcome of one look at the service: the end of the meeting, a failed request, or null to look again. */
type Step = Result<string, string> | CallFailure | null;

class Meeting {
  readonly #client: EtcdClient;
  readonly #logger: Logger;
  readonly #limit: { readonly timeoutMs: number };
  readonly #sizeKey: string;
  readonly #members: { readonly key: Buffer; readonly rangeEnd: Buffer };
  readonly #own: Registration;
  /** The keys of the members that have been logged. */
  readonly #found = new Set<string>();

  constructor(client: EtcdClient, { name, advertisePeerUrls, discovery }: EtcdConfig, logger: Logger) {
    this.#client = client;
    this.#logger = logger;
    this.#limit = { timeoutMs: discovery.requestTimeoutMs };
    const folder = posix.join('/_etcd/registry', discovery.token);
    this.#sizeKey = posix.join(folder, '_config/size');
    const key = Buffer.from(posix.join(folder, 'members'));
    this.#members = { key, rangeEnd: prefixEnd(key) };
    const urls = advertisePeerUrls.map(({ text }) => text);
    const id = formatId(memberId(urls, discovery.token));
    this.#own = { key: `${key}/${id}`, value: formatInitialCluster(new Map([[name, urls]])) };
  }

  async run(): Promise<Result<string, string>> {
    for (;;) {
      const step = await this.#step();
      if (step === null) continue;
      if ('ok' in step) return step;
      if (isAboutRights(step)) return err(`${step.message}: check --discovery-user and --discovery-password`);
      this.#logger.warn('retry connecting to discovery service', {
        error: step.message,
        backoff: `${retryMs / 1_000}s`,
      });
      await pause(retryMs, this.#client.closed);
    }
  }

  async #step(): Promise<Step> {
    const [client, own] = [this.#client, this.#own];
    const sized = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from(this.#sizeKey) }, this.#limit);
    if (!sized.ok) return sized.error;
    const [kv] = sized.value.kvs;
    const size = kv === undefined ? null : parseSize(kv.value);
    if (size === null)
      return err(
        `discovery: size key ${kv === undefined ? 'not found' : 'is bad'}: put the number of members into ${this.#sizeKey}`,
      );
    const listed = await client.call('/etcdserverpb.KV/Range', this.#members, this.#limit);
    if (!listed.ok) return listed.error;
    const registered = registrations(listed.value.kvs);
    for (const { key, value } of registered.filter((one) => !this.#found.has(one.key))) {
      this.#found.add(key);
      this.#logger.info('found peer from discovery service', { memberKey: key, memberInfo: value });
    }
    const state = discoveryStateOf(own, registered, size);
    const counts = { clusterSize: size, 'found-peers': registered.length };
    switch (state.type) {
      case 'full':
        this.#logger.warn('do not reuse discovery token; generate a new one to bootstrap a cluster');
        return err('discovery: cluster is full');
      case 'unregistered':
        return this.#register();
      case 'waiting':
        this.#logger.info('waiting for peers from discovery service', counts);
        return this.#change((listed.value.header?.revision ?? 0) + 1);
      case 'complete': {
        this.#logger.info('found all needed peers from discovery service', counts);
        const parsed = parseInitialCluster(state.initialCluster);
        return parsed.ok ? ok(state.initialCluster) : err(`discovery: invalid peer URL: ${parsed.error}`);
      }
    }
  }

  async #register(): Promise<Step> {
    const { key, value } = this.#own;
    const put = await this.#client.call(
      '/etcdserverpb.KV/Put',
      { key: Buffer.from(key), value: Buffer.from(value) },
      this.#limit,
    );
    if (!put.ok) return put.error;
    this.#logger.info('register member itself successfully', { memberKey: key, memberInfo: value });
    return null;
  }

  /** Resolves when a member has registered. */
  async #change(startRevision: number): Promise<Step> {
    const watch = new Watch(this.#client, { ...this.#members, startRevision });
    for await (const { type } of watch) if (type === 'events') return null;
    return watch.failure;
  }
}
