/** A process that keeps no connection survives every managed failover, which says nothing about production. Pure. */
import { qualifiersOf } from '../../../base/notices/qualifier.ts';
import { groupOf } from '../../../supervisor/participant.ts';
import type { Entry, Limits } from '../../search/phase.ts';
import type { Exploration } from '../../search/result.ts';
import type { Topology } from '../../topology.ts';
import type { DatabaseFault } from './faults.ts';
import { nameOf } from './wording.ts';

export type DatabaseLimits = Limits & Pick<Exploration, 'databases'>;

type Entries = readonly Entry<DatabaseFault>[];

/** Returns the limits in which such a survival is not tried, and prevents a pass. */
export function withoutFalsePasses(
  entries: Entries,
  { participants, developmentServers = [] }: Topology,
  limitsOf: (entries: Entries) => DatabaseLimits,
): DatabaseLimits {
  const servers = participants.filter(({ name }) => developmentServers.includes(name));
  const texts: string[] = [];
  const judged = entries.map((entry) => {
    const fault = entry.outcome === 'passed' ? entry.trial.find(({ type }) => type === 'failover') : undefined;
    const server = servers.find((one) => [one.name, groupOf(one)].some((name) => fault?.callers.includes(name)));
    if (fault === undefined || server === undefined) return entry;
    texts.push(
      `${nameOf(fault)} was not tried: ${groupOf(server)} uses Django's runserver, which keeps no connection between requests: ` +
        "run production's server, such as gunicorn, or add --nothreading",
    );
    // No other qualifier repeats an essential trial.
    return { ...entry, outcome: 'not-tried', essential: nameOf(fault) } as const;
  });
  const limits = limitsOf(judged);
  return { ...limits, qualifiers: [...qualifiersOf('not-covered', texts), ...limits.qualifiers] };
}
