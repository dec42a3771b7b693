/** A cluster's way from 3.6 down to 3.5 and up again, with bundled members and with real 3.5 members that take over their directories. */
import type { Member } from 'clusterctl';
import { describe, expect, it, onTestFinished } from 'vitest';
import { call, untilStorageVersion } from '../support/clients/calls.ts';
import { hashesOf, WriteLoad } from '../support/clients/write-load.ts';
import { memberOf, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { databasePath } from '../support/member/database.ts';
import { TestMember } from '../support/member/member.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const oldEtcd = realProgram('etcd-last-release');
const etcdctl = realProgram('etcdctl');
const etcdutl = realProgram('etcdutl');
const skipped = oldEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd-last-release)' : '';

async function clusterVersion(member: Pick<Member, 'endpoint'>): Promise<string> {
  const answer = await fetch(`${member.endpoint}/version`);
  return ((await answer.json()) as { etcdcluster: string }).etcdcluster;
}

describe.skipIf(oldEtcd === null || etcdctl === null || etcdutl === null)(`a downgrade${skipped}`, () => {
  it('leads bundled members to real ones of 3.5 and back, while a client writes', async () => {
    await using cluster = await startCluster();
    const { endpoints, members } = cluster;
    const ctl = (...args: string[]) => run(etcdctl ?? '', [`--endpoints=${endpoints}`, ...args]);
    const first = memberOf(cluster, 0);
    await until(async () => (await clusterVersion(first)) === '3.6.0');
    const load = new WriteLoad(endpoints, 4);
    onTestFinished(() => load.close());
    await load.acknowledges(50);

    expect((await ctl('downgrade', 'validate', '3.5')).stdout).toContain(
      'Downgrade validate success, cluster version 3.6',
    );
    expect((await ctl('downgrade', 'enable', '3.5')).stdout).toContain('Downgrade enable success, cluster version 3.6');
    for (const member of members) {
      await untilLogged(cluster, member.name, 'The server is ready to downgrade');
      expect(await clusterVersion(member)).toBe('3.5.0');
      expect(await call(member, 'Maintenance/Status', {})).toMatchObject({
        storageVersion: '3.5.0',
        downgradeInfo: { enabled: true, targetVersion: '3.5.0' },
      });
    }
    const swapAll = async (etcd: string) => {
      for (const { name } of members) {
        await load.acknowledges(30);
        await cluster.restart(name, { etcd });
        await cluster.caughtUp();
      }
    };
    await swapAll(oldEtcd ?? '');
    const logs = () => Promise.all(members.map(({ name }) => cluster.log(name)));
    await until(async () => `${await logs()}`.includes('the cluster has been downgraded'), { everyMs: 50 });
    await swapAll('bundled');
    await until(async () => (await clusterVersion(first)) === '3.6.0');
    await untilStorageVersion(members, '3.6.0');
    await load.stop();
    for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
    await cluster.stop(first.name);
    expect(await run(etcdutl ?? '', ['snapshot', 'status', databasePath(first)])).toMatchObject({ code: 0 });
  });

  it('is cancelled as with real members', async () => {
    await using member = await TestMember.create();
    await member.start().ready;
    const ctl = (...args: string[]) => run(etcdctl ?? '', [`--endpoints=${member.endpoint}`, ...args]);
    await until(async () => (await clusterVersion(member)) === '3.6.0');
    expect((await ctl('downgrade', 'cancel')).stdout).toBe('Downgrade cancel success, cluster version 3.6\n');
    expect((await ctl('downgrade', 'enable', '3.4')).stderr).toContain('invalid downgrade target version');
    await ctl('downgrade', 'enable', '3.5');
    await member.waitForLog('The server is ready to downgrade');
    expect((await ctl('downgrade', 'enable', '3.4')).stderr).toContain('cluster has a downgrade job in progress');
    expect((await ctl('downgrade', 'cancel')).stdout).toBe('Downgrade cancel success, cluster version 3.5\n');
    await untilStorageVersion([member], '3.6.0');
  });
});
