import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Choice } from '../../../src/chaos/load/etcd/choice.ts';
import { LoadRun } from '../../../src/chaos/load/etcd/load-run.ts';
import { loadPlan } from '../../../src/chaos/load/etcd/plan.ts';
import { Tally } from '../../../src/chaos/load/etcd/tally.ts';
import { HistoryFile } from '../../../src/chaos/load/history-file.ts';
import { statusCode } from '../../../src/etcd/grpc/status.ts';
import { answerWith, fail, grpcServer } from '../../support/clients/grpc-answers.ts';

async function startMember(acceptsPuts: () => boolean): Promise<string> {
  const server = await grpcServer((stream, path) => {
    if (path === '/etcdserverpb.KV/Range') answerWith(stream, path, {});
    else if (acceptsPuts()) answerWith(stream, '/etcdserverpb.KV/Put', {});
    else fail(stream, statusCode.internal, 'read-only');
  });
  onTestFinished(() => server.close());
  return server.url;
}

async function startLoad(endpoints: readonly string[], rates: Parameters<typeof loadPlan>[0]) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const history = join(folder, 'history.jsonl');
  const file = new HistoryFile(history);
  const plan = loadPlan(rates);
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
  const lines = () => {
    file.flush();
    return readFileSync(history, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  };
  return { run, lines };
}

it('reports a member that rejects writes while another one accepts them', async () => {
  let isBroken = false;
  const endpoints = [await startMember(() => true), await startMember(() => !isBroken)];
  const { run } = await startLoad(endpoints, { puts: 50, clients: 1 });
  isBroken = true;
  expect(await run.untilRecovered(2_000)).toMatch(`no put succeeded on ${endpoints[1]} within 2 s`);
  isBroken = false;
  expect(await run.untilRecovered()).toBeNull();
});

it('asks the old leader for a key that the new one has acknowledged, as part of the history', async () => {
  const [writeAt, readAt] = [await startMember(() => true), await startMember(() => false)];
  const { run, lines } = await startLoad([writeAt], { puts: 1, gets: 1, clients: 1 });
  await run.readAcross({ writeAt, readAt });
  const [put, get] = lines().filter(({ client }) => client === 'writer' || client === 'reader');
  expect([put, get]).toMatchObject([
    { type: 'put', outcome: 'ok' },
    { type: 'get', outcome: 'ok', key: put.key, serializable: false },
  ]);
  expect(get.call).toBeGreaterThanOrEqual(put.return);
});
