/** Replays the recorded gRPC calls against etcd itself. This proves that the replay is right, and shows where its checksum comes from. */
import { describe, expect, it } from 'vitest';
import { startWritten } from '../support/clusters/procfile.ts';
import { replayGoldens } from '../support/real-etcd/golden-replay.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';

describe.skipIf(realEtcd === null)(`the recorded gRPC calls${skipped}`, () => {
  it('are answered by real etcd as they were recorded', async () => {
    await using cluster = await startWritten(Array(3).fill(realEtcd));
    const addresses = cluster.endpoints.map((url) => new URL(url).host);
    expect(await replayGoldens({ addresses, asRecorded: true })).toEqual([]);
  });
});
