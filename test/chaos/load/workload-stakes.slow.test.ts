/** What a workload puts at stake, and what it tolerates, on stores in this process. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, type TestContext } from 'vitest';
import { checkWorkload } from '../../../src/chaos/history/workloads/check.ts';
import type { Request } from '../../../src/chaos/history/workloads/history.ts';
import { replyOf } from '../../../src/chaos/load/workloads/http-messages.ts';
import type { Reply } from '../../../src/chaos/load/workloads/plan.ts';
import { WorkloadRun } from '../../../src/chaos/load/workloads/workload-run.ts';
import type { RawWorkload } from '../../../src/chaos/scenario/load-schema.ts';
import { workloadPlanOf } from '../../../src/chaos/scenario/parse-workload.ts';
import { until } from '../../support/until.ts';
import { objectionsTo, parsed } from '../history/workloads/histories.ts';
import { Replica } from '../verdict/replica.ts';

/** `serve` executes a request correctly. */
type Store = (request: Request, node: string, serve: (request: Request) => Reply & { type: 'ok' }) => Reply;

async function start(
  { onTestFinished }: TestContext,
  load: RawWorkload,
  store: Store,
  guarantees: Parameters<typeof workloadPlanOf>[1] = {},
) {
  const replica = new Replica();
  const ops: Readonly<Record<string, string>> = {
    add: 'count',
    enqueue: 'push',
    dequeue: 'shift',
    acquire: 'lock',
    release: 'unlock',
    ...(load.workload === 'set' && { add: 'push', read: 'list' }),
  };
  const serve = ({ type, key, value, expected }: Request) =>
    ({
      type: 'ok',
      value: replica.apply({ op: ops[type] ?? type, key, value: String(value), expected: String(expected) }),
    }) as const;
  const nodes = ['n1', 'n2'].map((name) => ({
    name,
    connect: () => ({
      ask: async (request: Request) => setImmediate(store(request, name, serve)),
      close: async () => {},
    }),
  }));
  const history = join(mkdtempSync(join(tmpdir(), 'clusterctl-test-')), 'history.jsonl');
  const run = new WorkloadRun({
    plan: workloadPlanOf({ client: '', ...load }, guarantees),
    nodes,
    seed: 1,
    history,
  });
  onTestFinished(() => run.close().then(() => rmSync(join(history, '..'), { recursive: true })));
  await run.start();
  const recorded = () => parsed(readFileSync(history, 'utf8'));
  return {
    run,
    recorded,
    inject: () => run.aroundInjection(async () => run.faultInjected('f1', 'kill n2')),
    /** Resolves to everything that keeps the run from passing. */
    async finish() {
      const regression = await run.finish();
      const shortfalls = [...run.coverage(), ...(regression === null ? run.recoveryCoverage() : [])].filter(
        ({ seen, required }) => seen < required,
      );
      return [...(regression === null ? [] : [regression.text]), ...shortfalls, ...objectionsTo(recorded())];
    },
  };
}

const notPrimary: Reply = { type: 'error', reason: 'not primary' };

