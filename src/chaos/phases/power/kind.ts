/** Adds power failures to a search, after a run that lists the file calls. */

import type { Phase } from '../../search/phase.ts';
import type { PhaseKind, Search } from '../../search/search.ts';
import { surveyScript } from './cut.ts';
import { PowerPhase } from './power-phase.ts';
import { isPowerPattern, storesOf, surveyPassBlockers } from './stores.ts';

export const powerKind: PhaseKind = { ownsPattern: isPowerPattern, mustMatch: (_, key) => key === 'only', phasesOf };

async function phasesOf({ request, lab, topology }: Search, spared: readonly string[]): Promise<readonly Phase[]> {
  const { scenario } = request.subject;
  const stores = storesOf(topology, scenario.explore, spared);
  if (stores.length === 0) return [];
  request.listener.watch(() => 'a run that lists the file calls');
  const namesOf = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name);
  const survey = await lab.run(
    surveyScript(namesOf(stores), namesOf(scenario.actions)),
    request.forMs === 0 ? 'baseline' : 'trial',
  );
  return [new PowerPhase(scenario, stores, survey?.result.disks ?? [], surveyPassBlockers(stores, survey))];
}
