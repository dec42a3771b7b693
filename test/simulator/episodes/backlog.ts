/** Checks that a follower which returns over a narrow link is sent each missing entry about once. */
import { messageType } from '../../../src/etcd/proto/raftpb.ts';
import { defaultLimits } from '../../../src/server/member/consensus/raft-config.ts';
import { streamPendingBytesMax } from '../../../src/server/peer/limits.ts';
import { recoveryMs } from '../trials/recovery.ts';
import { Violation } from '../violation.ts';
import { entryBytes } from '../world/links.ts';
import { addLatency, type Episode, pick } from './episode.ts';

/** All limits in bytes are the real ones divided by this, so each entry stands for a megabyte. */
const scale = 8_192;
const valueBytes = defaultLimits.maxSizePerMsg / scale;
const sentRatioMax = 1.2;

export const backlog: Episode = {
  settings: () => ({
    flags: ['--backend-batch-interval=10s'],
    raftLimits: {
      ...defaultLimits,
      maxSizePerMsg: valueBytes,
      maxInflightBytes: defaultLimits.maxInflightBytes / scale,
    },
    unplannedDelayMs: 1_000,
  }),

  async play(cluster, [leader, follower = leader], random) {
    const count = pick([12, 300], random);
    await cluster.pass(200);
    cluster.kill(follower, false);
    let written = 0;
    for (let left = count; left > 0; left--) cluster.put(leader, 'key', 'v'.repeat(valueBytes), () => written++);
    await cluster.run(cluster.world.nowMs + recoveryMs, () => written === count);
    const transferMs = pick([1_000, 5_000], random);
    cluster.network.bandwidth = {
      bytesPerMs: (count * valueBytes) / transferMs,
      queueBytesMax: streamPendingBytesMax / scale,
    };
    addLatency(cluster, pick([0, 50, 200], random));
    // Each append has one entry, and all have the same size.
    let sent = 0;
    cluster.sent.add((_, message) => {
      if (message.type === messageType.app && message.to === follower.memberId && entryBytes(message) >= valueBytes)
        sent++;
    });
    cluster.start(follower);
    const hasCaughtUp = (): boolean => follower.member?.appliedIndex() === leader.member?.appliedIndex();
    await cluster.run(cluster.world.nowMs + recoveryMs, () => hasCaughtUp() || sent > sentRatioMax * count);
    if (!hasCaughtUp())
      throw new Violation(
        'backlog',
        `${follower.name} is still behind after ${sent} entries were sent for a backlog of ${count}`,
      );
  },
};
