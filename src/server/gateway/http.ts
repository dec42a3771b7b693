/** The HTTP endpoints of the client port: health, version, metrics and the JSON gateway, with CORS for browsers. */
import { err, ok, type Result } from '../../base/result.ts';
import type { GrpcServer } from '../grpc/server.ts';
import type { MemberApi } from '../member/api.ts';
import { type AccessRules, corsHeaders, hostRefusal, refusedHost } from './access.ts';
import { errorAnswer, type HttpAnswer, type HttpQuestion, notFound, onlyGet } from './answer.ts';
import { debugVars } from './debug-vars.ts';
import { type Exchange, type Headers, respond } from './exchange.ts';
import { serveGateway } from './gateway.ts';
import { answerChecks, answerHealth, type HealthCounters, type HealthSource, type PageLog } from './health.ts';

export interface GatewayOptions {
  readonly server: GrpcServer;
  /** Returns whether authentication is on. */
  hasAuth(): boolean;
}

export interface MonitoringOptions {
  readonly member: HealthSource;
  /** Returns the body of /metrics. */
  metrics(): string;
  readonly counters: HealthCounters;
}

export interface HttpOptions extends MonitoringOptions {
  readonly member: Pick<
    MemberApi,
    | 'alarms'
    | 'leaderId'
    | 'isLearner'
    | 'isLogStalled'
    | 'linearizableRead'
    | 'clusterVersion'
    | 'storageVersion'
    | 'memberId'
    | 'raftTerm'
    | 'committedIndex'
    | 'appliedIndex'
  >;
  /** The etcd version that this member implements, such as "3.6.5". */
  readonly serverVersion: string;
  readonly access: AccessRules;
  readonly logger: Pick<PageLog, 'warn'>;
  /** Null without --enable-grpc-gateway. Then paths below /v3 are not found. */
  readonly gateway: GatewayOptions | null;
}

/** The content type of etcd's /metrics. */
export const metricsType = 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores';

/** Answers a request to a client URL. `profiles` returns whether it has taken the request. */
export function answerClient(
  options: HttpOptions,
  exchange: Exchange,
  profiles: ((exchange: Exchange) => boolean) | null = null,
): void {
  const refused = exchange.isSecure ? null : refusedHost(options.access, exchange.host);
  if (refused !== null) {
    options.logger.warn('rejecting HTTP request to prevent DNS rebinding attacks', { host: refused });
    respond(exchange, hostRefusal(refused), {});
    return;
  }
  const cors = corsHeaders(options.access, exchange.headers.get('origin') ?? '');
  if (exchange.method === 'OPTIONS') {
    respond(exchange, { status: 200, headers: {}, body: '' }, cors);
    return;
  }
  const question = questionOf(exchange);
  if (!question.ok) {
    respond(exchange, question.error, cors);
    return;
  }
  const { gateway } = options;
  const { path, query } = question.value;
  const served = path === '/v3' && gateway !== null ? '/v3/' : cleanPath(path);
  if (path !== served) respond(exchange, redirectTo(served, query), cors);
  else if (path.startsWith('/v3/') && gateway !== null) answerGateway(gateway, exchange, path, cors);
  else if (profiles?.(exchange) !== true)
    answerPage(options, question.value, (answer) => respond(exchange, answer, cors));
}

/** Answers a request to a --listen-metrics-urls URL. It serves metrics and health to everyone. */
export function answerMetrics(options: MonitoringOptions, exchange: Exchange): void {
  const question = questionOf(exchange);
  if (question.ok) answerMonitoring(options, question.value, (answer) => respond(exchange, answer, {}));
  else respond(exchange, question.error, {});
}

const malformed: HttpAnswer = {
  status: 400,
  headers: { 'Content-Type': 'text/plain; charset=utf-8' },
  body: '400 Bad Request',
};

/** The longest path with its query. Splitting a megabyte of them would take a quarter of a second. */
export const targetCharsMax = 64 * 1024;

export function questionOf({ method, target }: Exchange): Result<HttpQuestion, HttpAnswer> {
  if (target.length > targetCharsMax) return err(errorAnswer(414, 'Request URI Too Long'));
  const mark = target.indexOf('?');
  try {
    // Old clients say /v3beta.
    const path = decodeURIComponent(mark < 0 ? target : target.slice(0, mark)).replace(/^\/v3beta\//, '/v3/');
    return ok({ method, path, query: new URLSearchParams(mark < 0 ? '' : target.slice(mark + 1)) });
  } catch {
    return err(malformed); // not a percent-encoding
  }
}

/** Returns the path that Go's server would serve: without empty segments and dots, and with the last slash of a folder. */
export function cleanPath(path: string): string {
  if (!/\/(?:\/|\.{1,2}(?:\/|$))|^[^/]/.test(path)) return path;
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '' && segment !== '.') segments.push(segment);
  }
  return `/${segments.join('/')}${path.endsWith('/') && segments.length > 0 ? '/' : ''}`;
}

export function redirectTo(path: string, query: URLSearchParams): HttpAnswer {
  const location = query.size === 0 ? encodeURI(path) : `${encodeURI(path)}?${query}`;
  return { status: 307, headers: { Location: location }, body: '' };
}

function answerGateway({ server, hasAuth }: GatewayOptions, exchange: Exchange, path: string, cors: Headers): void {
  // A token says who the client is, so a name in its certificate would be misleading.
  if ((exchange.commonName ?? '') !== '' && hasAuth()) {
    const text = 'CommonName of client sending a request against gateway will be ignored and not used as expected';
    respond(exchange, errorAnswer(400, text), cors);
    return;
  }
  const opened = exchange.openWebSocket?.() ?? ok(exchange);
  if (opened.ok) serveGateway(server, opened.value, path, cors);
  else respond(exchange, opened.error, cors);
}

function answerPage(options: HttpOptions, question: HttpQuestion, done: (answer: HttpAnswer) => void): void {
  if (question.path === '/version') done(question.method === 'GET' ? versionAnswer(options) : onlyGet);
  else if (question.path === '/debug/vars') done(question.method === 'GET' ? debugVars(options.member) : onlyGet);
  else answerMonitoring(options, question, done);
}

function answerMonitoring(
  options: MonitoringOptions,
  question: HttpQuestion,
  done: (answer: HttpAnswer) => void,
): void {
  if (question.path === '/health') answerHealth(options.member, options.counters, question, done);
  else if (question.path === '/metrics')
    done({ status: 200, headers: { 'Content-Type': metricsType }, body: options.metrics() });
  else {
    const run = answerChecks(options.member, options.counters, question);
    if (run === null) done(notFound);
    else run(done);
  }
}

function versionAnswer({ member, serverVersion }: HttpOptions): HttpAnswer {
  return {
    status: 200,
    headers: { 'Content-Type': 'application/json' },
    body: versionJson(member, serverVersion),
  };
}

/** Returns the body of GET /version, which is the same on client and peer ports. */
export function versionJson(
  member: Pick<MemberApi, 'clusterVersion' | 'storageVersion'>,
  serverVersion: string,
): string {
  const storage = member.storageVersion();
  return JSON.stringify({
    etcdserver: serverVersion,
    etcdcluster: member.clusterVersion() ?? 'not_decided',
    storage: storage === '' ? 'unknown' : storage,
  });
}
