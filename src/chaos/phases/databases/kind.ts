/** Adds a managed failover, a restart and silence of each database that the application uses. */
import { emptiedGroups } from '../../search/containers.ts';
import type { PhaseKind } from '../../search/search.ts';
import type { Topology } from '../../topology.ts';
import { DatabasePhase } from './database-phase.ts';
import { databaseFaultsOf, termsOf, verbs } from './faults.ts';

export const databaseKind: PhaseKind = {
  ownsPattern: (pattern) => pattern.split(/\s+/).includes(verbs.failover),
  mustMatch: (_, key) => key === 'only',
  phasesOf({ request, topology, selection }, spared) {
    const { scenario } = request.subject;
    const faultsOf = (known: Topology) =>
      databaseFaultsOf(known, scenario, [...spared, ...emptiedGroups(topology)]).filter((fault) =>
        selection.allows(termsOf(fault)),
      );
    return faultsOf(topology).length === 0 ? [] : [new DatabasePhase(scenario, faultsOf)];
  },
};
