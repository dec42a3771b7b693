/** A leader whose disk hangs without an error, in a simulated cluster. The others can still commit, but only another leader serves them. */
import { expect, it } from 'vitest';
import { Cluster } from '../../../simulator/cluster.ts';
import { scenarioOf } from '../../../simulator/scenario.ts';

const hangMs = 60_000;
const writeMs = 100;

/** Makes a healthy cluster. Clients write to a follower ten times a second. */
async function busyCluster(): Promise<Cluster> {
  const cluster = await Cluster.found({
    ...scenarioOf(1),
    flags: ['--heartbeat-interval=100', '--election-timeout=1000'],
  });
  cluster.heal();
  await cluster.run(20_000, () => cluster.voters().length === 3);
  const leader = cluster.leader();
  const follower = cluster.voters().find((machine) => machine !== leader);
  if (follower === undefined) throw new Error('there is no follower');
  const write = (): void => {
    cluster.put(follower, 'key', `${cluster.world.nowMs}`);
    cluster.world.after(writeMs, write);
  };
  write();
  return cluster;
}

it('a leader whose disk hangs hands over to a member that can store the log', async () => {
  const cluster = await busyCluster();
  const stuck = cluster.leader();
  stuck?.slowDisks.add({ syncMs: hangMs, sparesLog: false });
  await cluster.run(cluster.world.nowMs + 3_000, () => cluster.leader() !== stuck);
  expect(cluster.checks.violation).toBeNull();
  expect(cluster.leader()).not.toBe(stuck);
});

it('a leader whose disk is as slow as the others stays', async () => {
  const cluster = await busyCluster();
  const { leader, elections } = { leader: cluster.leader(), elections: cluster.checks.raft.elections };
  for (const machine of cluster.voters()) machine.slowDisks.add({ syncMs: 700, sparesLog: false });
  await cluster.pass(10_000);
  expect(cluster.checks.violation).toBeNull();
  expect(cluster.leader()).toBe(leader);
  expect(cluster.checks.raft.elections).toBe(elections);
});
