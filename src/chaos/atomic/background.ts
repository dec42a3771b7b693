/** What the processes write by themselves, without any action. Pure. */

import { groupBy } from '../../base/group-by.ts';
import { matchesCall } from '../../faults/model/call.ts';
import type { CallSite, Trace } from '../call-sites.ts';
import { type CommittedWrite, writesIn } from './writes.ts';

export interface Background {
  /** Whether its process makes such a write while idle too. */
  hasWrite(write: CommittedWrite): boolean;
  /** Whether it is opaque, and its call has the label or size of a call of the action, which no idle call has. */
  isToldApart(write: CommittedWrite): boolean;
}

/** `sites` are the regular calls of the action. */
export function backgroundOf(idle: Trace, sites: readonly CallSite[]): Background {
  const nameOf = ({ caller, kind }: CommittedWrite): string => `${caller} ${kind}`;
  const byName = groupBy(
    writesIn(idle).filter(({ hasId }) => !hasId),
    nameOf,
  );
  return {
    isToldApart: ({ origin }) =>
      origin !== undefined &&
      sites.some(
        ({ call, filter }) =>
          call.caller === origin.caller && call.server === origin.server && matchesCall(filter, origin),
      ),
    hasWrite(write) {
      const [first, ...others] = byName.get(nameOf(write)) ?? [];
      if (first === undefined || write.hasId) return false;
      // A heartbeat that has rewritten one key several times says nothing about another key of its table.
      return write.key === first.key || others.length === 0 || others.some(({ key }) => key !== first.key);
    },
  };
}
