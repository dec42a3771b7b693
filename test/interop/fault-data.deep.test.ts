/** Faults on the data, the resources and the membership of generated clusters of real etcd. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { askSupervisor } from '../../src/supervisor/control/client.ts';
import type { ProcessFacts } from '../../src/supervisor/observe/model.ts';
import { TestClient } from '../support/clients/client.ts';
import { FaultRun } from '../support/faults/fault-run.ts';

const folder = process.env['REAL_ETCD_DIR'];
const debian = '/usr/bin/etcd';
const programs = [
  ['3.6', folder === undefined ? '' : join(folder, 'etcd')],
  ["Debian's 3.4", debian],
] as const;

describe.each(programs)('faults on etcd %s', (_version, etcd) => {
  const isThere = existsSync(etcd);
  let run: FaultRun;
  beforeAll(async () => {
    if (isThere) run = await FaultRun.start({ etcd, flags: { 'snapshot-count': 2_000 } });
  });
  afterAll(() => run?.close());
  afterEach(async () => {
    if (!isThere) return;
    await run.do('heal', '--all');
    await run.until('all follow one leader', agree);
  });

  async function members(): Promise<readonly ProcessFacts[]> {
    const reply = await askSupervisor(run.socket, { command: 'observation' });
    return reply?.ok === true ? (reply.observation?.processes ?? []) : [];
  }

  async function agree(): Promise<boolean> {
    const all = (await members()).map(({ member, ready }) => (ready ? member?.leader : null));
    return new Set(all).size === 1 && all[0] != null && all[0] !== '0';
  }

  async function idOf(name: string): Promise<string | null | undefined> {
    return (await members()).find((one) => one.name === name)?.member?.memberId;
  }

  async function put(key: string): Promise<boolean> {
    const client = new TestClient(run.clientUrls[0] ?? '');
    const outcome = await client.put(key, 'x', 5_000);
    client.close();
    return outcome.ok;
  }

  it.skipIf(!isThere).each(['--wal', '--database', '--wipe'])(
    'damage %s keeps the member from running',
    async (what) => {
      const id = await idOf('etcd3');
      await run.inject('damage', 'etcd3', what);
      expect((await members()).find(({ name }) => name === 'etcd3')?.state).toBe('stopped');
      await run.do('heal', '--all');
      await run.until('all follow one leader', agree);
      expect(await idOf('etcd3')).toBe(id);
    },
  );

  it.skipIf(!isThere)('a torn log is repaired', async () => {
    const { id } = await run.inject('kill', 'leader', '--tear-wal');
    await run.do('heal', id);
    await run.until('all follow one leader', agree);
    expect(await put('torn')).toBe(true);
    expect(await run.refusal('kill', 'leader', '--lose-unsynced')).toMatch(/is not traced/);
  });

  it.skipIf(!isThere).each([[], ['--learner']])('a member is replaced %s', async (...flags) => {
    const id = await idOf('etcd2');
    await run.inject('replace', 'etcd2', ...flags);
    await run.until('all follow one leader', agree);
    await run.until('it has another id', async () => (await idOf('etcd2')) !== id);
  });

  it.skipIf(!isThere)('a member is removed, and comes back as a new one', async () => {
    const { id } = await run.inject('remove', 'etcd1');
    await run.do('heal', id);
    await run.until('all follow one leader', agree);
  });

  it.skipIf(!isThere)('a member catches up by a snapshot, and then lacks its snapshot file', async () => {
    const { id, targets } = await run.inject('outdate', 'follower');
    const [name = ''] = targets;
    await run.do('heal', id);
    await run.until('all follow one leader', agree);
    const received = /received and saved database snapshot|saved database snapshot/;
    await run.until('it has received a snapshot', async () => received.test(run.log(name)));
    await run.inject('damage', name, '--snapshot');
  });

  it.skipIf(!isThere)('an alarm stops writes, and maintenance works', async () => {
    const { id } = await run.inject('alarm', '--nospace', 'leader');
    expect(await put('alarm')).toBe(false);
    await run.do('heal', id);
    expect(await put('alarm')).toBe(true);
    await run.inject('compact');
    await run.inject('defrag', 'follower');
    await run.inject('rolling-restart');
  });

  it.skipIf(!isThere)('elections, a share of the time, and limits', async () => {
    await run.inject('elections', '--every', '500ms');
    await run.do('heal', '--all');
    await run.inject('throttle', 'follower', '20%');
    await run.inject('limit', 'follower', '--files');
    await run.inject('limit', 'follower', '--memory', '1G');
    await run.inject('partition', '--isolate', 'follower', '--flap', '300ms');
  });
});
