/** Link faults between a real and a bundled member, whose traffic is divided between two carriers. */

import { describe, expect, it } from 'vitest';
import { grant, renew } from '../support/clients/leases.ts';
import { clientOf, memberOf } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd') ?? '';

describe.skipIf(etcd === '')(
  'a renewal that a real follower forwards to a bundled leader (needs REAL_ETCD_DIR)',
  () => {
    it('is stopped by a partition in every mode, and delayed by a delay', async () => {
      // The follower must keep its leader during the cut.
      await using cluster = await startCluster({
        etcd: ['bundled', etcd, 'bundled'],
        flags: { 'election-timeout': 10_000 },
      });
      await cluster.moveLeader('etcd1');
      const follower = memberOf(cluster, 1);
      const ID = await grant(follower, 600);
      for (const mode of ['hold', 'drop', 'reset'] as const) {
        await cluster.during(cluster.partition({ isolate: follower.name }, { mode }), async () => {
          const renewal = clientOf(follower).exchange(
            'etcdserverpb.Lease/LeaseKeepAlive',
            { ID },
            { deadlineMs: 1_000 },
          );
          expect(await renewal, mode).toMatchObject({ ok: false });
        });
        expect(await renew(follower, ID)).toBe(600);
      }
      await cluster.fault('delay 300ms --link etcd1=etcd2');
      const startMs = performance.now();
      await renew(follower, ID);
      expect(performance.now() - startMs).toBeGreaterThan(590);
    });
  },
);
