/** `etcd grpc-proxy`: a member's gRPC server in front, the v3 client behind, and between them the cache, the namespace and shared streams. */

import { goQuote } from '../../base/go/quote.ts';
import { timerMsMax } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { bytesOfText } from '../../base/text/byte-text.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { ClaimedPort } from '../claimed-port.ts';
import { type EtcdUrl, isSecure, parseUrl } from '../config/urls.ts';
import { http1Pages } from '../gateway/http1-exchange.ts';
import { http2Pages } from '../gateway/http2-exchange.ts';
import { createClientPort } from '../grpc/client-port.ts';
import { keepaliveOptions } from '../grpc/keepalive-options.ts';
import { GrpcServer } from '../grpc/server.ts';
import { type Listener, serveListeners } from '../listeners.ts';
import type { Logger } from '../log/logger.ts';
import { measureGrpc } from '../metric-hooks.ts';
import { createMetrics } from '../metrics/scrape.ts';
import { profilePages } from '../pprof/on-demand.ts';
import { servePages } from '../serve-pages.ts';
import { proxyAddresses } from './addresses.ts';
import { followMembers, openCluster } from './cluster.ts';
import type { GrpcProxyFlags } from './commands.ts';
import type { Forward } from './forward.ts';
import { Namespace } from './namespace.ts';
import { Ordering } from './ordering.ts';
import { proxyPages } from './pages.ts';
import { ProxyList } from './proxy-list.ts';
import { ReadCache } from './read-cache.ts';
import { registerProxyServices } from './services.ts';
import { openProxyTls } from './tls.ts';
import { WatchFeeds } from './watch-feeds.ts';
import { sharedWatchStreams } from './watch-streams.ts';

/** The largest request that is read, unless --max-send-bytes allows more. This is gRPC's default. */
const requestBytesMax = 4 * 1024 * 1024;
/** The most elements of a request. Members have limits of their own, which follow from their --max-txn-ops. */
const elementsMax = 1 << 18;

/** Resolves when the proxy listens. It serves until the process ends, and waits for members that are down. */
export async function startGrpcProxy(flags: GrpcProxyFlags, root: Logger): Promise<Result<void, string>> {
  const logger = root.at('proxy/grpc-proxy.ts');
  const problem = flagProblem(flags);
  if (problem !== null) return err(problem);
  const addresses = await proxyAddresses(flags, logger);
  if (!addresses.ok) return addresses;
  const { listenUrl, members } = addresses.value;
  const tls = openProxyTls(flags, listenUrl.host, logger);
  if (!tls.ok) return tls;
  const client = openCluster(
    members.map(({ url }) => url),
    flags,
    logger,
  );
  if (!client.ok) return client;
  const listeners = await listen(listenUrl, tls.value !== null);
  if (!listeners.ok) return listeners;
  const address = flags['listen-addr'];
  logger.info('listening for gRPC proxy client requests', { address });
  const metricsListeners = await listenForMetrics(flags['metrics-addr'], tls.value !== null, logger);
  if (!metricsListeners.ok) return metricsListeners;

  const { grpc, scrape } = openServices(client.value, flags, logger);
  const pages = proxyPages(client.value, scrape);
  const profiles = flags['enable-pprof'] ? profilePages(logger) : null;
  const answer: typeof pages = (exchange) => (profiles?.(exchange) === true ? undefined : pages(exchange));
  const port = createClientPort({ grpc, http1: http1Pages(answer, undefined), http2: http2Pages(answer) });
  serveListeners(
    listeners.value,
    { side: 'client', protocols: ['h2', 'http/1.1'], accept: (one) => port.accept(one) },
    tls.value,
  );
  servePages({ answer: pages }, metricsListeners.value, tls.value);
  const syncMs = Math.min(flags['endpoints-auto-sync-interval'].ms, timerMsMax);
  if (syncMs > 0) void followMembers(client.value, syncMs, logger);
  logger.info('started gRPC proxy', { address });
  return ok(undefined);
}