describe.concurrent('a workload', () => {
  it.for(['register', 'queue', 'lock'] as const)(
    'passes a %s whose follower rejects writes, across a failover',
    async (workload, test) => {
      let leader = 'n2';
      const { run, inject, finish } = await start(test, { workload, hold: '300ms' }, (request, node, serve) =>
        node === leader || request.type === 'read' ? serve(request) : notPrimary,
      );
      await inject();
      leader = 'n1';
      run.faultHealed('f1');
      expect(await finish()).toEqual([]);
    },
  );

  it.for(['register', 'set', 'counter'] as const)('waits for a %s whose nodes all lag', async (workload, test) => {
    let caughtUpMs = 0;
    const store: Store = (request, _, serve) =>
      request.type === 'read' && performance.now() < caughtUpMs ? { type: 'ok', value: null } : serve(request);
    const { finish } = await start(test, { workload }, store, { consistency: 'eventual' });
    caughtUpMs = performance.now() + 1_800;
    expect(await finish()).toEqual([]);
  });

  it('reads a large set during a fault, at a node without a planned client', async (test) => {
    let [adds, lies] = [0, 0];
    const { run, inject, finish } = await start(
      test,
      { workload: 'set', clients: 1, rate: 100_000 },
      (request, node, serve) => {
        if (request.type === 'add') adds++;
        return request.type === 'read' && node === 'n2' && lies > 0 && --lies === 0
          ? { type: 'ok', value: [] }
          : serve(request);
      },
    );
    await until(() => adds > 2_000, { withinMs: 50_000 });
    lies = 5;
    await inject();
    await until(() => lies === 0);
    run.faultHealed('f1');
    expect(await finish()).toContainEqual(expect.stringContaining('failed returning elements'));
  });

  it.for([
    [0, 'failed lost elements'],
    [2, 'failed invented elements'],
  ] as const)('fails a set whose node without a writer applies an add %i times', async ([times, failure], test) => {
    let isBroken = false;
    const load: RawWorkload = { workload: 'set', clients: 1, operations: ['read', 'add', 'remove'] };
    const { finish } = await start(test, load, (request, node, serve) => {
      if (!isBroken || node !== 'n2' || request.type !== 'add') return serve(request);
      for (let count = 0; count < times; count++) serve(request);
      return { type: 'ok', value: null };
    });
    isBroken = true;
    expect(await finish()).toContainEqual(expect.stringContaining(failure));
  });

  it('reads a register back after the last heal, before the next node overwrites it', async (test) => {
    const load: RawWorkload = { workload: 'register', keys: 1, operations: ['read', 'write'] };
    const { finish, recorded } = await start(test, load, (request, _, serve) => serve(request));
    expect(await finish()).toEqual([]);
    const recovery = recorded().operations.filter(({ phase }) => phase === 'recovery');
    expect(recovery.map(({ type, node }) => `${type} ${node}`).join(', ')).toBe(
      'read n1, write n1, read n1, read n2, write n2, read n2',
    );
  });

  it('does not treat a missing response field as an empty key', async (test) => {
    let errors = 0;
    const { finish } = await start(test, { workload: 'register', keys: 1 }, (request, _, serve) => {
      if (request.type !== 'read') return serve(request);
      const body = JSON.stringify(errors-- > 0 ? { message: 'starting up' } : { data: serve(request) });
      return replyOf('register', 'read', { path: 'data.value', failed: [] }, { status: 200, body });
    });
    errors = 3;
    expect(await finish()).toEqual([]);
  });

  it('passes a lock whose client ignores the key', async (test) => {
    const { run, inject, finish } = await start(test, { workload: 'lock' }, (request, _, serve) =>
      serve({ ...request, key: '' }),
    );
    await inject();
    run.faultHealed('f1');
    expect(await finish()).toEqual([]);
  });

  it.for([
    ['queue', 'dequeue', null, 'reported an empty queue'],
    ['queue', 'enqueue', null, 'new values read back'],
    ['register', 'write', null, 'new values read back'],
    ['register', 'cas', false, 'no cas succeeded'],
  ] as const)(
    'does not pass a lossy %s whose %s has no effect after the heal',
    async ([workload, type, value, objection], test) => {
      let isBroken = false;
      const { run, inject, finish } = await start(
        test,
        { workload, settleWithin: '300ms', ...(type === 'write' && { operations: ['read', 'write'] }) },
        (request, _, serve) => (isBroken && request.type === type ? { type: 'ok', value } : serve(request)),
        { allow: ['lost'], ...(workload === 'register' && { consistency: 'eventual' }) },
      );
      await inject();
      isBroken = true;
      run.faultHealed('f1');
      expect(JSON.stringify(await finish())).toContain(objection);
    },
  );

  it.for(['start', 'heal'])('does not pass a queue node that says "empty" from the %s on', async (since, test) => {
    let isBroken = since === 'start';
    const { run, inject } = await start(test, { workload: 'queue', settleWithin: '300ms' }, (request, node, serve) =>
      isBroken && node === 'n2' && request.type === 'dequeue' ? { type: 'ok', value: null } : serve(request),
    );
    await inject();
    isBroken = true;
    run.faultHealed('f1');
    expect(await run.finish()).toMatchObject({
      text: expect.stringContaining('n2 reported an empty queue'),
      doubt: since === 'heal' ? null : expect.stringContaining('standby'),
    });
  });

  it('waits for a queue node that delivers late after the heal', async (test) => {
    let emptyUntilMs = 0;
    const { finish } = await start(test, { workload: 'queue' }, (request, node, serve) =>
      node === 'n2' && request.type === 'dequeue' && performance.now() < emptyUntilMs
        ? { type: 'ok', value: null }
        : serve(request),
    );
    emptyUntilMs = performance.now() + 1_000;
    expect(await finish()).toEqual([]);
  });

  it('tries to acquire a held lock in the first pass', async (test) => {
    const { run, recorded } = await start(test, { workload: 'lock', clients: 1 }, () => ({ type: 'ok', value: true }));
    await run.close();
    expect(objectionsTo(recorded())).toContain('failed one holder: k1 had two holders');
  });

  it.for(['register', 'lock'] as const)(
    'measures the write gap of a %s beyond the end of the steps',
    async (workload, test) => {
      let upMs = 0;
      const { finish, recorded } = await start(test, { workload, timeout: '500ms' }, (request, _, serve) =>
        performance.now() < upMs ? notPrimary : serve(request),
      );
      upMs = performance.now() + 1_500;
      await finish();
      expect(checkWorkload(recorded(), { writeGapMs: 1_000 }).at(-1)?.verdict).toMatchObject({ code: 'write-gap' });
    },
  );

  it('quotes the error of a stuck leader, and not the refusal that its follower has always given', async (test) => {
    let isStuck = false;
    const { finish } = await start(test, { workload: 'register', settleWithin: '300ms' }, (request, node, serve) => {
      if (node === 'n2') return { type: 'refused', reason: 'not the leader' };
      return isStuck ? { type: 'error', reason: 'commits are blocked' } : serve(request);
    });
    isStuck = true;
    expect(await finish()).toContainEqual(expect.stringMatching(/succeeded on n1, n2 .*commits are blocked/));
  });

  it('reports a single kind of operation that stops working on a single node', async (test) => {
    let isBroken = false;
    const { finish } = await start(test, { workload: 'register', settleWithin: '300ms' }, (request, node, serve) =>
      isBroken && node === 'n2' && request.type === 'cas' ? notPrimary : serve(request),
    );
    isBroken = true;
    expect(await finish()).toEqual([expect.stringMatching(/no cas succeeded on n2 .*not primary/)]);
  });
});
