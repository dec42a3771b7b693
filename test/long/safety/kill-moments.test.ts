/** Kills real processes at moments at which members could lose what they had promised. */
import type { ClusterOptions } from 'clusterctl';
import { afterEach, expect, it } from 'vitest';
import { type Outcome, TestClient } from '../../support/clients/client.ts';
import { hashesOf, WriteLoad } from '../../support/clients/write-load.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';

const rounds = Number(process.env['SAFETY_ROUNDS'] ?? 6);

const closers: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function underLoad(options: ClusterOptions): Promise<{ readonly run: FaultRun; readonly load: WriteLoad }> {
  const run = await FaultRun.start(options);
  closers.push(() => run.close());
  const load = new WriteLoad([...run.clientUrls], 4);
  closers.push(() => load.stop());
  return { run, load };
}

/** Waits until all members follow one leader, and returns a follower. */
async function followerOf(run: FaultRun): Promise<string> {
  let name = '';
  await run.until('all follow one leader', async () => {
    const members = await run.members();
    const leaders = new Set([...members.values()].map(({ leader, term }) => `${leader} ${term}`));
    name = [...members].find(([, { role }]) => role === 'follower')?.[0] ?? '';
    return members.size === run.names.length && leaders.size === 1 && name !== '' && (await run.leader()) !== null;
  });
  return name;
}

async function expectNothingLost(run: FaultRun, load: WriteLoad): Promise<void> {
  await load.acknowledges(50);
  await load.stop();
  for (const url of run.clientUrls) expect(await load.violations(url)).toEqual([]);
  await run.until('all members hold the same', () => run.agrees());
  expect(new Set(await hashesOf(run.clientUrls)).size).toBe(1);
}

/** Returns the terms that a member led, and those in which its processes began, in the order of its log. */
function termsOf(run: FaultRun, name: string): { readonly led: boolean; readonly term: number }[] {
  const lines = run.log(name).split('\n');
  return lines.flatMap((line) => {
    const led = /became leader at term (\d+)/.exec(line);
    const began = /newRaft .*? term: (\d+)/.exec(line);
    const term = led ?? began;
    return term === null ? [] : [{ led: led !== null, term: Number(term[1]) }];
  });
}

it('a member that was killed while its disk was slow remembers the terms that it led', async () => {
  // With three members, only one would be left besides this one and the dead leader. It could not elect this one before it has saved its
  // own vote.
  const run = await FaultRun.start({ members: 5 });
  closers.push(() => run.close());
  for (let round = 0; round < rounds; round++) {
    const name = await followerOf(run);
    const leader = (await run.leader()) ?? '';
    const client = new TestClient(run.clientUrl(leader));
    const [pid, leaderPid] = await Promise.all([name, leader].map((one) => pidOf(run, one)));
    if (typeof pid !== 'number' || typeof leaderPid !== 'number') throw new Error('both run');
    await run.do('disk', name, '--slow', '500ms');
    expect(await client.put('round', String(round))).toMatchObject({ ok: true });
    client.close();
    // The follower has the entry, but its disk is busy with it, so whatever it saves now waits in memory.
    process.kill(leaderPid, 'SIGKILL');
    const deadline = performance.now() + 300;
    while ((await run.member(name))?.role !== 'leader' && performance.now() < deadline);
    process.kill(pid, 'SIGKILL');
    for (const [one, before] of [
      [name, pid],
      [leader, leaderPid],
    ] as const) {
      await run.until('its end is noticed', async () => (await pidOf(run, one)) !== before);
      await run.control('start', one);
    }
    await run.until('all is healed', async () => (await run.order('heal', '--all')).ok);
    await run.until('all are back', async () => (await run.members()).size === run.names.length);
    let led = 0;
    for (const { led: isLeader, term } of termsOf(run, name)) {
      if (isLeader) led = term;
      else expect(term, `${name} led term ${led}`).toBeGreaterThanOrEqual(led);
    }
    for (const url of run.clientUrls) {
      const reader = new TestClient(url);
      await expect.poll(async () => valueIn(await reader.get('round')), { timeout: 20_000 }).toBe(String(round));
      reader.close();
    }
  }
});

async function pidOf(run: FaultRun, name: string): Promise<number | null> {
  return (await run.status()).processes.find((process) => process.name === name)?.pid ?? null;
}

function valueIn(outcome: Outcome): string {
  const kvs = outcome.ok ? (outcome.answer['kvs'] as readonly { readonly value: Buffer }[]) : [];
  return kvs[0]?.value.toString() ?? '';
}

it.for(['received and saved database snapshot', 'applying snapshot', 'applied incoming Raft snapshot'])(
  'a follower that is killed when it says "%s" starts again',
  async (step) => {
    const { run, load } = await underLoad({ flags: { 'snapshot-count': 50, 'snapshot-catchup-entries': 5 } });
    const name = await followerOf(run);
    await run.do('kill', name);
    await load.acknowledges(200);
    const before = run.log(name).length;
    await run.do('heal', '--all');
    await run.until(`it says: ${step}`, async () => run.log(name).slice(before).includes(step));
    await run.do('kill', name);
    await run.do('heal', '--all');
    await run.until('it has started again', async () => (await run.member(name)) !== null);
    await expectNothingLost(run, load);
  },
);
