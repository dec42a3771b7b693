/** What the processes write by themselves, without any action. Pure. */

import { groupBy } from '../../base/group-by.ts';
import type { Trace } from '../call-sites.ts';
import { type CommittedWrite, writesIn } from './writes.ts';

export interface Background {
  /** Whether its process makes such a write while idle too. */
  hasWrite(write: CommittedWrite): boolean;
}

export function backgroundOf(idle: Trace): Background {
  const nameOf = ({ caller, kind }: CommittedWrite): string => `${caller} ${kind}`;
  const byName = groupBy(
    writesIn(idle).filter(({ hasId }) => !hasId),
    nameOf,
  );
  return {
    hasWrite(write) {
      const [first, ...others] = byName.get(nameOf(write)) ?? [];
      if (first === undefined || write.hasId) return false;
      // A heartbeat that has rewritten one key several times says nothing about another key of its table.
      return write.key === first.key || others.length === 0 || others.some(({ key }) => key !== first.key);
    },
  };
}
