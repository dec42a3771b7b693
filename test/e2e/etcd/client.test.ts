import { it } from 'vitest';
import { surviveLeaderLoss } from '../../support/clients/client-under-loss.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';

it('the v3 client writes, watches and keeps its leases while the leader is killed', async () => {
  await using cluster = await startCluster({ recovery: 'fast' });
  await surviveLeaderLoss(cluster);
});
