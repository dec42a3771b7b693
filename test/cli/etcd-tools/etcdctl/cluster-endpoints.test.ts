/** Commands with --cluster ask the cluster for its members first. */
import { afterEach, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { type AnsweringServer, answerWith, fail, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let server: AnsweringServer;
afterEach(() => server.close());

it.each([
  ['endpoint', 'status', '--cluster'],
  ['defrag', '--cluster'],
])('%s %s logs in before it asks a cluster with authentication for its members', async (...words) => {
  server = await grpcServer((stream, path, { token }) => {
    if (path === '/etcdserverpb.Auth/Authenticate') answerWith(stream, path, { token: 'of root' });
    else if (token !== 'of root') fail(stream, 3, 'etcdserver: user name is empty');
    else if (path === '/etcdserverpb.Cluster/MemberList')
      answerWith(stream, path, {
        members: [{ id: 1n, name: 'a', peerUrls: [], clientUrls: [server.url], isLearner: false }],
      });
    else if (path === '/etcdserverpb.Maintenance/Status') answerWith(stream, path, { version: '3.6.5' });
    else if (path === '/etcdserverpb.Maintenance/Defragment') answerWith(stream, path, {});
  });
  const ended = await runTool(etcdctl, ['--endpoints', server.address, '--user', 'root:pw', ...words]);
  expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining(server.url), stderr: '' });
});
