/**
 * Replaces a disk, and then the member that has lost its data with it. The member has to refuse to run until the others have removed it and
 * await a new one in its place. Then the same command line starts the new one.
 */
import type { Random } from '../../../src/base/ports.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { recover, recoveryMs } from './recovery.ts';

/** With fewer voters, the others are not a quorum. */
const votersMin = 3;
/** How long the member has to try in vain, and the interval at which the leader is asked for a change. */
const vainMs = 2_000;
const retryMs = 500;

export async function tryReplacement(cluster: Cluster, random: Random): Promise<void> {
  if (cluster.checks.violation !== null) return;
  const voters = cluster.voters();
  const machine = oneOf(
    cluster.founders().filter((founder) => voters.includes(founder)),
    random,
  );
  if (machine === undefined || voters.length < votersMin) return;
  const { memberId } = machine;
  cluster.replaceDisk(machine);
  cluster.start(machine);
  await cluster.pass(vainMs);
  cluster.checks.verify(() => {
    if (machine.member !== null)
      throw new Violation('members', `${machine.name} takes part again, although it has lost its data`);
  });
  await ask(cluster, (leader) => {
    if (!cluster.members().some(({ id }) => id === memberId)) return true;
    leader.runMember((member) => void member.removeMember(memberId));
    return false;
  });
  await ask(cluster, (leader) => {
    if (cluster.members().some(({ peerUrls }) => peerUrls.includes(machine.url))) return true;
    leader.runMember((member) => void member.addMember([machine.url], false));
    return false;
  });
  await recover(cluster);
}

/** Asks the leader again and again, until `done` returns true. */
async function ask(cluster: Cluster, done: (leader: Machine) => boolean): Promise<void> {
  const { world } = cluster;
  const endMs = world.nowMs + recoveryMs;
  for (;;) {
    const leader = cluster.leader();
    if (cluster.checks.violation !== null || (leader !== null && done(leader))) return;
    if (world.nowMs >= endMs) break;
    await cluster.pass(retryMs);
  }
  cluster.checks.verify(() => {
    throw new Violation('members', `the members have not changed after ${recoveryMs} ms`);
  });
}
