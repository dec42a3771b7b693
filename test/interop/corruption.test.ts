/** A member whose database was altered is detected: by bundled and by real leaders, on bundled and on real members. */
import type { Cluster, Member } from 'clusterctl';
import { describe, expect, it } from 'vitest';
import { formatId } from '../../src/server/cluster/ids.ts';
import { call } from '../support/clients/calls.ts';
import type { TestClient } from '../support/clients/client.ts';
import { clientOf, exitCodeOf, memberOf, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { corruptDatabase } from '../support/member/corrupt-database.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const realEtcd = realProgram('etcd');
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

async function idOf(member: Member): Promise<string> {
  const { header } = await call(member, 'Maintenance/Status', {});
  return (header as { member_id: string }).member_id;
}

/** Alters the database of a member while it is down. */
async function corrupt(cluster: Cluster, { name, dataDir }: Member): Promise<void> {
  const stopped = await cluster.stop(name);
  await corruptDatabase(dataDir ?? '');
  await stopped.heal();
}

/** Waits for a CORRUPT alarm, and returns the members for which there is one. */
async function corruptMembers(client: TestClient): Promise<readonly string[]> {
  const alarmed = async () => {
    const answer = await client.call('etcdserverpb.Maintenance/Alarm', {});
    const alarms = answer.ok ? (answer.answer['alarms'] as { memberID: string; alarm: string }[]) : [];
    return alarms.length > 0 && alarms.map(({ memberID, alarm }) => `${alarm} ${memberID}`);
  };
  return until(alarmed, { what: 'an alarm', everyMs: 50 });
}

describe.skipIf(realEtcd === null)(`a corrupt member${skipped}`, () => {
  const real = realEtcd ?? '';

  it.each([
    ['a bundled leader finds a real member', ['bundled', real, 'bundled']],
    ['a real leader finds a bundled member', [real, 'bundled', real]],
  ])('is found periodically: %s', async (_name, etcd) => {
    await using cluster = await startCluster({ etcd, flags: { 'corrupt-check-time': '1s' } });
    const [first, second] = [memberOf(cluster, 0), memberOf(cluster, 1)];
    const leader = clientOf(first);
    for (let i = 0; i < 5; i++) expect(await leader.put(`key-${i}`, 'value')).toMatchObject({ ok: true });
    await cluster.moveLeader(first.name);
    const suspect = await idOf(second);
    await corrupt(cluster, second);
    expect(await corruptMembers(leader)).toEqual([`CORRUPT ${suspect}`]);
    expect(await leader.put('more', 'value')).toEqual({ ok: false, code: 15, message: 'etcdserver: corrupt cluster' });
    const ready = await fetch(`${first.endpoint}/readyz`);
    expect(ready.status).toBe(503);
    expect(await ready.text()).toContain('[-]data_corruption failed: alarm activated: CORRUPT');
    expect((await fetch(`${first.endpoint}/livez`)).status).toBe(200);
    const health = await fetch(`${first.endpoint}/health`);
    expect(await health.json()).toEqual({ health: 'false', reason: 'ALARM CORRUPT' });
  });

  it.each([
    ['a bundled leader finds a real member', ['bundled', real, 'bundled']],
    ['a real leader finds a bundled member', [real, 'bundled', real]],
  ])('is found by what a compaction leaves: %s', async (_name, etcd) => {
    const flags = { 'feature-gates': 'CompactHashCheck=true', 'compact-hash-check-time': '1s' };
    await using cluster = await startCluster({ etcd, flags });
    const [first, second] = [memberOf(cluster, 0), memberOf(cluster, 1)];
    const leader = clientOf(first);
    for (let i = 0; i < 5; i++) expect(await leader.put(`key-${i}`, 'value')).toMatchObject({ ok: true });
    await cluster.moveLeader(first.name);
    const suspect = await idOf(second);
    await corrupt(cluster, second);
    await cluster.caughtUp();
    expect(await leader.call('etcdserverpb.KV/Compact', { revision: 5 })).toMatchObject({ ok: true });
    expect(await corruptMembers(leader)).toEqual([`CORRUPT ${suspect}`]);
  });

  it('does not start with an initial check', async () => {
    const flags = { 'feature-gates': 'InitialCorruptCheck=true' };
    await using cluster = await startCluster({ etcd: [real, 'bundled', real], flags });
    const client = clientOf(memberOf(cluster, 0));
    for (let i = 0; i < 5; i++) await client.put(`key-${i}`, 'value');
    const member = memberOf(cluster, 1);
    const id = formatId(BigInt(await idOf(member)));
    const before = (await cluster.log(member.name)).length;
    await cluster.restart(member.name);
    await untilLogged(cluster, member.name, 'initial corruption checking passed; no corruption', before);
    await cluster.caughtUp();
    await corrupt(cluster, member);
    await untilLogged(cluster, member.name, `${id} found data inconsistency with peers`);
    expect(await exitCodeOf(cluster, member.name)).toBe(1);
  });
});