function flagProblem(flags: GrpcProxyFlags): string | null {
  const [prefix, ttl] = [flags['resolver-prefix'], flags['resolver-ttl']];
  if (prefix !== '' && ttl < 1) return `invalid resolver-ttl ${ttl}`;
  if (prefix === '' && ttl > 0) return `invalid resolver-prefix ${goQuote(prefix)}`;
  if (prefix !== '' && flags['advertise-client-url'] === '') return 'invalid advertise-client-url ""';
  if (flags['max-concurrent-streams'] >= 2 ** 32) return '--max-concurrent-streams must be below 4294967296';
  // Proxies that lease keys rely on all writers to take the leases back. If this one ignored the flag, they would serve stale reads.
  if (flags['experimental-leasing-prefix'] === '') return null;
  return '--experimental-leasing-prefix is not supported: leave it out, and the members answer all linearizable reads';
}

async function listen(url: EtcdUrl, secure: boolean): Promise<Result<readonly Listener[], string>> {
  const port = await ClaimedPort.claim(url);
  return port.ok ? ok([{ address: url.address, plain: !secure, secure, port: port.value }]) : port;
}

async function listenForMetrics(address: string, hasTls: boolean, logger: Logger): ReturnType<typeof listen> {
  if (address === '') return ok([]);
  const url = parseUrl(address);
  if (!url.ok) return err(`cannot parse --metrics-addr: ${url.error}`);
  if (isSecure(url.value) && !hasTls)
    return err(`cannot listen on TLS for ${url.value.address}: KeyFile and CertFile are not presented`);
  const listeners = await listen(url.value, isSecure(url.value));
  if (listeners.ok) logger.info('gRPC proxy listening for metrics', { address });
  return listeners;
}

/** Returns the server with all its methods, and what prints its metrics. */
function openServices(
  client: EtcdClient,
  flags: GrpcProxyFlags,
  logger: Logger,
): { grpc: GrpcServer; scrape(): string } {
  const grpc = new GrpcServer({
    maxRecvBytes: Math.max(requestBytesMax, flags['max-send-bytes']),
    elementsMax,
    connection: {
      maxConcurrentStreams: flags['max-concurrent-streams'],
      ...keepaliveOptions({
        grpcKeepAliveMinTimeMs: flags['grpc-keepalive-min-time'].ms,
        grpcKeepAliveIntervalMs: Math.min(flags['grpc-keepalive-interval'].ms, timerMsMax),
        grpcKeepAliveTimeoutMs: Math.min(flags['grpc-keepalive-timeout'].ms, timerMsMax),
      }),
    },
  });
  const namespace = new Namespace(bytesOfText(flags.namespace));
  const cache = new ReadCache(client.clock);
  const hasSeveralMembers = () => client.caller.channel.serverCount > 1;
  const feeds = new WatchFeeds(namespace.aroundWatches(sharedWatchStreams(client, hasSeveralMembers)));
  const ordering = flags['experimental-serializable-ordering'] ? new Ordering() : null;
  const toMember: Forward = ({ path, request, credentials, limit }) =>
    client.callEncoded(path, request, { ...limit, metadata: credentials.metadata });
  const cached = cache.around(namespace.around(withProxyList(toMember, client, flags, logger)));
  registerProxyServices(grpc, {
    client,
    namespace,
    feeds,
    ordering,
    forward: ordering?.around(cached) ?? cached,
    called: flags['experimental-enable-grpc-logging']
      ? ({ method }) => logger.info('server request', { method })
      : () => {},
  });

  const metrics = createMetrics({ mode: 'basic', features: [] });
  measureGrpc(metrics, grpc);
  const own = metrics.etcd.grpcProxy;
  metrics.registry.beforeScrape(() => {
    own.watchersCoalescingTotal.set(feeds.coalescedWatchers);
    own.eventsCoalescingTotal.add(feeds.coalescedEvents - own.eventsCoalescingTotal.value);
    own.cacheKeysTotal.set(cache.size);
    own.cacheHitsTotal.set(cache.hits);
    own.cacheMissesTotal.set(cache.misses);
  });
  return { grpc, scrape: metrics.scrape };
}

/** Answers MemberList with the proxies, unless this one advertises no address. */
function withProxyList(next: Forward, client: EtcdClient, flags: GrpcProxyFlags, logger: Logger): Forward {
  const [url, prefix] = [flags['advertise-client-url'], flags['resolver-prefix']];
  if (url === '') return next;
  const list = new ProxyList(client, url, prefix === '' ? null : bytesOfText(`${flags.namespace}${prefix}/`));
  void list.register(flags['resolver-ttl'], logger);
  return async (call) => (call.path === '/etcdserverpb.Cluster/MemberList' ? ok(await list.answer()) : next(call));
}
