/** What operators do to a whole cluster, and what clients and checks make of it. */
import { describe, expect, it } from 'vitest';
import { TestClient } from '../support/client.ts';
import { FaultRun } from '../support/fault-run.ts';

/** Resolves to the revision of a write. */
async function put(run: FaultRun, name: string): Promise<number> {
  await run.until('all agree', () => run.agrees());
  const client = new TestClient(run.clientUrl(name));
  const outcome = await client.put('key', 'value', 10_000);
  client.close();
  if (!outcome.ok) throw new Error(JSON.stringify(outcome));
  return Number((outcome.answer['header'] as { revision: string }).revision);
}

describe('a restore', () => {
  it('hands out the same revisions again, also on a member that was down, unless it raises them', async () => {
    await using run = await FaultRun.start({ members: 3 });
    expect(await run.refusal('restore')).toContain('there is no snapshot yet');
    await put(run, 'etcd1');
    await run.do('snapshot');
    await run.until('all agree', () => run.agrees());
    expect(await run.refusal('restore')).toContain('nothing was written since the snapshot (revision 2)');
    expect([await put(run, 'etcd1'), await put(run, 'etcd2')]).toEqual([3, 4]);

    await run.do('kill', 'etcd3');
    await run.do('restore');
    expect(await run.member('etcd3')).toBeNull();
    await run.do('heal', '--all');
    expect(await put(run, 'etcd3')).toBe(3);

    await run.do('restore', '--bump-revision', '1000');
    expect(await put(run, 'etcd1')).toBe(1003);
    await run.do('alarm', 'etcd1', '--nospace');
    expect(await run.refusal('restore')).toContain('heal that fault first');
  });
});
