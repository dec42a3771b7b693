/** Adds a managed failover of each database that the application writes to. */
import type { PhaseKind } from '../../search/search.ts';
import { triesOnlyCalls } from '../../search/selection.ts';
import { failoversOf, termsOf, verb } from './failover.ts';
import { StalePrimaryPhase } from './stale-primary-phase.ts';

export const stalePrimaryKind: PhaseKind = {
  ownsPattern: (pattern) => pattern.split(/\s+/).includes(verb),
  mustMatch: (_, key) => key === 'only',
  phasesOf({ request, topology, selection }) {
    const { scenario } = request.subject;
    const failovers = failoversOf(topology).filter((failover) => selection.allows(termsOf(failover)));
    return failovers.length === 0 || triesOnlyCalls(scenario) ? [] : [new StalePrimaryPhase(scenario, failovers)];
  },
};
