import { afterEach, expect, it, vi } from 'vitest';
import { GentleLoad, readGentleKey } from '../../../src/chaos/load/gentle-load.ts';
import { slowWriteMs } from '../../../src/chaos/load/write-facts.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { answerWith, fail, grpcServer } from '../../support/clients/grpc-answers.ts';

const closers: (() => void)[] = [];
afterEach(() => {
  vi.unstubAllEnvs();
  for (const close of closers.splice(0).reverse()) close();
});

it('writes and reads as the user of the run if the cluster has authentication', async () => {
  vi.stubEnv('ETCDCTL_USER', 'root:secret');
  const server = await grpcServer((stream, path, { token }) => {
    if (path === '/etcdserverpb.Auth/Authenticate') answerWith(stream, path, { token: 'of root' });
    else if (token !== 'of root') fail(stream, 3, 'etcdserver: user name is empty');
    else if (path === '/etcdserverpb.KV/Put') answerWith(stream, path, {});
    else if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, { kvs: [written] });
  });
  closers.push(server.close);
  const load = new GentleLoad([plainEndpoint(server.url)], []);
  closers.push(() => load.close());
  await expect.poll(() => load.writes[0]?.tookMs ?? null).not.toBeNull();
  expect(load.writes[0]?.isFailed).toBe(false);
  expect(await readGentleKey(plainEndpoint(server.url), false)).toBe('1');
});

it('reads from a member without a quorum, which answers no login, if the cluster has no authentication', async () => {
  vi.stubEnv('ETCDCTL_USER', 'root:secret');
  const server = await grpcServer((stream, path) => {
    if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, { kvs: [written] });
  });
  closers.push(server.close);
  expect(await readGentleKey(plainEndpoint(server.url), true)).toBe('1');
});

it('remembers the writes that were slow already when it ends without their answers', async () => {
  let arrived = 0;
  const server = await grpcServer(() => arrived++);
  closers.push(server.close);
  const load = new GentleLoad([plainEndpoint(server.url)], []);
  closers.push(() => load.close());
  await expect.poll(() => arrived, { timeout: 10_000 }).toBeGreaterThan(5);
  load.close();
  expect(load.writes.length).toBeGreaterThan(0);
  for (const { tookMs } of load.writes) expect(tookMs).toBeGreaterThan(slowWriteMs);
});

const written = {
  ...{ key: Buffer.from('clusterctl/load'), value: Buffer.from('1'), lease: 0n },
  ...{ createRevision: 2, modRevision: 2, version: 1 },
};
