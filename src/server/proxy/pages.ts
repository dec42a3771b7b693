/** The HTTP pages of a gRPC proxy: health, its own metrics, and those of a member. */

import { withDeadline } from '../../base/async/deadline.ts';
import { ok } from '../../base/result.ts';
import { errorText, isAboutRights } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { getPageAt } from '../../etcd/client/member-socket.ts';
import { errorAnswer, type HttpAnswer, notFound, onlyGet } from '../gateway/answer.ts';
import { type Exchange, respond } from '../gateway/exchange.ts';
import { cleanPath, metricsType, questionOf, redirectTo } from '../gateway/http.ts';

const healthTimeoutMs = 1_000;
const metricsTimeoutMs = 5_000;

/** Returns what answers the requests. `scrape` returns the proxy's own metrics. */
export function proxyPages(client: EtcdClient, scrape: () => string): (exchange: Exchange) => void {
  const answer = async (exchange: Exchange): Promise<HttpAnswer> => {
    if (exchange.method === 'OPTIONS' && exchange.target === '*') return { status: 200, headers: {}, body: '' };
    const question = questionOf(exchange);
    if (!question.ok) return question.error;
    const { method, path, query } = question.value;
    if (path !== cleanPath(path)) return redirectTo(cleanPath(path), query);
    if (path === '/health' || path === '/proxy/health') return method === 'GET' ? health(client) : onlyGet;
    if (path === '/metrics') return memberMetrics(client);
    return path === '/proxy/metrics' ? page(metricsType, scrape()) : notFound;
  };
  return (exchange) => void answer(exchange).then((answered) => respond(exchange, answered, {}));
}

/** A proxy is healthy if a linearizable read gets through. It has no user, so a refusal is as good as an answer. */
async function health(client: EtcdClient): Promise<HttpAnswer> {
  const read = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from('a') }, { timeoutMs: healthTimeoutMs });
  if (read.ok || isAboutRights(read.error))
    return page('text/plain; charset=utf-8', JSON.stringify({ health: 'true', reason: '' }));
  return errorAnswer(503, JSON.stringify({ health: 'false', reason: `GET ERROR:${errorText(read.error)}` }));
}

/** Resolves to the metrics of the first member that answers. */
async function memberMetrics(client: EtcdClient): Promise<HttpAnswer> {
  for (const target of client.caller.channel.targets) {
    const answer = await withDeadline(metricsTimeoutMs, null, async (limit) =>
      ok(await getPageAt(target, '/metrics', limit)),
    );
    if (answer.ok && answer.value.status === 200) return page('text/plain; version=0.0.4', answer.value.body);
  }
  return errorAnswer(500, 'Internal server error');
}

function page(type: string, body: string): HttpAnswer {
  return { status: 200, headers: { 'Content-Type': type }, body };
}
