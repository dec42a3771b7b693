/** What bundled members acknowledge under a partition and before a power failure. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';

let run: FaultRun;
beforeAll(async () => {
  run = await FaultRun.start({ members: 3 });
});
afterAll(() => run.close());
afterEach(async () => {
  await run.do('heal', '--all');
  await run.until('all agree', () => run.agrees());
});

async function put(name: string, key: string, deadlineMs: number): Promise<boolean> {
  const client = new TestClient(run.clientUrl(name));
  const outcome = await client.put(key, 'x', deadlineMs);
  client.close();
  return outcome.ok;
}

describe('a leader that is cut off', () => {
  it('steps down, a majority elects another, its writes are not acknowledged, and all agree after the heal', async () => {
    const leader = (await run.leader()) ?? '';
    const others = run.names.filter((name) => name !== leader);
    const before = await run.member(leader);
    const fault = await run.inject('partition', '--isolate', 'leader');
    expect(fault.targets).toEqual([leader]);
    expect(fault.links).toHaveLength(4);
    const refused = [1, 2, 3].map((at) => put(leader, `minority${at}`, 3_000));

    await run.until('the majority has a leader', async () => {
      const next = await run.leader();
      return next !== null && others.includes(next);
    });
    expect((await run.member((await run.leader()) ?? ''))?.term).toBeGreaterThan(before?.term ?? 0);
    await run.until('the old leader steps down', async () => (await run.member(leader))?.role !== 'leader');
    for (const name of others) expect(await put(name, `majority ${name}`, 10_000)).toBe(true);
    expect(await Promise.all(refused)).toEqual([false, false, false]);
    expect(await put(leader, 'minority4', 500)).toBe(false);

    await run.do('heal', fault.id);
    await run.until('all agree', () => run.agrees());
    expect(await put(leader, 'after', 10_000)).toBe(true);
  });
});

describe('a power failure', () => {
  it('loses what was not synced, and tears the log, but nothing that was acknowledged', async () => {
    const leader = (await run.leader()) ?? '';
    const client = new TestClient(run.clientUrl(leader));
    const acknowledged: string[] = [];
    let isOver = false;
    const writing = Promise.all(
      Array.from({ length: 4 }, async (_, writer) => {
        for (let count = 0; !isOver; count++) {
          const key = `power-${writer}-${count}`;
          if ((await client.put(key, 'x', 5_000)).ok) acknowledged.push(key);
          else isOver = true;
        }
      }),
    );
    await run.until('a put is acknowledged', async () => acknowledged.length > 0);
    const { id } = await run.inject('kill', leader, '--lose-unsynced', '--tear-wal');
    isOver = true;
    await writing;
    client.close();
    const lost = /\d+ bytes were not synced, and are lost/;
    await run.until('the log says what was lost', async () => lost.test(run.log(leader)));
    await run.do('heal', id);
    await run.until('all agree', () => run.agrees());
    await run.until('the log tells of the tail', async () => run.log(leader).includes('cut off a torn tail of'));
    expect(acknowledged.length).toBeGreaterThan(0);
    const reader = new TestClient(run.clientUrl(leader));
    for (const key of acknowledged)
      expect(await reader.get(key), key).toMatchObject({ ok: true, answer: { count: '1' } });
    reader.close();
  });
});
