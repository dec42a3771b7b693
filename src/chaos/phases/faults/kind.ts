/** Adds faults on processes and links to a search. */

import { seededRandom } from '../../../base/prng.ts';
import { groupUses } from '../../etcd-uses.ts';
import type { Phase } from '../../search/phase.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { triesOnlyCalls } from '../../search/selection.ts';
import { candidatesOf, isolationsOf } from './candidates.ts';
import { exclusionsOf, patternComplaints } from './choose.ts';
import { FaultPhase } from './fault-phase.ts';

export const faultKind: PhaseKind = {
  complaints({ request, topology }, isOtherwiseValid) {
    const candidates = candidatesOf(topology);
    const isolations = groupUses(topology).length > 0 ? isolationsOf(candidates, topology) : [];
    return patternComplaints(request.subject.scenario.explore, [...candidates, ...isolations], isOtherwiseValid);
  },
  phasesOf,
};

function phasesOf({ request, lab, baseline, selection }: Search, spared: readonly string[]): readonly Phase[] {
  const { scenario } = request.subject;
  if (triesOnlyCalls(scenario)) return [];
  const phase = new FaultPhase({
    scenario,
    probed: baseline.result.probes?.flatMap(({ processes = [] }) => processes) ?? [],
    shard: request.shard,
    random: seededRandom(request.seed),
    exclusionsOf: (candidates) => exclusionsOf(lab.subject, selection, candidates, spared),
  });
  return [phase];
}
