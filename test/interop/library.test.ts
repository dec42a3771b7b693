/** Clusters of real etcd in the tests of a project. */
import { startCluster } from 'clusterctl';
import { describe, expect, it } from 'vitest';
import { realProgram } from '../support/real-etcd.ts';
import { resetCases } from '../support/reset-cases.ts';

const etcd = realProgram('etcd');
/** How long vitest and Jest let a test or a hook take. */
const usualLimitMs = 5_000;

it.skipIf(etcd === null)(
  'a cluster of real etcd closes within the time that test runners give (needs REAL_ETCD_DIR)',
  async () => {
    const cluster = await startCluster({ etcd: etcd ?? '' });
    await cluster.leader();
    const startMs = performance.now();
    await cluster.close();
    expect(performance.now() - startMs).toBeLessThan(usualLimitMs);
  },
);

describe.skipIf(etcd === null)('a reset of real etcd (needs REAL_ETCD_DIR)', () =>
  resetCases({ etcd: etcd ?? '', fsync: false }),
);
