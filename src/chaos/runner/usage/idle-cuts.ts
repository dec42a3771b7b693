/**
 * Finds cuts of links that nothing uses. An open connection makes a cut effective, because it may be a subscription. So
 * a scenario also passes when its probes have stopped using the link.
 */

import { listed } from '../../../base/english.ts';
import type { Link } from '../../../faults/model/link-backend.ts';
import { endsOf, namesOf } from '../../../faults/model/link-resolver.ts';
import type { Run } from '../../../run/run.ts';
import type { FaultFacts } from '../../../supervisor/observe/model.ts';
import { isEtcd } from '../../../supervisor/participant.ts';

/** Runs `steps`, and resolves to a warning for each cut in the relay whose links have carried no data meanwhile. */
export async function findIdleCuts(
  { relay, observer, participants }: Run,
  steps: () => Promise<void>,
): Promise<readonly string[]> {
  const cuts: FaultFacts[] = [];
  const before = (await relay?.traffic()) ?? [];
  const leave = observer.follow((event) => {
    if (event.type === 'fault-injected' && ['partition', 'silence'].includes(event.fault.type)) cuts.push(event.fault);
  });
  await steps().finally(leave);
  const after = (await relay?.traffic()) ?? [];
  const members = namesOf(participants.filter(isEtcd));
  const warnings = cuts.flatMap(({ links }) => {
    const isCut = ({ from, to }: Link) =>
      links.some((link) => (link.from === from && link.to === to) || (link.from === to && link.to === from));
    const passedIn = (traffic: typeof before) => traffic.filter(isCut).reduce((sum, { passed }) => sum + passed, 0);
    const ends = endsOf(after.filter(isCut));
    // The relay does not count the traffic between etcd members.
    const isCounted = ends.length > 0 && !links.some(({ from, to }) => members.includes(from) && members.includes(to));
    if (!isCounted || passedIn(after) > passedIn(before)) return [];
    return `no TCP data passed between ${listed(ends.toSorted(), 'and')} before or after the cut, so it may prove nothing: probe a request that uses this link`;
  });
  return [...new Set(warnings)];
}
