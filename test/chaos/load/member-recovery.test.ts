import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Choice } from '../../../src/chaos/load/etcd/choice.ts';
import { LoadRun } from '../../../src/chaos/load/etcd/load-run.ts';
import { loadPlan } from '../../../src/chaos/load/etcd/plan.ts';
import { Tally } from '../../../src/chaos/load/etcd/tally.ts';
import { HistoryFile } from '../../../src/chaos/load/history-file.ts';
import { statusCode } from '../../../src/etcd/grpc/status.ts';
import { answerWith, fail, grpcServer } from '../../support/grpc-answers.ts';

async function startMember(acceptsPuts: () => boolean): Promise<string> {
  const server = await grpcServer((stream, path) => {
    if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, {});
    else if (acceptsPuts()) answerWith(stream, '/etcdserverpb.KV/Put', {});
    else fail(stream, statusCode.internal, 'read-only');
  });
  onTestFinished(() => server.close());
  return server.url;
}

it('reports a member that rejects writes while another one accepts them', async () => {
  let isBroken = false;
  const endpoints = [await startMember(() => true), await startMember(() => !isBroken)];
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const history = join(folder, 'history.jsonl');
  const file = new HistoryFile(history);
  const plan = loadPlan({ puts: 50, clients: 1 });
  const run = new LoadRun(
    { program: '', target: { endpoints, tls: null, electionTimeoutMs: null }, plan, seed: 1, history },
    { file, originMs: 0, tally: new Tally(), choice: new Choice(plan, 1) },
  );
  onTestFinished(async () => {
    await run.close();
    file.close();
    rmSync(folder, { recursive: true });
  });
  await run.start();
  isBroken = true;
  expect(await run.untilRecovered(2_000)).toMatch(`no put succeeded on ${endpoints[1]} within 2 s`);
  isBroken = false;
  expect(await run.untilRecovered()).toBeNull();
});
