/**
 * Finds cuts of links that nothing uses. An open connection makes a cut effective, because it may be a subscription. So
 * a scenario also passes when its probes have stopped using the link.
 */

import { listed } from '../../../base/text/english.ts';
import type { Link } from '../../../faults/model/link-backend.ts';
import { endsOf, namesOf } from '../../../faults/model/link-resolver.ts';
import { isPartition } from '../../../supervisor/observe/links.ts';
import { isEtcd } from '../../../supervisor/participant.ts';
import type { StepContext } from '../context/step-context.ts';

/** Runs `steps`, and resolves to a warning for each cut in the relay whose links have carried no data meanwhile. */
export async function findIdleCuts(
  { run: { relay, participants }, faults }: Pick<StepContext, 'run' | 'faults'>,
  steps: () => Promise<void>,
): Promise<readonly string[]> {
  const before = (await relay?.traffic()) ?? [];
  const first = faults.timeline.records.length;
  await steps();
  const cuts = faults.timeline.records
    .slice(first)
    .filter(({ fault }) => isPartition(fault.type) || fault.type === 'silence');
  const after = (await relay?.traffic()) ?? [];
  const members = namesOf(participants.filter(isEtcd));
  const warnings = cuts.flatMap(({ fault: { links } }) => {
    const isCut = ({ from, to }: Link) =>
      links.some((link) => (link.from === from && link.to === to) || (link.from === to && link.to === from));
    const passedIn = (traffic: typeof before) => traffic.filter(isCut).reduce((sum, { passed }) => sum + passed, 0);
    const ends = endsOf(after.filter(isCut));
    // The relay does not count the traffic between etcd members.
    const isCounted = ends.length > 0 && !links.some(({ from, to }) => members.includes(from) && members.includes(to));
    if (!isCounted || passedIn(after) > passedIn(before)) return [];
    return `no TCP data passed between ${listed(ends.toSorted(), 'and')} from the first step to the last, so the cut may prove nothing: probe a request that uses this link`;
  });
  return [...new Set(warnings)];
}
