/** Runs an episode in a cluster of its own. */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Recovery } from '../../../src/etcd/recovery.ts';
import { Cluster } from '../cluster.ts';
import type { EpisodeName } from '../extras.ts';
import { recover } from '../trials/recovery.ts';
import { backlog } from './backlog.ts';
import { divergentLogs } from './divergent-logs.ts';
import { type Episode, healthyScenario, whenServing } from './episode.ts';
import { lastEntry } from './last-entry.ts';
import { lastingFaults } from './lasting-faults.ts';
import { lateCancellation } from './late-cancellation.ts';
import { renewals } from './renewals.ts';
import { replacedEntry } from './replaced-entry.ts';
import { reusedIds } from './reused-ids.ts';

const episodes: Readonly<Record<EpisodeName, Episode>> = {
  backlog,
  divergentLogs,
  lastEntry,
  lastingFaults,
  lateCancellation,
  renewals,
  replacedEntry,
  reusedIds,
};

/** Resolves to the cluster after it has recovered, or at its first violation. */
export async function runEpisode(
  name: EpisodeName,
  seed: number,
  trace: Cluster['trace'] = null,
  recovery: Recovery = 'fast',
): Promise<Cluster> {
  const episode = episodes[name];
  const random = seededRandom(seed + 17);
  const cluster = await Cluster.found({ ...healthyScenario(seed), recovery, ...episode.settings(random) });
  cluster.trace = trace;
  cluster.tell(null, () => `episode ${name}, in a new cluster`);
  try {
    await episode.play(cluster, await whenServing(cluster), random);
    if (cluster.checks.violation !== null) return cluster;
    cluster.heal();
    await recover(cluster);
  } catch (error) {
    cluster.checks.crashed(error);
  }
  return cluster;
}
