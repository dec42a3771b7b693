/** The global flags of etcdctl mean what they mean to the real one, also at their extremes. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { keepAliveOf } from '../../../../src/cli/etcd-tools/etcdctl/keep-alive.ts';
import { type AnsweringServer, answerWith, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let server: AnsweringServer;
const paths: string[] = [];
beforeAll(async () => {
  server = await grpcServer((stream, path) => {
    paths.push(path);
    if (path === '/etcdserverpb.Auth/Authenticate') answerWith(stream, path, { token: 'token' });
    else answerWith(stream, '/etcdserverpb.KV/Put', {});
  });
});
afterAll(() => server.close());

it.each(['--command-timeout=1000h', '--dial-timeout=0s', '--dial-timeout=1000h'])(
  '%s leaves enough time',
  async (flag) => {
    const words = ['put', 'key', 'value', '--endpoints', server.address, '--user=name:password', flag];
    expect(await runTool(etcdctl, words)).toMatchObject({ code: 0, stdout: 'OK\n', stderr: '' });
  },
);

it.each(['--user=:password', '--user=name:'])('%s does not log in', async (flag) => {
  paths.length = 0;
  await runTool(etcdctl, ['put', 'key', 'value', '--endpoints', server.address, flag]);
  expect(paths).toEqual(['/etcdserverpb.KV/Put']);
});

it('pings no more often than an etcd allows, and only if that is wanted', () => {
  expect(keepAliveOf(2_000, 6_000)).toMatchObject({ timeMs: 10_000, timeoutMs: 6_000 });
  expect(keepAliveOf(30_000, 0)).toMatchObject({ timeMs: 30_000, timeoutMs: 20_000 });
  expect(keepAliveOf(2 ** 40, 2 ** 40)).toMatchObject({ timeMs: 2 ** 31 - 1, timeoutMs: 2 ** 31 - 1 });
  expect(keepAliveOf(0, 6_000)).toBeNull();
});
