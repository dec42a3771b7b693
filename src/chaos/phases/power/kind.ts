/** Adds power failures to a search, after a run that lists the file calls. */

import { namesOf } from '../../../faults/model/link-resolver.ts';
import type { Phase } from '../../search/phase.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { snapshotSurveyScript, surveyScript } from './cut.ts';
import { PowerPhase } from './power-phase.ts';
import { isPowerPattern, snapshotStoreOf, storesOf, surveyBlockers } from './stores.ts';

export const powerKind: PhaseKind = {
  survey: 'a run that lists the file calls',
  ownsPattern: isPowerPattern,
  mustMatch: (_, key) => key === 'only',
  phasesOf,
};

async function phasesOf({ request, lab, topology }: Search, spared: readonly string[]): Promise<readonly Phase[]> {
  const { scenario } = request.subject;
  const stores = storesOf(topology, scenario.explore, spared);
  if (stores.length === 0 || scenario.explore.isOfActions) return [];
  const purpose = request.forMs === 0 ? 'baseline' : 'trial';
  const member = snapshotStoreOf(stores, topology, scenario);
  const surveying = lab.run(surveyScript(namesOf(stores), namesOf(scenario.actions)), purpose);
  // With one job, the two stacks may share data, and would fail each other's checks.
  if (lab.slots.running >= (lab.slots.jobs ?? Number.POSITIVE_INFINITY)) await surveying;
  const [survey, ofSnapshots] = await Promise.all([
    surveying,
    member && lab.run(snapshotSurveyScript(member.process, member.peers), purpose),
  ]);
  const isComplete = ofSnapshots?.result.steps.at(-1)?.action === 'pause';
  const disk = isComplete ? ofSnapshots.result.disks?.find(({ process }) => process === member?.process) : undefined;
  const disks = survey?.result.disks ?? [];
  const snapshots = member && { ...member, disk, lackedTime: ofSnapshots === null };
  return [new PowerPhase(scenario, stores, disks, surveyBlockers(stores, survey), snapshots)];
}
