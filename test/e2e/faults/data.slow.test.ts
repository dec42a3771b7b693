/** Faults on the data, the disks, the clocks and the membership of a generated cluster of bundled members. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { isLinux, stateOf } from '../../support/machine/processes.ts';

let run: FaultRun;
beforeAll(async () => {
  run = await FaultRun.start({ members: 3 });
});
afterAll(() => run.close());
afterEach(async () => {
  await run.do('heal', '--all');
  await run.until('all agree', () => run.agrees());
});

async function put(name: string, key: string): Promise<boolean> {
  const client = new TestClient(run.clientUrl(name));
  const outcome = await client.put(key, 'x', 10_000);
  client.close();
  return outcome.ok;
}

async function aFollower(): Promise<{ readonly name: string; readonly leader: string }> {
  const leader = (await run.leader()) ?? '';
  return { name: run.names.find((one) => one !== leader) ?? '', leader };
}

async function processState(name: string): Promise<string | undefined> {
  return (await run.status()).processes.find((process) => process.name === name)?.state;
}

describe('a full disk', () => {
  it('ends the member, again after a start, until there is space', async () => {
    const { name, leader } = await aFollower();
    await run.do('disk', '--full', name);
    expect(await put(leader, 'full')).toBe(true);
    await run.until(`${name} has ended`, async () => (await processState(name)) === 'stopped');
    // The history is written a moment after the output has been read.
    await run.until('the log says why', async () => run.log(name).includes('ENOSPC: no space left on device, write'));
  });

  it('does not start a member at its healing that was stopped meanwhile', async () => {
    const { name } = await aFollower();
    await run.do('disk', '--full', name);
    await run.control('stop', name);
    await run.do('heal', '--all');
    const state = await processState(name);
    await run.control('start', name);
    expect(state).toBe('stopped');
  });

  it.each(['kill', 'stop'])('starts a member at its healing that a healed %s has left down', async (fault) => {
    const { name } = await aFollower();
    const { id } = await run.inject(fault, name);
    await run.do('disk', '--full', name);
    await run.do('heal', id);
    expect(await processState(name)).toBe('stopped');
    await run.do('heal', '--all');
    expect(await processState(name)).toBe('running');
  });
});

describe('after a logout has removed all sockets', () => {
  it('a member that restarts keeps its faults, and one that runs on takes new ones', async () => {
    const { name, leader } = await aFollower();
    const isAhead = async (one: string) => {
      const status = await run.member(one);
      return status !== null && status.clockMs - status.atMs > 3_000_000;
    };
    await run.inject('clock', '--jump', '1h', name);
    for (const path of [run.adminFolder, run.socket]) rmSync(path, { recursive: true });
    await run.until('all can be reached', async () => existsSync(run.socket) && (await run.members()).size === 3);
    await run.control('restart', name);
    await run.until('the restarted member is ahead', () => isAhead(name));
    await run.inject('clock', '--jump', '1h', leader);
    expect(await isAhead(leader)).toBe(true);
  });
});

describe('a clock', () => {
  it.each([
    ['--jump', '-1h', -3_600_000],
    ['--strobe', '1m', 60_000],
  ])('%s shows another time of day, and nothing else changes', async (flag, by, ms) => {
    const leader = (await run.leader()) ?? '';
    const { id } = await run.inject('clock', flag, by, leader);
    await run.until('it is seen', async () => {
      const status = await run.member(leader);
      return status !== null && Math.abs(status.clockMs - status.atMs - ms) < 100;
    });
    expect(await put(leader, 'clock')).toBe(true);
    expect(await run.leader()).toBe(leader);
    await run.do('heal', id);
    const healed = await run.member(leader);
    // The two clocks are read one after the other.
    expect(Math.abs((healed?.clockMs ?? 0) - (healed?.atMs ?? 0))).toBeLessThan(Math.abs(ms) / 2);
  });

  it('that is too slow falls behind', async () => {
    const { name } = await aFollower();
    await run.inject('clock', '--drift', '-50%', name);
    await run.until('it is behind', async () => {
      const status = await run.member(name);
      return status !== null && status.clockMs - status.atMs < -10;
    });
  });
});

describe('damaged data', () => {
  it.each(['--wal', '--database', '--wipe'])(
    '%s keep the member from running, until they are put back',
    async (what) => {
      const { name, leader } = await aFollower();
      const id = (await run.member(name))?.memberId;
      await run.inject('damage', name, what);
      expect(await processState(name)).toBe('stopped');
      expect(await put(leader, 'damaged')).toBe(true);
      expect(await run.refusal('damage', leader, what)).toMatch(
        /^without etcd\d, 1 of 3 members run, but a quorum is 2: /,
      );
      await run.do('heal', '--all');
      await run.until('all agree', () => run.agrees());
      expect((await run.member(name))?.memberId).toBe(id);
    },
  );
});

describe('a member', () => {
  it.each([[], ['--learner']])('is replaced by a new one %s', async (...flags) => {
    const leader = (await run.leader()) ?? '';
    const id = (await run.member(leader))?.memberId;
    await run.inject('replace', leader, ...flags);
    await run.until('all agree', () => run.agrees());
    const now = await run.member(leader);
    expect(now?.memberId).not.toBe(id);
    expect(now?.isLearner).toBe(false);
  });

  it('that is new has the faults on the links of the old one', async () => {
    const { name, leader } = await aFollower();
    await run.inject('delay', '20ms', '--link', `${leader}>${name}`);
    await run.inject('replace', name);
    const id = (await run.member(name))?.memberId;
    await run.until('a message to it is late', async () => {
      await run.probeAll();
      return ((await run.member(leader))?.links.find(({ peer }) => peer === id)?.outHit ?? 0) > 0;
    });
  });

  it('that has been replaced after its removal is left alone when that is healed', async () => {
    const { name } = await aFollower();
    await run.inject('remove', name);
    await run.inject('replace', name);
    const id = (await run.member(name))?.memberId;
    expect(await run.do('heal', '--all')).toMatchObject({ faults: [] });
    expect((await run.member(name))?.memberId).toBe(id);
  });

  it('that was down for long catches up by a snapshot, and no lease ends for that', async () => {
    const { name, leader } = await aFollower();
    const client = new TestClient(run.clientUrl(leader));
    // Clients may choose ids, and take the lowest one.
    expect(await client.call('etcdserverpb.Lease/LeaseGrant', { ID: 1, TTL: 600 })).toMatchObject({ ok: true });
    const { id } = await run.inject('outdate', name);
    const left = await client.call('etcdserverpb.Lease/LeaseTimeToLive', { ID: 1 });
    expect(left).toMatchObject({ ok: true, answer: { grantedTTL: '600' } });
    client.close();
    await run.do('heal', id);
    await run.until('all agree', () => run.agrees());
    expect(run.log(name)).toMatch(/received and saved database snapshot|applied snapshot/);
  });
});

describe('a cluster', () => {
  it('refuses writes while there is an alarm', async () => {
    const { name, leader } = await aFollower();
    for (const alarm of ['--nospace', '--corrupt']) {
      const { id } = await run.inject('alarm', alarm, name);
      expect(await put(leader, 'alarm')).toBe(false);
      await run.do('heal', id);
      expect(await put(leader, 'alarm')).toBe(true);
    }
  });

  it('refuses writes until the last fault with the same alarm is healed', async () => {
    const { name, leader } = await aFollower();
    const first = await run.inject('alarm', '--nospace', name);
    await run.inject('alarm', '--nospace', name);
    await run.do('heal', first.id);
    expect(await put(leader, 'alarm')).toBe(false);
    await run.do('heal', '--all');
    expect(await put(leader, 'alarm')).toBe(true);
  });

  it('forgets earlier revisions, and defragments', async () => {
    const { leader } = await aFollower();
    const client = new TestClient(run.clientUrl(leader));
    await client.put('compacted', 'x');
    await run.inject('compact');
    await run.inject('compact');
    const read = await client.call('etcdserverpb.KV/Range', { key: Buffer.from('compacted'), revision: '1' });
    expect(read).toMatchObject({ ok: false });
    client.close();
    await run.inject('defrag', leader);
  });

  it('goes on with fewer members, until a new one joins', async () => {
    const { name, leader } = await aFollower();
    const id = (await run.member(name))?.memberId;
    const fault = await run.inject('remove', name);
    expect((await run.member(leader))?.links).toHaveLength(1);
    await run.do('heal', fault.id);
    await run.until('all agree', () => run.agrees());
    expect((await run.member(name))?.memberId).not.toBe(id);
  });

  it('gets one leader after the other', async () => {
    const term = async () => (await run.member((await run.leader()) ?? ''))?.term ?? 0;
    const before = await term();
    await run.inject('elections', '--every', '100ms');
    await run.until('there were three', async () => (await term()) >= before + 3);
  });

  it('is restarted one member after the other', async () => {
    const starts = async () => (await run.status()).processes.map(({ restarts }) => restarts);
    const before = await starts();
    await run.inject('rolling-restart');
    expect(await starts()).toEqual(before.map((count) => count + 1));
  });
});

describe('a cluster without a quorum', () => {
  it.each([['remove'], ['alarm', '--nospace']])('undoes %s when the other faults are healed too', async (...words) => {
    const { name, leader } = await aFollower();
    const other = run.names.find((one) => one !== name && one !== leader) ?? '';
    await run.inject(...words, name);
    await run.inject('kill', other);
    if ((await processState(name)) === 'running') await run.inject('kill', name);
    await run.do('heal', '--all');
    await run.until('all agree', () => run.agrees());
    expect(await put(leader, 'healed')).toBe(true);
  });
});

describe('a process', () => {
  it('gets only a share of the time', async () => {
    const { name } = await aFollower();
    await run.inject('throttle', name, '10%');
    const pid = (await run.status()).processes.find((process) => process.name === name)?.pid;
    const states = new Set<string>();
    await run.until('it runs and stands still', async () => {
      states.add(stateOf(pid) === 'T' ? 'still' : 'runs');
      return states.size === 2;
    });
  });

  it.runIf(isLinux)('cannot open connections without file descriptors (needs Linux)', async () => {
    const { name } = await aFollower();
    await run.inject('limit', name, '--files');
    const clients = Array.from({ length: 8 }, () => new TestClient(run.clientUrl(name)));
    const outcomes = await Promise.all(clients.map((client) => client.put('files', 'x', 500)));
    expect(outcomes.filter(({ ok }) => !ok).length).toBeGreaterThan(0);
    for (const client of clients) client.close();
    await run.do('heal', '--all');
    expect(await put(name, 'files')).toBe(true);
    const { id } = await run.inject('limit', name, '--memory', '500M');
    await run.do('heal', id);
  });
});

describe.runIf(isLinux)('two limits of a process (needs Linux)', () => {
  it('apply together, and leave nothing behind in whatever order they are healed', async () => {
    const { name } = await aFollower();
    const pid = (await run.status()).processes.find((process) => process.name === name)?.pid;
    const limit = () => Number(/^Max open files\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1'))?.[1]);
    const before = limit();
    const first = await run.inject('limit', name, '--files=100');
    const wide = limit();
    const second = await run.inject('limit', name, '--files=10');
    const narrow = limit();
    expect(narrow).toBeLessThan(wide);
    await run.do('heal', first.id);
    expect(limit()).toBe(narrow);
    await run.do('heal', second.id);
    expect(limit()).toBe(before);
  });
});

describe('a flapping partition', () => {
  it('comes and goes', async () => {
    const { name } = await aFollower();
    await run.inject('partition', '--isolate', name, '--flap', '300ms');
    const probes = async () => (await run.probes()).get(`${await run.leader()}>${name}`) ?? 0;
    for (let round = 0; round < 2; round++) {
      const before = await probes();
      await run.until('something passes', async () => {
        await run.probeAll();
        return (await probes()) > before;
      });
    }
  });
});
