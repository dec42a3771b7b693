/** Serves a member to its clients: the gRPC services, and the HTTP pages for people and monitoring. */
import { existsSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { nodeRandom } from '../base/node-ports.ts';
import { Duration } from '../base/text/duration.ts';
import { stopEarlyVariable } from '../etcd/admin-protocol.ts';
import type { EtcdConfig } from './config/config.ts';
import type { Exchange } from './gateway/exchange.ts';
import type { HealthSource } from './gateway/health.ts';
import { answerClient, answerMetrics, type HttpOptions } from './gateway/http.ts';
import { http1Pages } from './gateway/http1-exchange.ts';
import { http2Pages } from './gateway/http2-exchange.ts';
import { createClientPort } from './grpc/client-port.ts';
import { elementsMaxFor } from './grpc/crowded-request.ts';
import { keepaliveOptions } from './grpc/keepalive-options.ts';
import { GrpcServer } from './grpc/server.ts';
import { RangeTimer } from './grpc/services/range-timer.ts';
import { registerServices, type ServicePorts } from './grpc/services/services.ts';
import { SlowReads } from './grpc/services/slow-reads.ts';
import { progressIntervalMs } from './grpc/services/watch.ts';
import { headerTrace } from './header-trace.ts';
import { type Listener, type Listeners, serveListeners } from './listeners.ts';
import type { Logger } from './log/logger.ts';
import { logSlowApply } from './log/slow-apply.ts';
import { slowCallLog } from './log/slow-calls.ts';
import { openPasswords } from './login/open.ts';
import type { Passwords } from './login/passwords.ts';
import { maintenanceEvents } from './maintenance-events.ts';
import type { LocalMember } from './member/member.ts';
import { healthCounters, measureGrpc, rangeObserver, requestObserver } from './metric-hooks.ts';
import { profilePages } from './pprof/on-demand.ts';
import { servePages } from './serve-pages.ts';
import type { ServerContext } from './server-context.ts';
import { commonNameOf } from './tls/common-name.ts';
import type { MemberTls } from './tls/open.ts';

/** A gRPC message may exceed --max-request-bytes by this many bytes (etcd's grpcOverheadBytes). */
const grpcOverheadBytes = 512 * 1024;

/** How long whatever is not a call gets to finish when the server stops. */
const drainMs = 300;

export interface ServedClients {
  /** Accepts no more clients and requests, and waits for the calls in progress, as etcd does. Watches go on until `close`. */
  drain(): Promise<void>;
  close(): Promise<void>;
  /** Gives the clients of the gateway their last line without waiting for anything, because the process is about to exit. */
  abandon(): void;
}

/** Serves the client URLs, and --listen-client-http-urls. */
export function serveClients(
  context: ServerContext,
  member: LocalMember,
  listeners: Listeners,
  tls: MemberTls | null,
): ServedClients {
  const logger = context.logger.at('serve-clients.ts');
  const passwords = openPasswords(context.config, context.clock, context.logger.at('login/open.ts'));
  const { maxRequestBytes, maxConcurrentStreams } = context.config;
  const { environment, printError } = context.hostProcess;
  const grpc = new GrpcServer({
    maxRecvBytes: maxRequestBytes + grpcOverheadBytes,
    elementsMax: elementsMaxFor(member.maxTxnOps),
    connection: { maxConcurrentStreams, ...keepaliveOptions(context.config), ...headerTrace(environment, printError) },
  });
  const local = registerServices(grpc, member, servicePorts(context, passwords));
  measureGrpc(context.metrics, grpc);
  logSlowCalls(context, grpc);
  logger.info('ready to serve client requests');
  logger.info('grpc service status changed', { service: '', status: 'SERVING' });
  const options = httpOptions(context, member, grpc);
  // As in etcd, the level debug turns the profiles on as well.
  const profiles = context.config.enablePprof || logger.enabled('debug') ? profilePages(logger) : null;
  const answer = (exchange: Exchange) => answerClient(options, exchange, profiles);
  const certified = context.config.tls.client.clientCertAuth ? commonNameOf : undefined;
  // As in etcd, the client URLs serve no HTTP pages if those have URLs of their own.
  const hasOwnUrls = listeners.clientHttp.length > 0;
  const port = createClientPort({
    grpc,
    http1: hasOwnUrls ? null : http1Pages(answer, certified),
    ...(!hasOwnUrls && { http2: http2Pages(answer) }),
    ...(certified !== undefined && { commonNameOf: certified }),
  });
  logTraffic(logger, listeners.client, hasOwnUrls ? 'grpc' : 'grpc+http');
  logTraffic(logger, listeners.clientHttp, 'http');
  const protocols = hasOwnUrls ? ['h2'] : ['h2', 'http/1.1'];
  const accept = (connection: Duplex) => port.accept(connection);
  serveListeners(listeners.client, { side: 'client', protocols, accept }, tls);
  const pages = hasOwnUrls ? servePages({ answer, commonNameOf: certified }, listeners.clientHttp, tls) : null;
  return {
    drain: async () => {
      for (const { port } of [...listeners.client, ...listeners.clientHttp]) await port.close();
      pages?.goAway();
      const isHopeless = () => !member.isQuorumConnected() || member.membership.isRemoved(member.memberId);
      const callsMs = member.requestTimeoutMs;
      const isLikeEtcd = !context.config.shortcuts.stopsEarly && !member.membership.isRemoved(member.memberId);
      const waitsForAll = () => isLikeEtcd && !existsSync(environment[stopEarlyVariable] ?? '');
      // Lock requests need a moment to leave their queues.
      const lastMs = context.clock.monotonicMs() + callsMs - drainMs;
      let leaving = context.clock.after(drainMs, function leave() {
        const leftMs = waitsForAll() ? lastMs - context.clock.monotonicMs() : 0;
        if (leftMs > 0) leaving = context.clock.after(Math.min(leftMs, drainMs), leave);
        else local.leaveLines();
      });
      await port.drain({ graceMs: drainMs, callsMs, isHopeless, waitsForAll });
      leaving.cancel();
    },
    close: async () => {
      grpc.endGatewayCalls();
      await pages?.close(drainMs);
      await port.close(drainMs);
      await passwords.close();
    },
    abandon: () => {
      grpc.endGatewayCalls();
      port.flush();
      pages?.flush();
    },
  };
}

/** Serves --listen-metrics-urls. `source` returns whose health is asked for at the moment. Returns a function that ends this. */
export function serveMetrics(
  { logger: log, metrics: { etcd, scrape } }: ServerContext,
  source: () => HealthSource,
  { metrics }: Listeners,
  tls: MemberTls | null,
): () => Promise<void> {
  if (metrics.length === 0) return async () => {};
  const logger = log.at('serve-clients.ts');
  for (const { address } of metrics) logger.info('serving metrics', { address });
  const counters = healthCounters(etcd, log);
  const answer = (exchange: Exchange) => answerMetrics({ member: source(), metrics: scrape, counters }, exchange);
  const pages = servePages({ answer }, metrics, tls);
  return () => pages.close(drainMs);
}

function logTraffic(logger: Logger, listeners: readonly Listener[], traffic: string): void {
  for (const { address, plain, secure } of listeners) {
    if (plain) logger.info('serving client traffic insecurely; this is strongly discouraged!', { traffic, address });
    if (secure) logger.info('serving client traffic securely', { traffic, address });
  }
}

function servicePorts(context: ServerContext, passwords: Passwords): ServicePorts {
  const { config, logger, metrics, clock } = context;
  const authLog = logger.at('grpc/services/auth.ts');
  return {
    clock,
    random: nodeRandom,
    passwords,
    electionTimeoutMs: config.electionTimeoutMs,
    progressIntervalMs: watchProgressIntervalMs(config, logger),
    fragmentBytesMax: config.maxRequestBytes + grpcOverheadBytes,
    readTimers: {
      ranges: new RangeTimer(clock, rangeObserver(metrics.etcd)),
      slow: slowReads(config.warningApplyDurationMs, context),
    },
    counters: (type, version) => metrics.etcd.server.clientRequestsTotal.labels(type, version),
    invalidToken: (fingerprint) => authLog.warn('invalid auth token', { 'token-fingerprint': fingerprint }),
    invalidLogin: (user, error) => authLog.warn('invalid authentication was requested', { user, error }),
    receiveFailed: () => metrics.etcd.network.serverStreamFailuresTotal.labels('receive', 'watch').inc(),
    maintenanceEvents: (status) => maintenanceEvents(config, logger.at('maintenance-events.ts'), status),
  };
}

/** Logs and counts slow reads together with entries that are slow to apply, as etcd does. */
function slowReads(expectedMs: number, { logger, metrics, clock }: ServerContext): SlowReads {
  const log = logger.at('grpc/services/kv.ts');
  const observe = requestObserver(metrics.etcd);
  return new SlowReads(expectedMs, {
    clock,
    timed: observe && ((type, tookMs, succeeded) => observe(type === 'txn' ? 'readonlyTxn' : type, tookMs, succeeded)),
    schedule: (callback) => void setImmediate(callback),
    report: (request, tookMs, error) => {
      metrics.etcd.server.slowApplyTotal.inc();
      const cause = error === null ? {} : { error: error.message };
      logSlowApply(log, { tookMs, expectedMs, prefix: `read-only ${request} `, request, ...cause });
    },
  });
}

/** Returns the interval for --watch-progress-notify-interval, and warns in etcd's words if the wanted one is too short. */
function watchProgressIntervalMs({ watchProgressNotifyIntervalMs: wantedMs }: EtcdConfig, logger: Logger): number {
  const intervalMs = progressIntervalMs(wantedMs);
  if (wantedMs > 0 && intervalMs > wantedMs)
    logger.warn('adjusting watch progress notify interval to minimum period', {
      'min-watch-progress-notify-interval': Duration.fromMs(intervalMs),
    });
  return intervalMs;
}

function httpOptions({ config, logger, metrics }: ServerContext, member: LocalMember, server: GrpcServer): HttpOptions {
  return {
    member,
    serverVersion: config.release.version,
    access: { hostWhitelist: config.hostWhitelist, corsOrigins: config.corsOrigins },
    logger: logger.at('gateway/http.ts'),
    gateway: config.enableGrpcGateway ? { server, hasAuth: () => member.auth.isEnabled } : null,
    metrics: metrics.scrape,
    counters: healthCounters(metrics.etcd, logger),
  };
}

/** Has the calls with one answer timed for the log, beside what the metrics may time. */
function logSlowCalls({ config, logger, clock }: ServerContext, grpc: GrpcServer): void {
  const log = logger.at('log/slow-calls.ts');
  for (const { service, name, handler, counters } of grpc.methods()) {
    if (handler.type !== 'unary') continue;
    const report = slowCallLog(log, clock, `/${service}/${name}`, config.warningUnaryRequestDurationMs);
    const measured = counters.timer;
    counters.timer = {
      begin: () => clock.monotonicMs(),
      end: (begunMs) => {
        measured?.end(begunMs);
        report(clock.monotonicMs() - begunMs);
      },
    };
  }
}
