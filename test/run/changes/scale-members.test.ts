/** Interrupted changes of membership, and changes from outside, on a model of etcd. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { hasToJoin, writeFaultNote } from '../../../src/supervisor/etcd/fault-notes.ts';
import { sweep } from '../../support/sweep.ts';
import { ModelledCluster, ModelledRun } from './modelled-cluster.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-members-'));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

const clusterOf = (size: number) => new ModelledCluster(mkdtempSync(join(folder, 'state-')), size);

/** Lets virtual time pass, in large steps, until the work is done. */
async function finished<T>(work: Promise<T>, stepMs = 4_000): Promise<T> {
  let isDone = false;
  const result = work.finally(() => {
    isDone = true;
  });
  while (!isDone) {
    await new Promise(setImmediate);
    if (vi.getTimerCount() > 0) vi.advanceTimersByTime(stepMs);
  }
  return result;
}

type Change =
  | { readonly type: 'scale'; readonly size: number }
  | { readonly type: 'replace'; readonly member: number; readonly isLearnerFirst: boolean };

/** One run, which finishes interrupted changes and then makes `change`. `endsAt` and `at` count its steps. */
interface Life {
  readonly change: Change;
  readonly endsAt: number;
  readonly removal?: { readonly at: number; readonly member: number } | undefined;
}

/** Resolves to whether the run has been interrupted. `lost` gets the members that `member remove` takes, by id. */
async function live(cluster: ModelledCluster, { change, endsAt, removal }: Life, lost: Map<bigint, string>) {
  const run = new ModelledRun(cluster);
  let steps = 0;
  run.onStep = () => {
    const victim = steps === removal?.at ? cluster.entries[removal.member % cluster.entries.length] : undefined;
    const isChanging = victim !== undefined && (victim.name === '' || hasToJoin(join(cluster.stateDir, victim.name)));
    if (victim !== undefined) {
      const isRemoved = run.remove(victim.id);
      if (isRemoved && !isChanging) lost.set(victim.id, victim.name);
    }

    if (steps === endsAt) run.end();
    steps++;
  };

  const target = change.type === 'replace' ? `etcd${1 + (change.member % cluster.saved.length)}` : '';
  const work = async () => {
    await run.settle();
    await (change.type === 'scale' ? run.scale(change.size) : run.replace(target, change.isLearnerFirst));
  };
  await finished(Promise.race([work(), run.ended]));

  // The user has agreed to lose the data of these members.
  for (const [id, name] of lost)
    if (change.type === 'scale' ? Number(name.slice(4)) > change.size : name === target) lost.delete(id);
  return steps > endsAt;
}

function expectWhole(cluster: ModelledCluster, size: number): void {
  const names = Array.from({ length: size }, (_, at) => `etcd${at + 1}`);
  const entries = cluster.entries.toSorted((a, b) => a.name.localeCompare(b.name));
  expect(cluster.violations).toEqual([]);
  expect(entries).toMatchObject(names.map((name) => ({ name, id: cluster.idIn(name), isLearner: false })));
  expect(cluster.saved.map(({ name }) => name)).toEqual(names);
  expect(readdirSync(cluster.stateDir).filter((name) => name.endsWith('.fault'))).toEqual([]);
}

it.each<[number, Change]>([
  [1, { type: 'scale', size: 2 }],
  [3, { type: 'scale', size: 4 }],
  [2, { type: 'scale', size: 1 }],
  [4, { type: 'scale', size: 2 }],
  [3, { type: 'replace', member: 1, isLearnerFirst: false }],
  [3, { type: 'replace', member: 0, isLearnerFirst: true }],
  [2, { type: 'replace', member: 1, isLearnerFirst: false }],
])('the next start has only voters, wherever a run of %i members ends during %j', async (size, change) => {
  let endsAt = 0;
  for (let isInterrupted = true; isInterrupted; endsAt++) {
    const cluster = clusterOf(size);
    isInterrupted = await live(cluster, { change, endsAt }, new Map());
    await finished(new ModelledRun(cluster).settle());
    expectWhole(cluster, cluster.saved.length);
  }
  expect(endsAt).toBeGreaterThan(10);
});

