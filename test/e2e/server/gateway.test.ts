/** The JSON gateway of the bundled member. */
import type { Cluster } from 'clusterctl';
import { expect, it } from 'vitest';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { replayGateway } from '../../support/real-etcd/gateway-replay.ts';

it('the JSON gateway of the bundled member answers the recorded requests as etcd 3.6.5 answered them', async () => {
  await using cluster = await startCluster({ members: 1 });
  expect(await replayGateway(cluster.endpoints[0] ?? '')).toEqual([]);
});

function post(cluster: Cluster, path: string, request: object): Promise<Response> {
  return fetch(`${cluster.endpoints[0]}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
}

async function failToWrite(cluster: Cluster): Promise<void> {
  await cluster.disk('leader', { fail: 'EIO' });
  // A member notices such a disk at its next write. That may have been one of its own.
  await post(cluster, 'kv/put', { key: 'Yg==' }).catch(() => undefined);
}

it.for([
  ['is stopped', (cluster: Cluster) => cluster.stop('leader')],
  ['cannot write any more', failToWrite],
] as const)('a watch ends with an error line and a complete answer when its member %s', async ([, end]) => {
  await using cluster = await startCluster({ members: 1, recovery: 'fast' });
  const watch = await post(cluster, 'watch', { create_request: { key: 'YQ==' } });
  // This rejects if the answer is cut off.
  const [body] = await Promise.all([watch.text(), end(cluster)]);
  expect(JSON.parse(body.trim().split('\n').at(-1) ?? '')).toMatchObject({ error: { code: 14 } });
});

it('a large nested transaction is checked and carried out', { tags: 'slow' }, async () => {
  await using cluster = await startCluster({ members: 1 });
  const put = (key: number) => ({ request_put: { key: Buffer.from(`key ${key}`).toString('base64') } });
  const sixty = <T>(make: (at: number) => T) => Array.from({ length: 60 }, (_, at) => make(at));
  const nested = sixty((outer) => ({ request_txn: { success: sixty((inner) => put(60 * outer + inner)) } }));
  const twice = await post(cluster, 'kv/txn', { success: [...nested, put(1234)] });
  expect(await twice.json()).toMatchObject({ message: 'etcdserver: duplicate key given in txn request' });
  expect(await (await post(cluster, 'kv/txn', { success: nested })).json()).toMatchObject({ succeeded: true });
  const counted = await post(cluster, 'kv/range', { key: 'AA==', range_end: 'AA==', count_only: true });
  expect(await counted.json()).toMatchObject({ count: '3600' });
});

it('peer URLs above their limit are refused before they are parsed', async () => {
  await using cluster = await startCluster({ members: 1 });
  const update = async (chars: number) =>
    (await post(cluster, 'cluster/member/update', { ID: 1, peerURLs: ['unix:'.padEnd(chars, 'a')] })).json();
  expect(await update(8192)).toMatchObject({ message: 'etcdserver: member not found' });
  expect(await update(8193)).toMatchObject({ message: 'etcdserver: given member URLs are invalid' });
});
