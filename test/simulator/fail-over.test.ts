/** How soon whole members replace a leader that was killed. All times are virtual, so they do not depend on the machine. */
import { expect, it } from 'vitest';
import { messageType } from '../../src/etcd/proto/raftpb.ts';
import { Cluster } from './cluster.ts';
import { scenarioOf } from './scenario.ts';

/** Founds a cluster with etcd's default settings, on healthy disks and links. */
function healthyCluster(seed: number): Promise<Cluster> {
  return Cluster.found({
    ...scenarioOf(seed),
    flags: [],
    elections: { heartbeatMs: 100, timeoutMs: 1_000, preVote: true },
    disks: { syncMinMs: 1, syncMaxMs: 5 },
    links: {
      latencyMinMs: 0.1,
      latencyMaxMs: 2,
      lossPerMille: 0,
      repeatPerMille: 0,
      lateMaxMs: 0,
      reorders: false,
      packs: true,
    },
    hasLateOperations: false,
    hasSlowProcessors: false,
  });
}

/** Kills the first leader, and waits for the next one. */
async function failOver(seed: number): Promise<{ readonly tookMs: number; readonly hasSplit: boolean }> {
  const cluster = await healthyCluster(seed);
  await cluster.pass(3_000);
  const leader = cluster.leader();
  if (leader === null) throw new Error(`seed ${seed}: the cluster has no first leader`);
  const refusing = new Set<bigint>();
  cluster.sent.add((_, { type, reject, from }) => {
    if (type === messageType.voteResp && reject) refusing.add(from);
  });
  const killedMs = cluster.world.nowMs;
  cluster.kill(leader, false);
  await cluster.run(killedMs + 5_000, () => cluster.leader() !== null);
  expect(cluster.checks.violation).toBeNull();
  return { tookMs: cluster.world.nowMs - killedMs, hasSplit: refusing.size === 2 };
}

it('a killed leader is replaced within 150 ms, even if the votes split', async () => {
  const failOvers = [];
  for (let seed = 1; seed <= 100; seed++) failOvers.push({ seed, ...(await failOver(seed)) });
  expect(failOvers.filter(({ hasSplit }) => hasSplit).length).toBeGreaterThan(0);
  expect(failOvers.filter(({ tookMs }) => tookMs > 150)).toEqual([]);
}, 60_000);