it('scale ends with the wanted voters and all data after any interruptions and removals from outside', async () => {
  const size = fc.integer({ min: 1, max: 4 });
  const member = fc.nat(4);
  const change = fc.oneof(
    fc.record({ type: fc.constant('scale'), size }),
    fc.record({ type: fc.constant('replace'), member, isLearnerFirst: fc.boolean() }),
  );
  const removal = fc.option(fc.record({ at: fc.nat(40), member }), { nil: undefined, freq: 3 });
  const lives = fc.array(fc.record({ change, endsAt: fc.nat(80), removal }), { minLength: 1, maxLength: 4 });

  const property = fc.property(size, lives, size, async (first, all, wanted) => {
    const cluster = clusterOf(first);
    const lost = new Map<bigint, string>();
    for (const life of all) await live(cluster, life, lost);
    const run = new ModelledRun(cluster);
    expect(await finished(run.scale(wanted)), run.log.join('\n')).toMatchObject({ ok: true });
    expectWhole(cluster, wanted);
    const kept = readdirSync(cluster.stateDir).map((name) => cluster.idIn(name));
    expect([...lost].filter(([id, name]) => Number(name.slice(4)) <= wanted && !kept.includes(id))).toEqual([]);
  });
  await fc.assert(property, { numRuns: sweep(240) });
}, 120_000);

it('a new member joins although another was removed after it had been added', async () => {
  const cluster = clusterOf(4);
  const change = { type: 'replace', member: 0, isLearnerFirst: false } as const;
  await live(cluster, { change, endsAt: 12, removal: { at: 11, member: 0 } }, new Map());
  expect(await finished(new ModelledRun(cluster).scale(4))).toMatchObject({ ok: true });
  expectWhole(cluster, 4);
});

it('with logins of 3 s, a start replaces a removed member, and scale adds another', async () => {
  const cluster = clusterOf(3);
  new ModelledRun(cluster).remove(0xa2n);
  writeFaultNote(join(cluster.stateDir, 'etcd2'), { type: 'removed' });
  cluster.loginMs = 3_000;

  const run = new ModelledRun(cluster);
  await finished(run.settle(), 100);
  expectWhole(cluster, 3);

  expect(await finished(run.scale(4), 100)).toMatchObject({ ok: true });
  expectWhole(cluster, 4);
});

it('a removed member is not started with its old data while the others are slow to start', async () => {
  const cluster = clusterOf(3);
  new ModelledRun(cluster).remove(0xa2n);
  writeFaultNote(join(cluster.stateDir, 'etcd2'), { type: 'removed' });
  const run = new ModelledRun(cluster);
  run.loading.add('etcd1').add('etcd3');
  await finished(run.settle());
  expect(run.log).toEqual([expect.stringContaining('etcd2: the change of membership is not finished')]);
});

it('scale refuses a learner that was added from outside, and succeeds once that learner is removed', async () => {
  const cluster = clusterOf(3);
  const first = new ModelledRun(cluster);
  first.remove(cluster.idIn('etcd2') ?? 0n);
  rmSync(join(cluster.stateDir, 'etcd2'), { recursive: true });
  const learner = cluster.add(cluster.saved[1]?.url ?? '', true);
  writeFaultNote(join(cluster.stateDir, 'etcd2'), { type: 'joining', learnerId: 'a2' });
  const run = new ModelledRun(cluster);
  expect(await finished(run.scale(3))).toMatchObject({
    error: expect.stringMatching(/etcd2 is a learner that clusterctl has not added: .* member remove a4, and then run/),
  });
  expect(learner.isLearner).toBe(true);
  run.remove(learner.id);
  expect(await finished(run.scale(3))).toMatchObject({ ok: true });
  expectWhole(cluster, 3);
});

