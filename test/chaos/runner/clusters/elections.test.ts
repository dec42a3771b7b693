import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Request } from '../../../../src/chaos/history/workloads/history.ts';
import { Exposure } from '../../../../src/chaos/load/workloads/exposure.ts';
import type { Reply } from '../../../../src/chaos/load/workloads/plan.ts';
import { WorkloadRun } from '../../../../src/chaos/load/workloads/workload-run.ts';
import { followElections } from '../../../../src/chaos/runner/clusters/elections.ts';
import { historyChecks } from '../../../../src/chaos/runner/expect/history-checks.ts';
import { until } from '../../../support/until.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { FakeCluster } from './fake-cluster.ts';

it('an election lasts until shortly after the next leader is observed, and at most 10 s', async () => {
  const cluster = new FakeCluster();
  const signals: AbortSignal[] = [];
  followElections(cluster, ['kv'], (signal) => signals.push(signal));
  followElections(cluster, ['other'], (signal) => signals.push(signal));
  const endedAfter = (ms: number) => cluster.clock.advance(ms).then(() => signals.map(({ aborted }) => aborted));
  cluster.elect('a');
  cluster.loseLeader();
  cluster.elect('b');
  expect([await endedAfter(299), await endedAfter(1)]).toEqual([[false], [true]]);
  cluster.loseLeader();
  expect(await endedAfter(10_000)).toEqual([true, true]);
});

/** Starts a register on the nodes a and b, whose planned clients hardly do anything. Reads at a are stale while `store.isStale`. */
async function startRegister(rate = '1/s') {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const history = join(folder, 'history.jsonl');
  const { load } = scenarioOf(`load: { workload: register, client: c, operations: [read, write], rate: ${rate} }`);
  if (load.type !== 'workload') throw new Error('not a workload');
  const values = new Map<string, unknown>();
  const store = { isStale: false, staleReads: 0, reads: 0, writes: 0 };
  const ask = async (node: string, { type, key, value }: Request): Promise<Reply> => {
    if (type === 'write') values.set(key, value);
    store[type === 'read' ? 'reads' : 'writes']++;
    const isStale = type === 'read' && node === 'a' && store.isStale;
    store.staleReads += Number(isStale);
    return { type: 'ok', value: isStale ? null : (values.get(key) ?? null) };
  };
  const nodes = ['a', 'b'].map((name) => ({
    name,
    connect: () => ({ ask: (request: Request) => ask(name, request), close: async () => {} }),
  }));
  const workload = new WorkloadRun({ plan: load.plan, nodes, seed: 1, history });
  onTestFinished(() => workload.close().finally(() => rmSync(folder, { recursive: true })));
  await workload.start();
  const failures = async () => {
    await workload.close();
    const checks = historyChecks(history, { promises: new Map(), writeGapMs: null });
    return checks.flatMap(({ outcome, subject }) => (outcome === 'failed' ? [subject] : []));
  };
  return { workload, store, failures };
}

it('a write at the successor and a read at the old leader reveal a stale read', async () => {
  const { workload, store, failures } = await startRegister();
  expect(workload.writeAt('c')).toBeNull();
  const written = await workload.writeAt('b');
  store.isStale = true;
  await workload.readAt('a', written?.ok ? written.value : '');
  store.isStale = false;
  expect(await failures()).toEqual(['linearizability']);
});

it('reads during an election ask for the key of the last write', async () => {
  const { workload, store, failures } = await startRegister();
  const election = new AbortController();
  await workload.writeAt('b');
  store.isStale = true;
  workload.keepReading(election.signal);
  await until(() => store.staleReads >= 20);
  election.abort();
  expect(await failures()).toEqual(['linearizability']);
});

it('the planned clients rest from writes that are alone until those are abandoned', async () => {
  const { workload, store } = await startRegister('1000/s');
  const alone = new AbortController();
  await workload.sendWrites('a', 3, { isBurst: false, isAlone: true, signal: alone.signal });
  workload.keepReading(alone.signal);
  const readMore = (count: number, { reads } = store) => until(() => store.reads >= reads + count);
  // A turn that has begun may still end.
  await readMore(10);
  const { writes } = store;
  await readMore(40);
  expect(store.writes).toBe(writes);
  alone.abort();
  await until(() => store.writes > writes);
});

it('a fault requires reads unless the clients have been told to rest', () => {
  const { load } = scenarioOf('load: { workload: register, client: c }');
  const exposure = new Exposure(load.type === 'workload' ? load.plan : expect.unreachable(), ['a']);
  const rest = new AbortController();
  exposure.injected('f1', 'before the rest', 0, 0);
  exposure.restUntil(rest.signal);
  exposure.injected('f2', 'in the rest', 0, 0);
  rest.abort();
  exposure.injected('f3', 'after the rest', 0, 0);
  const required = exposure.coverage().flatMap(({ fault, required }) => (required > 0 ? (fault ?? []) : []));
  expect(required).toEqual(['after the rest']);
});
