/**
 * Bundled members and real etcd 3.4.23, 3.5.23 and 3.6.5 in one cluster. Both kinds lead, both kinds are killed, and all end with the same
 * content.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { hashesOf, WriteLoad } from '../support/clients/write-load.ts';
import { clientOf, memberOf } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { debianEtcd, realProgram } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';

const realEtcd = realProgram('etcd');
const lastRelease = realProgram('etcd-last-release');
const debian = debianEtcd();
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

describe.skipIf(realEtcd === null)(`a cluster of bundled and real members${skipped}`, () => {
  it.for([
    ['one bundled among real 3.6.5', [realEtcd, realEtcd, 'bundled'], 10_000],
    ['one real 3.6.5 among bundled', ['bundled', realEtcd, 'bundled'], 500],
    ['one bundled among real 3.5.23', [lastRelease, lastRelease, 'bundled'], 500],
    ['one real 3.5.23 among bundled', ['bundled', lastRelease, 'bundled'], 500],
    ['one bundled among real 3.4.23', [debian, debian, 'bundled'], 500],
    ['one real 3.4.23 among bundled', ['bundled', debian, 'bundled'], 500],
  ] as const)('%s: all writes survive leaders of either kind', async ([, programs, writes], { skip }) => {
    const etcd = programs.flatMap((program) => program ?? []);
    if (etcd.length < programs.length) return skip('one of its etcds is not here');
    await using cluster = await startCluster({ etcd });
    const { endpoints, members } = cluster;
    const load = new WriteLoad(endpoints, 8);
    onTestFinished(() => load.close());
    const kindsThatLed = new Set<string | undefined>();
    // Which survivor wins an election is chance. The odds that one kind never wins in twelve rounds are one in thousands.
    for (let round = 0; round < 12 && (round < 4 || kindsThatLed.size < 2); round++) {
      await load.acknowledges(60);
      const leader = await cluster.leader({ within: '15s' });
      kindsThatLed.add(etcd[members.findIndex(({ name }) => name === leader.name)]);
      const killed = await cluster.kill(leader.name);
      await load.acknowledges(40);
      await killed.heal();
      await cluster.caughtUp();
    }
    // A lease granted and revoked through a real member deletes its keys on the bundled ones too.
    const real = clientOf(
      memberOf(
        cluster,
        etcd.findIndex((program) => program !== 'bundled'),
      ),
    );
    const lease = { TTL: 600, ID: 77 };
    expect((await real.call('etcdserverpb.Lease/LeaseGrant', lease)).ok).toBe(true);
    const leased = { key: Buffer.from('leased'), value: Buffer.from('v'), lease: 77 };
    expect((await real.call('etcdserverpb.KV/Put', leased)).ok).toBe(true);
    expect((await real.call('etcdserverpb.Lease/LeaseRevoke', { ID: 77 })).ok).toBe(true);
    await load.acknowledges(writes, 100_000);
    await load.stop();
    for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
    expect(kindsThatLed.size).toBe(2);
  });

  // The leader sends MsgForgetLeader, which only 3.6 knows.
  it.for([
    ['3.6.5', realEtcd],
    ['3.5.23', lastRelease],
    ['3.4.23', debian],
  ] as const)('followers of %s replace a bundled leader whose disk stalls', async ([, real], { skip }) => {
    if (real === null) return skip('this etcd is not installed');
    await using cluster = await startCluster({ etcd: ['bundled', real, real] });
    if ((await cluster.leader()).name !== 'etcd1') await cluster.moveLeader('etcd1');
    const load = new WriteLoad(cluster.endpoints.slice(1), 2);
    onTestFinished(() => load.close());
    await load.acknowledges(20);
    await cluster.fault('disk etcd1 --slow 8s');
    await until(async () => (await cluster.leader()).name !== 'etcd1', { what: 'another leader', withinMs: 30_000 });
    await load.acknowledges(20);
    await cluster.heal();
    await load.stop();
    await cluster.caughtUp();
    for (const endpoint of cluster.endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(cluster.endpoints)).size).toBe(1);
  });
});
