/** A database that has reached its quota: what is refused, what still works, and how to recover. On a bundled member and on real etcd. */

import { afterEach, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

const closers: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const noSpace = { ok: false, code: 8, message: 'etcdserver: mvcc: database space exceeded' };
const bytes = (text: string) => Buffer.from(text);

describe('a member at its quota', () => {
  it.for([
    ['the bundled member', 'bundled'],
    ['real etcd', realProgram('etcd')],
  ] as const)('%s', async ([, etcd], { skip }) => {
    if (etcd === null) return skip('REAL_ETCD_DIR names no folder with etcd');
    const recovery = etcd === 'bundled' ? 'fast' : 'etcd';
    const cluster = await startCluster({ members: 1, etcd, recovery, flags: { 'quota-backend-bytes': 300_000 } });
    closers.push(() => cluster.close());
    const [url = ''] = cluster.endpoints;
    let client = new TestClient(url);
    closers.push(() => client.close());
    const call = (method: string, request: object) => client.call(`etcdserverpb.${method}`, request);
    const put = (key: string, value: Buffer) => call('KV/Put', { key: bytes(key), value });
    const alarms = async () => {
      const outcome = await call('Maintenance/Alarm', { action: 'GET' });
      return outcome.ok ? (outcome.answer['alarms'] as { alarm: string }[]).map(({ alarm }) => alarm) : outcome;
    };

    // First comes one value that is too large by itself, then small ones until the database is full.
    expect(await put('huge', Buffer.alloc(300_000))).toEqual(noSpace);
    expect(await alarms()).toEqual(['NOSPACE']);
    expect(await put('small', bytes('v'))).toEqual(noSpace);
    expect((await call('KV/Range', { key: bytes('small') })).ok).toBe(true);
    expect((await call('KV/DeleteRange', { key: bytes('small') })).ok).toBe(true);
    const id = (await call('Maintenance/Status', {})) as { answer?: { header: { member_id: string } } };
    const disarm = { action: 'DEACTIVATE', memberID: id.answer?.header.member_id, alarm: 'NOSPACE' };
    expect((await call('Maintenance/Alarm', disarm)).ok).toBe(true);
    let last = await put('small', bytes('v'));
    expect(last.ok).toBe(true);
    // The member knows the size as of the last commit, so this goes on until there was one.
    for (let n = 0; n < 10_000 && last.ok; n++) last = await put('filled', Buffer.alloc(10_000, n));
    expect(last).toEqual(noSpace);
    expect(await alarms()).toEqual(['NOSPACE']);

    // The alarm is in the database, so it survives a restart.
    client.close();
    await (await cluster.kill('etcd1')).heal();
    await cluster.leader();
    client = new TestClient(url);
    expect(await alarms()).toEqual(['NOSPACE']);
    expect(await put('small', bytes('v'))).toEqual(noSpace);
    const txn = { success: [{ request_put: { key: bytes('a'), value: bytes('b') } }] };
    expect(await call('KV/Txn', txn)).toEqual(noSpace);
    expect((await call('KV/Txn', { success: [{ request_delete_range: { key: bytes('filled') } }] })).ok).toBe(true);
  });
});
