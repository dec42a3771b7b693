import { expect, it, onTestFinished } from 'vitest';
import { RunLoad } from '../../../src/cli/dashboard/dashboard-load.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { answerWith, grpcServer } from '../../support/clients/grpc-answers.ts';
import { calm } from '../../ui/observations.ts';

it('ends with the run, even if the dashboard stays open', async () => {
  const server = await grpcServer((stream) => answerWith(stream, '/etcdserverpb.KV/Put', {}));
  onTestFinished(() => server.close());
  const processes = [{ name: 'etcd1', endpoint: plainEndpoint(server.url) }];
  let end = () => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  const load = new RunLoad({ endpoints: async () => processes, writePrefix: '', observation: () => calm, ended });
  onTestFinished(() => load.close());
  await load.toggle();
  expect(load.isOn).toBe(true);
  end();
  await ended;
  expect(load.isOn).toBe(false);
});
