/** Adds faults on processes and links to a search. */

import { realpathSync } from 'node:fs';
import { seededRandom } from '../../../base/algorithms/prng.ts';
import { isRaft, isVolatile } from '../../../supervisor/participant.ts';
import { groupUses } from '../../etcd-uses.ts';
import { folderOf } from '../../runner/options/run-options.ts';
import { sharedContainerData } from '../../search/containers.ts';
import { sharedFiles } from '../../search/learn.ts';
import type { Phase } from '../../search/phase.ts';
import { sharedServers } from '../../search/reach.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { triesOnlyCalls } from '../../search/selection.ts';
import { holdOf } from '../../search/timing.ts';
import { testedClusters, testsOnlyRaft } from '../../tested-clusters.ts';
import { groupsOf } from '../../topology.ts';
import { choicesOf, onEachMemberOf, samples } from './choices.ts';
import { failedReadsOf } from './etcd-trials.ts';
import { exclusionsOf, patternComplaints } from './exclusions.ts';
import { FaultPhase } from './fault-phase.ts';
import { sharedRemovals } from './membership-sequences.ts';
import { operationsOf } from './operations.ts';
import { mayLoseWrites, replicationParts } from './replication.ts';
import { sequenceParts } from './sequences.ts';
import { stormParts } from './storm.ts';

export const faultKind: PhaseKind = {
  complaints({ request, baseline, topology }, isOtherwiseValid) {
    const choices = choicesOf(topology);
    const { scenario } = request.subject;
    const operations = () => operationsOf(topology, baseline.result.etcd.version, holdOf(scenario)).choices;
    const essentials = () => [
      ...[samples.isolate, samples.offline, samples.pause].flatMap((one) => onEachMemberOf(one, choices, topology)),
      ...failedReadsOf(scenario, topology, choices),
    ];
    const ofEtcd = groupUses(topology).length > 0 ? [...essentials(), ...operations()] : [];
    const ofStorms = testedClusters(topology).flatMap((cluster) => [...stormParts(cluster, topology).values()].flat());
    const ofSequences = testedClusters(topology)
      .filter(({ members }) => isRaft(members))
      .flatMap((cluster) => request.sequences.flatMap((file) => sequenceParts(file, cluster, topology)));
    // The last lines name the setting that such a sequence lacks.
    const isSequence = (pattern: string) =>
      ofSequences.length > 0 && request.sequences.some((file) => file.scenario.name === pattern);
    const ofReplication = testedClusters(topology)
      .filter((cluster) => mayLoseWrites(cluster, scenario))
      .flatMap((cluster) => replicationParts(cluster, topology));
    const all = [...choices, ...ofEtcd, ...ofStorms, ...ofSequences, ...ofReplication];
    return patternComplaints(scenario.explore, all, (pattern) => isOtherwiseValid(pattern) || isSequence(pattern));
  },
  phasesOf,
};

function phasesOf(
  { request, lab, baseline, selection, topology }: Search,
  spared: readonly string[],
): readonly Phase[] {
  const { scenario } = request.subject;
  if (triesOnlyCalls(scenario)) return [];
  const { probes = [], etcd } = baseline.result;
  const polled = probes.filter(({ name }) =>
    scenario.probes.some((probe) => probe.name === name && probe.type === 'polled'),
  );
  const volatile = groupsOf(topology.participants.filter(isVolatile));
  const isShared =
    topology.participants.some(({ declared }) => declared?.changesMembers) && sharesData({ baseline, topology, lab });
  const phase = new FaultPhase({
    scenario,
    probed: probes.flatMap(({ processes = [] }) => processes),
    mayProbeAnything: polled.length === 0 || polled.some(({ processes = [] }) => processes.length === 0),
    etcdVersion: etcd.version,
    testsOnlyRaft: testsOnlyRaft(scenario, topology),
    shard: request.shard,
    sequences: request.sequences,
    random: seededRandom(request.seed),
    exclusionsOf: async (choices) =>
      new Map([
        ...(isShared ? sharedRemovals(choices) : []),
        ...(await exclusionsOf(lab.subject, selection, choices, spared, volatile)),
      ]),
  });
  return [phase];
}

function sharesData({ baseline, topology, lab: { subject } }: Pick<Search, 'baseline' | 'topology' | 'lab'>): boolean {
  const { scenario, file } = subject;
  return [
    sharedFiles(baseline, topology, subject),
    sharedContainerData(topology, scenario.explore.notData, realpathSync(folderOf(scenario, file))),
    sharedServers(topology, scenario.explore),
  ].some((shared) => shared.length > 0);
}
