/**
 * Makes logs diverge: leaders change quickly and leave uncommitted tails, appends are small, messages are lost or
 * repeated late, and logs are compacted early. The ordinary checks of Raft judge the result.
 */
import type { Random } from '../../../src/base/ports.ts';
import type { Cluster } from '../cluster.ts';
import { link } from '../trials/links.ts';
import type { Machine } from '../world/machine.ts';
import { calmLinks } from '../world/network.ts';
import { type Episode, electionTimeoutMs, pick } from './episode.ts';

const leaderChanges = 8;

export const divergentLogs: Episode = {
  settings: (random) => ({
    flags: [
      '--backend-batch-interval=10s',
      ...pick([[], ['--snapshot-count=4', `--snapshot-catchup-entries=${1 + random.below(3)}`]], random),
    ],
    raftLimits: {
      maxSizePerMsg: pick([0, 100], random),
      maxInflightMsgs: pick([2, 64, 64], random),
      maxInflightBytes: 4_000,
    },
    links: {
      ...calmLinks,
      latencyMaxMs: pick([2, 20], random),
      lossPerMille: pick([10, 50], random),
      repeatPerMille: 200,
      lateMaxMs: pick([50, 500], random),
      reorders: random.below(2) === 0,
    },
    unplannedDelayMs: 1_000,
  }),

  async play(cluster, machines, random) {
    const { network, world } = cluster;
    for (let left = leaderChanges; left > 0 && cluster.checks.violation === null; left--) {
      const leader = cluster.leader() ?? pick(machines, random);
      for (const machine of machines) link(cluster, machine, machines, true);
      await cluster.pass(random.below(600));
      // The leader does not learn what this member has stored, and later sends it again, or sends a snapshot.
      const unheard = pick(machines, random);
      network.cut(unheard.number, leader.number);
      for (let bursts = random.below(4); bursts > 0; bursts--) await write(cluster, leader, random);
      // Its links fail in the middle of a burst, so each follower gets another part. Acknowledgements still arrive.
      leader.after(random.below(16), () => {
        for (const { number } of machines) network.cut(leader.number, number);
      });
      await write(cluster, leader, random);
      leader.calmDown();
      if (random.below(2) === 0) {
        network.restore(leader.number, unheard.number);
        leader.runMember((member) => member.reportUnreachable(unheard.memberId));
        await cluster.pass(random.below(400));
      }
      cluster.tell(leader, () => 'is cut off');
      link(cluster, leader, machines, false);
      await write(cluster, leader, random);
      await cluster.run(world.nowMs + 5 * electionTimeoutMs, () => (cluster.leader() ?? leader) !== leader);
      await write(cluster, cluster.leader() ?? leader, random);
    }
  },
};

/** Proposes a few entries, and often returns before they are committed. */
async function write(cluster: Cluster, machine: Machine, random: Random): Promise<void> {
  for (let left = random.below(8); left > 0; left--) cluster.put(machine, 'key', machine.name);
  await cluster.pass(random.below(pick([10, 100], random)));
}