it('scale names a member that the run does not know, and one whose peer URL has changed, and changes nothing', async () => {
  const cluster = clusterOf(3);
  cluster.add('http://elsewhere:1', true);
  cluster.entries = cluster.entries.map((one) => (one.name === 'etcd2' ? { ...one, peerUrls: ['http://new:1'] } : one));
  const before = structuredClone(cluster.entries);
  expect(await finished(new ModelledRun(cluster).scale(3))).toMatchObject({
    error: expect.stringMatching(
      /member update a2 --peer-urls=http:\/\/127.0.0.1:4; .*elsewhere:1 .* member remove a4$/,
    ),
  });
  expect(cluster.entries).toEqual(before);
});

it.each([2, 3])(
  'scale starts an empty member for a voter that was removed and added again from outside, among %i members',
  async (size) => {
    const cluster = clusterOf(size);
    const run = new ModelledRun(cluster);
    run.remove(0xa2n);
    cluster.add(cluster.saved[1]?.url ?? '', false);
    expect(await finished(run.scale(size))).toMatchObject({ ok: true });
    expectWhole(cluster, size);
    expect(cluster.idIn('etcd2.removed-1')).toBe(0xa2n);
  },
);

it('notes of earlier releases, on an unstarted learner and on a joined voter, end with four voters', async () => {
  const cluster = clusterOf(4);
  new ModelledRun(cluster).remove(0xa4n);
  cluster.add(cluster.saved[3]?.url ?? '', true, true);
  writeFaultNote(join(cluster.stateDir, 'etcd4'), { type: 'removed' });
  writeFaultNote(join(cluster.stateDir, 'etcd1'), { type: 'joining' });
  await finished(new ModelledRun(cluster).settle());
  expectWhole(cluster, 4);
});

it('scale replaces several removed members, but only as root', async () => {
  const cluster = clusterOf(3);
  const run = new ModelledRun(cluster);
  for (const id of [0xa1n, 0xa3n]) run.remove(id);
  cluster.hasAuth = true;
  expect(await finished(run.scale(3))).toMatchObject({ error: expect.stringContaining('ETCDCTL_USER=root') });
  expect(readdirSync(cluster.stateDir).sort()).toEqual(['clusters.json', 'etcd1', 'etcd2', 'etcd3']);
  cluster.hasAuth = false;
  expect(await finished(run.scale(3))).toMatchObject({ ok: true });
  expectWhole(cluster, 3);
});

it.each([true, false])(
  'replace removes an unstarted learner that was added from outside, and adds its own member (--learner: %s)',
  async (isLearnerFirst) => {
    const cluster = clusterOf(3);
    const run = new ModelledRun(cluster);
    run.remove(0xa2n);
    cluster.add(cluster.saved[1]?.url ?? '', true);
    expect(await finished(run.replace('etcd2', isLearnerFirst))).toMatchObject({ ok: true });
    expectWhole(cluster, 3);
  },
);

it('a learner that takes 5 s to join is promoted 11 s after its start with --promote-after 6s', async () => {
  const cluster = clusterOf(3);
  const run = new ModelledRun(cluster);
  const join = cluster.join.bind(cluster);
  let startedMs = Number.NaN;
  let promotedMs = Number.NaN;
  vi.spyOn(cluster, 'join').mockImplementation((name, entry) => {
    startedMs = performance.now();
    join(name, entry);
    entry.name = '';
    setTimeout(() => Object.assign(entry, { name }), 5_000);
  });
  vi.spyOn(cluster, 'promote').mockImplementation((entry) => {
    promotedMs = performance.now();
    entry.isLearner = false;
  });

  expect(await finished(run.replace('etcd1', true, 6_000), 100)).toMatchObject({ ok: true });
  expect(promotedMs - startedMs).toBeGreaterThanOrEqual(11_000);
});
