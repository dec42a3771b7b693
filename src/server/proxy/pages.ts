/** The HTTP pages of a gRPC proxy: health, its own metrics, and those of a member. */
import { errorText, isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { httpGetFrom } from '../../etcd/client/http-get.ts';
import { errorAnswer, type HttpAnswer, notFound, onlyGet, textAnswer } from '../gateway/answer.ts';
import { type Exchange, respond } from '../gateway/exchange.ts';

const healthTimeoutMs = 1_000;
const metricsTimeoutMs = 5_000;

/** Returns what answers the requests. `scrape` returns the proxy's own metrics. */
export function proxyPages(client: EtcdClient, scrape: () => string): (exchange: Exchange) => void {
  const pages = new Map<string, () => Promise<HttpAnswer>>([
    ['/health', () => health(client)],
    ['/proxy/health', () => health(client)],
    ['/metrics', () => memberMetrics(client)],
    ['/proxy/metrics', async () => metricsAnswer(scrape())],
  ]);
  return (exchange) => {
    const page = pages.get(exchange.target.replace(/\?.*/s, ''));
    if (page === undefined) respond(exchange, notFound, {});
    else if (exchange.method !== 'GET') respond(exchange, onlyGet, {});
    else void page().then((answer) => respond(exchange, answer, {}));
  };
}

/** A proxy is healthy if a linearizable read gets through. It has no user, so a refusal is as good as an answer. */
async function health(client: EtcdClient): Promise<HttpAnswer> {
  const read = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from('a') }, { timeoutMs: healthTimeoutMs });
  if (read.ok || isAboutRights(read.error)) return textAnswer(JSON.stringify({ health: 'true', reason: '' }));
  return errorAnswer(503, JSON.stringify({ health: 'false', reason: `GET ERROR:${errorText(read.error)}` }));
}

/** Resolves to the metrics of the first member that answers. */
async function memberMetrics(client: EtcdClient): Promise<HttpAnswer> {
  for (const target of client.caller.channel.targets) {
    const page = await httpGetFrom(target, '/metrics', metricsTimeoutMs);
    if (page.ok && page.value.status === 200) return metricsAnswer(page.value.body);
  }
  return errorAnswer(500, 'Internal server error');
}

function metricsAnswer(body: string): HttpAnswer {
  return { status: 200, headers: { 'Content-Type': 'text/plain; version=0.0.4' }, body };
}
