/** Locks of etcdctl that are not to be had, or not to be given up. */
import type { ServerHttp2Stream } from 'node:http2';
import { afterEach, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { HeldPlace, keptLease } from '../../../../src/cli/etcd-tools/etcdctl/held-place.ts';
import { EtcdClient } from '../../../../src/etcd/client/etcd-client.ts';
import { rangeResponse } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { keyValue } from '../../../../src/etcd/proto/mvccpb.ts';
import { answerWith, fail, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0).reverse()) close();
});

/**
 * Starts an etcd at revision 7, where the first in the queue for a lock came at `revision`. Resolves to its address. `onMessage` is told of each
 * call before it is answered.
 */
async function queueSince(
  revision: number,
  answer: (stream: ServerHttp2Stream, path: string) => void,
  onMessage: (path: string) => void = () => undefined,
) {
  const first = { kvs: [keyValue.create({ key: Buffer.from('lock/1'), createRevision: revision })] };
  const nothing = { responseRange: null, responsePut: null, responseDeleteRange: null, responseTxn: null };
  const responses = [nothing, { ...nothing, responseRange: rangeResponse.create(first) }];
  const header = { clusterId: 1n, memberId: 1n, revision: 7, raftTerm: 1 };
  const server = await grpcServer((stream, path) => {
    onMessage(path);
    if (path === '/etcdserverpb.Lease/LeaseGrant') answerWith(stream, path, { id: 2n, ttl: 10 });
    else if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, first);
    else if (path === '/etcdserverpb.KV/Txn') answerWith(stream, path, { header, succeeded: true, responses });
    else answer(stream, path);
  });
  closers.push(server.close);
  return server.address;
}

it('the user hears that waiting for a lock was cancelled', async () => {
  const interruption = new AbortController();
  const address = await queueSince(3, (_, path) => path === '/etcdserverpb.Watch/Watch' && interruption.abort());
  const client = new EtcdClient({ endpoints: [address] });
  closers.push(() => client.close());
  const lease = await keptLease(client, 10);
  await expect(HeldPlace.lock(client, lease, 'lock', interruption.signal)).rejects.toThrow('context canceled');
});

it('the exit code is that of the command, even if the lock cannot be given up', async () => {
  const address = await queueSince(7, (stream, path) => {
    if (path === '/etcdserverpb.KV/DeleteRange') fail(stream, 13, 'broken');
  });
  const words = ['lock', 'name', '--endpoints', address, '--', 'sh', '-c'];
  expect(await runTool(etcdctl, [...words, 'exit 3'])).toMatchObject({ code: 3 });
  const stderr = expect.stringContaining('Error: rpc error: code = Internal desc = broken');
  expect(await runTool(etcdctl, [...words, 'exit 0'])).toMatchObject({ code: 1, stderr });
});

it.each([
  { words: ['lock', 'name'], last: '/etcdserverpb.KV/Txn' },
  { words: ['lock', 'name'], last: '/etcdserverpb.KV/Range' },
  { words: ['lock', 'name', '--', 'echo', 'started'], last: '/etcdserverpb.KV/Txn' },
  { words: ['elect', 'name', 'value'], last: '/etcdserverpb.KV/Txn' },
  { words: ['elect', 'name', 'value'], last: '/etcdserverpb.KV/Range' },
] as const)('$words gives up what it gets when it is interrupted during $last', async ({ words, last }) => {
  const interruption = new AbortController();
  const called: string[] = [];
  const giveUp = (stream: ServerHttp2Stream, path: string) => {
    if (path === '/etcdserverpb.KV/DeleteRange') answerWith(stream, path, { deleted: 1 });
  };
  const address = await queueSince(7, giveUp, (path) => {
    called.push(path);
    if (path === last) interruption.abort();
  });
  const ended = await runTool(etcdctl, ['--endpoints', address, ...words], { interruption: interruption.signal });
  const stderr = expect.stringMatching(/^Error: context canceled$/m);
  expect(ended).toMatchObject({ code: 1, stdout: '', stderr });
  expect(called.slice(-2)).toEqual([last, '/etcdserverpb.KV/DeleteRange']);
});
