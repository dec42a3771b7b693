/** Decides whose file calls a search sweeps, and says what it could not test. Pure. */

import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import { firstOf } from '../../../faults/disk/report.ts';
import { namesOf } from '../../../faults/model/link-resolver.ts';
import { faultProblem } from '../../../faults/planning/dry-run.ts';
import { canLead, groupOf, isVoter, type Participant } from '../../../supervisor/participant.ts';
import type { DiskResult } from '../../result/disk-result.ts';
import { whyNoWrites } from '../../scenario/member-references.ts';
import type { ExplorePlan, Scenario } from '../../scenario/scenario.ts';
import { causeText } from '../../search/driver.ts';
import type { Ran } from '../../search/lab.ts';
import { TrialSelection } from '../../search/selection.ts';
import { testedClusters, whyUnsteerable } from '../../tested-clusters.ts';
import type { Topology } from '../../topology.ts';

/** Whether a pattern of `only` or `except` is about this phase, whose trials are not known before its survey. */
export function isPowerPattern(pattern: string): boolean {
  const words = pattern.split(/\s+/);
  return !words.includes('call') && words.some((word) => /^--(?:before|file|during|keep|strict)$/.test(word));
}

/**
 * Returns one process of each group, because replicas have the same bugs. The members of a generated cluster are not the
 * user's program. `spared` are the groups that must not be killed.
 */
export function storesOf(
  { participants, tasks }: Topology,
  { only, except }: ExplorePlan,
  spared: readonly string[],
): readonly Participant[] {
  const selection = new TrialSelection({ only: only.some(isPowerPattern) ? [] : only, except });
  const stores = participants.filter((store) => {
    const { name, process, etcd } = store;
    if (!process?.data || etcd?.isGenerated || tasks.includes(name) || spared.includes(groupOf(store))) return false;
    const before = { call: 'any', nth: 1 } as const;
    const problem = faultProblem(
      { type: 'kill', target: name, losesUnsynced: true, tearsWal: false, before },
      participants,
    );
    return problem === null && selection.allows([`kill ${name} ${groupOf(store)} --lose-unsynced --before`]);
  });
  return [...Map.groupBy(stores, groupOf).values()].flatMap((group) => group.slice(0, 1));
}

/** Returns the store that is a member of a Raft whose snapshots a search can cause, with the other voters. */
export function snapshotStoreOf(
  stores: readonly Participant[],
  topology: Topology,
  { load, explore }: Scenario,
): { readonly process: string; readonly peers: readonly string[] } | undefined {
  const store = stores.find(({ declared }) => declared?.snapshotEvery !== undefined);
  const cluster = testedClusters(topology).find(({ name }) => name === store?.cluster);
  if (store === undefined || cluster === undefined) return undefined;
  const mayCut = new TrialSelection({ only: [], except: explore.except }).allows([
    `partition --isolate ${store.name} ${cluster.name} --mode reset`,
  ]);
  if (!mayCut || (whyUnsteerable(cluster, topology) ?? whyNoWrites(load, cluster.members.filter(canLead))) !== null)
    return undefined;
  return {
    process: store.name,
    peers: namesOf(cluster.members.filter((one) => isVoter(one) && one.name !== store.name)),
  };
}

/** These gaps do not prevent a pass: a mapping that is never synced makes its own trial inconclusive. */
export function untestedGaps(disks: readonly DiskResult[]): readonly string[] {
  return [...Map.groupBy(disks, ({ process }) => process)].flatMap(([process, runs]) => {
    const files = [...new Set(runs.flatMap(({ untested }) => untested))];
    return files.length === 0
      ? []
      : `power failures could not take back the writes of ${process} to ${firstOf(files)}, so a missing sync there goes unnoticed: turn off mmap, or see the reason in the log of ${process}`;
  });
}

/** Returns the blockers that a run of `surveyScript` gives. `survey` is null if the time ran out. */
export function surveyBlockers(stores: readonly Participant[], survey: Ran | null): readonly Qualifier[] {
  const texts = stores.flatMap(({ name }) => {
    const remedy = `or add "kill ${name} --before" to explore.except`;
    if (survey === null) return `the search ended before it had listed the file calls of ${name}: raise --for`;
    const periods = survey.result.disks?.find(({ process }) => process === name)?.periods;
    if (periods === undefined) return `the disk of ${name} could not be traced: see the warning about disks, ${remedy}`;
    if (periods.every(({ calls }) => calls.length === 0))
      return `${name} made no file call in its data folder: correct its data setting, ${remedy}`;
    const isComplete = periods.filter(({ period }) => period === 'stop').length > 1;
    return isComplete
      ? []
      : `the run that lists the file calls of ${name} ended early (${survey.evidence}): ${causeText(survey)}`;
  });
  return qualifiersOf('not-covered', texts);
}
