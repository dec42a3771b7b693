/** A running cluster of real etcd is changed to bundled members, one data directory at a time, and back again, while clients write. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { hashesOf, WriteLoad } from '../../support/clients/write-load.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';
const skipped = realEtcd === '' ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

async function isBundled(endpoint: string): Promise<boolean> {
  const metrics = await (await fetch(`${endpoint}/metrics`)).text();
  return metrics.includes('server_go_version="nodejs ');
}

describe.skipIf(realEtcd === '')(`a rolling swap of binaries${skipped}`, () => {
  it('to bundled members and back loses no acknowledged write', async () => {
    const flags = { 'snapshot-count': 100, 'snapshot-catchup-entries': 50 };
    await using cluster = await startCluster({ etcd: realEtcd, flags });
    const { endpoints, members } = cluster;
    const load = new WriteLoad(endpoints, 6);
    onTestFinished(() => load.close());
    await load.acknowledges(100);
    for (const etcd of ['bundled', realEtcd]) {
      for (const [i, { name, endpoint }] of members.entries()) {
        // Some members are stopped in order, others are killed.
        await (i === 1 ? cluster.stop(name) : cluster.kill(name));
        // The others continue. While the last member is down, they write so much that their log no longer reaches back to it.
        await load.acknowledges(i === 2 ? 400 : 50);
        await cluster.restart(name, { etcd });
        await cluster.caughtUp();
        expect(await isBundled(endpoint)).toBe(etcd === 'bundled');
        await load.acknowledges(50);
      }
    }
    await load.stop();
    for (const endpoint of endpoints) expect(await load.violations(endpoint)).toEqual([]);
    expect(new Set(await hashesOf(endpoints)).size).toBe(1);
    expect(load.acknowledgedWrites).toBeGreaterThan(1000);
  });
});
