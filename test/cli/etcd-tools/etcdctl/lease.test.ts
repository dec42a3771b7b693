/** How etcdctl keeps leases alive. */
import { afterEach, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { leaseKeepAliveResponse } from '../../../../src/etcd/proto/etcdserverpb-lease.ts';
import { type AnsweringServer, framed, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let server: AnsweringServer;
afterEach(() => server.close());

it.each(['--once=false', '--once'])('keep-alive %s refuses a format that it cannot print', async (flag) => {
  server = await grpcServer((stream) => {
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
    stream.write(framed(leaseKeepAliveResponse.encode(leaseKeepAliveResponse.create({ id: 1n, ttl: 60 }))));
  });
  const words = ['--endpoints', server.address, 'lease', 'keep-alive', '1', '-w', 'table', flag];
  const stderr = 'Error: table not supported as output format\n';
  expect(await runTool(etcdctl, words)).toMatchObject({ code: 4, stdout: '', stderr });
});
