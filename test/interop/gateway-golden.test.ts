/** Replays the recorded requests to the JSON gateway against etcd itself, which proves that the replay is right. */

import { describe, expect, it } from 'vitest';
import { untilStorageVersion } from '../support/clients/calls.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { replayGateway } from '../support/real-etcd/gateway-replay.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

describe.skipIf(realEtcd === null)(`the recorded requests to the JSON gateway${skipped}`, () => {
  it('are answered by real etcd as they were recorded', async () => {
    await using cluster = await startCluster({ members: 1, etcd: realEtcd ?? '' });
    await untilStorageVersion(cluster.members, '3.6.0');
    expect(await replayGateway(cluster.endpoints[0] ?? '')).toEqual([]);
  });
});
