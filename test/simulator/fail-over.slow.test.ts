/** How soon whole members replace a leader that was killed. All times are virtual, so they do not depend on the machine. */
import { describe, expect, it } from 'vitest';
import { sweep } from '../support/sweep.ts';
import { Cluster } from './cluster.ts';
import { addLatency, healthyScenario, whenServing } from './episodes/episode.ts';

/** Kills the first leader, and waits for the next one. With odd seeds, one survivor lacks the last entry. */
async function failOver(seed: number, members: number, latencyMs: number) {
  const cluster = await Cluster.found({ ...healthyScenario(seed, members), unplannedDelayMs: latencyMs });
  const [leader, follower = leader] = await whenServing(cluster);
  addLatency(cluster, latencyMs);
  await cluster.pass(1_000 + seed);
  if (seed % 2 === 1) cluster.network.cut(leader.number, follower.number);
  cluster.put(leader, 'key', 'value');
  await cluster.pass(1);
  cluster.network.restore(leader.number, follower.number);
  const term = leader.member?.raftTerm() ?? 0;
  const killedMs = cluster.world.nowMs;
  cluster.kill(leader, false);
  await cluster.run(killedMs + 10_000, () => cluster.leader() !== null);
  const tookMs = cluster.world.nowMs - killedMs;
  await cluster.pass(1_000);
  expect(cluster.checks.violation).toBeNull();
  return { seed, tookMs, terms: (cluster.leader()?.member?.raftTerm() ?? 0) - term };
}

describe.each([3, 5])('a killed leader of %i members', (members) => {
  // The news of the death takes one trip, and the pre-vote and the vote take two each.
  it.each([0, 5, 20, 50, 100])(
    'is replaced in one term and five trips of %i ms',
    async (latencyMs) => {
      const failOvers = [];
      for (let seed = 1; seed <= sweep(16); seed++) failOvers.push(await failOver(seed, members, latencyMs));
      expect(failOvers.filter(({ terms, tookMs }) => terms !== 1 || tookMs > 5 * latencyMs + 80)).toEqual([]);
    },
    60_000,
  );
});
