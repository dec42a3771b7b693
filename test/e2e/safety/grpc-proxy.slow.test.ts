/** What clients get through `etcd grpc-proxy` while members die. */

import { expect, it, onTestFinished } from 'vitest';
import { clientOf, memberOf } from '../../support/clusters/clusters.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { page, startProxy, watching } from '../../support/member/proxy.ts';
import { until } from '../../support/until.ts';

it('a gRPC proxy loses no event and no lease, and serves no stale read, while each member is killed in turn', async () => {
  const members = await startCluster();
  onTestFinished(() => members.close());
  const proxy = await startProxy('grpc-proxy', members.endpoints);
  const client = clientOf(proxy);
  const watches = [await watching(proxy), await watching(proxy)];
  expect(await page(proxy, '/proxy/metrics')).toContain('etcd_grpc_proxy_watchers_coalescing_total 1\n');
  await client.call('etcdserverpb.Lease/LeaseGrant', { ID: 7, TTL: 600 });
  const renewals = client.stream('etcdserverpb.Lease/LeaseKeepAlive').on('error', () => {});
  const answers = renewals[Symbol.asyncIterator]();
  let revision = 0;
  for (const [at, { name }] of members.members.entries()) {
    await members.kill(name);
    renewals.write({ ID: 7 });
    const behindItsBack = clientOf(memberOf(members, (at + 1) % 3));
    await client.get('k', true);
    await until(async () => (await behindItsBack.put('k', name)).ok);
    const read = await client.get('k');
    expect(read).toMatchObject({ answer: { kvs: [{ value: Buffer.from(name) }] } });
    revision = Number((read.ok && (read.answer['header'] as { revision: string }).revision) || 0);
    expect(Number((await answers.next()).value.TTL)).toBeGreaterThan(590);
    await members.heal();
    await members.caughtUp({ within: '60s' });
  }
  const all = ['created', ...Array.from({ length: revision - 1 }, (_, at) => `k@${at + 2}`)];
  await expect.poll(() => watches).toEqual([all, all]);
  expect(await page(proxy, '/health')).toBe('{"health":"true","reason":""}');
  expect(await page(proxy, '/metrics')).toContain('etcd_server_has_leader 1');
});
