/** Replays the calls that were recorded at a real member through `etcd grpc-proxy`. What differs was checked against etcd 3.6.5's proxy. */
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { startWritten } from '../../support/clusters/procfile.ts';
import { startProxy } from '../../support/member/proxy.ts';
import { replayGoldens } from '../../support/real-etcd/golden-replay.ts';

it('a proxy answers the recorded gRPC calls as a member does', async () => {
  await using cluster = await startWritten(['etcd', 'etcd', 'etcd'], { flags: ['--bcrypt-cost=4'] });
  const flags = ['--advertise-client-url='];
  const proxies = await Promise.all(cluster.endpoints.map((one) => startProxy('grpc-proxy', [one], { flags })));
  const differences = await replayGoldens({ addresses: proxies.map(({ endpoint }) => new URL(endpoint).host) });
  const noHealth = { code: 12, message: 'unknown service grpc.health.v1.Health' };
  const tooLarge = (bytes: number) => ({
    code: 8,
    message: `trying to send message larger than max (${bytes} vs. 1572864)`,
  });
  expect(Object.fromEntries(differences.map(({ n, seen }) => [n, seen]))).toEqual({
    0: noHealth,
    1: noHealth,
    64: tooLarge(1_572_873),
    65: tooLarge(1_972_873),
    66: tooLarge(2_098_162),
  });
});

interface Recorded {
  readonly state: string;
  readonly method: string;
  readonly path: string;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

it('a proxy answers the recorded HTTP requests for health as a member does, and has no other of its pages', async () => {
  await using cluster = await startWritten(['etcd']);
  const { endpoint } = await startProxy('grpc-proxy', cluster.endpoints);
  const ask = (method: string, path: string) =>
    new Promise((done, fail) => {
      const call = request(endpoint, { method, path, agent: false }, (response) => {
        const { date: _, connection: __, ...headers } = response.headers;
        text(response).then((body) => done({ status: response.statusCode, headers, body }), fail);
      });
      call.on('error', fail).end();
    });
  const file = new URL('../../testdata/etcd/http-s36.json', import.meta.url);
  const recorded: readonly Recorded[] = JSON.parse(readFileSync(file, 'utf8'));
  for (const { method, path, status, headers, body } of recorded.filter(({ state }) => state === 'healthy')) {
    const withoutCors = Object.entries(headers).filter(([name]) => !name.startsWith('access-control-'));
    const answer = await ask(method, path);
    if (path.startsWith('/health'))
      expect(answer, path).toEqual({ status, headers: Object.fromEntries(withoutCors), body });
    else expect(answer, path).toMatchObject({ status: 404 });
  }
  for (const path of ['/metrics', '/proxy/metrics']) expect(await ask('HEAD', path)).toMatchObject({ status: 200 });
  expect(await ask('GET', '/%68ealth')).toMatchObject({ status: 200 });
  expect(await ask('GET', '//health?x=1')).toMatchObject({ status: 307, headers: { location: '/health?x=1' } });
});
