/** The JSON gateway of the bundled member. */
import { type Cluster, startCluster } from 'clusterctl';
import { expect, it } from 'vitest';
import { replayGateway } from '../support/gateway-replay.ts';

it('the JSON gateway of the bundled member answers the recorded requests as etcd 3.6.5 answered them', async () => {
  await using cluster = await startCluster({ members: 1 });
  expect(await replayGateway(cluster.endpoints[0] ?? '')).toEqual([]);
});

function post(cluster: Cluster, path: string, request: object): Promise<Response> {
  return fetch(`${cluster.endpoints[0]}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
}

it.for([
  ['is stopped', (cluster: Cluster) => cluster.stop('leader')],
  ['cannot write any more', (cluster: Cluster) => cluster.disk('leader', { fail: 'EIO' })],
] as const)('a watch ends with an error line and a complete answer when its member %s', async ([, end]) => {
  await using cluster = await startCluster({ members: 1 });
  const watch = await post(cluster, 'watch', { create_request: { key: 'YQ==' } });
  // This rejects if the answer is cut off.
  const [body] = await Promise.all([watch.text(), end(cluster)]);
  expect(JSON.parse(body.trim().split('\n').at(-1) ?? '')).toMatchObject({ error: { code: 14 } });
});

it('peer URLs above their limit are refused before they are parsed', async () => {
  await using cluster = await startCluster({ members: 1 });
  const update = async (chars: number) =>
    (await post(cluster, 'cluster/member/update', { ID: 1, peerURLs: ['unix:'.padEnd(chars, 'a')] })).json();
  expect(await update(8192)).toMatchObject({ message: 'etcdserver: member not found' });
  expect(await update(8193)).toMatchObject({ message: 'etcdserver: given member URLs are invalid' });
});
