import type { Random } from '../../../src/base/ports.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';

/** Returns the machine of any member of a healthy cluster. Between two leaders, that is one of the voters that have been agreed on. */
export function anyMember(cluster: Cluster, random: Random): Machine {
  const { appliedIndex, members } = cluster.checks.raft;
  const voters = members.votersAfter(appliedIndex);
  const isVoter = ({ memberId }: Machine): boolean => voters.includes(memberId);
  const machines = cluster.leader() === null ? cluster.machines.filter(isVoter) : cluster.memberMachines();
  const machine = machines[random.below(machines.length)];
  if (machine === undefined) throw new Error('a healthy cluster has members');
  return machine;
}
