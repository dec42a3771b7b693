/** What the processes write by themselves, without any action. Pure. */

import { matchesCall } from '../../faults/model/call.ts';
import type { CallSite, Profile, Trace } from '../call-sites.ts';
import { type Answers, answersFlags, answersLine } from '../scenario/answers.ts';
import { isIncidental, roleByName } from './default-answers.ts';
import type { ExecutionRecord } from './journal.ts';
import { type CommittedWrite, isSameStatement, writesIn } from './writes.ts';

export interface Background {
  /** Whether its process makes such a write while idle too. */
  hasWrite(write: CommittedWrite): boolean;
  /** Whether it is opaque, and its call has the label or size of a call of the action, which no idle call has. */
  isToldApart(write: CommittedWrite): boolean;
  /** Whether its process was later seen to make this statement independently of executions. */
  hasTimer(write: CommittedWrite): boolean;
}

/** `sites` are the regular calls of the action. */
export function backgroundOf(
  idle: Trace,
  sites: readonly CallSite[],
  timers: readonly CommittedWrite[] = [],
): Background {
  const nameOf = ({ caller, kind }: CommittedWrite): string => `${caller} ${kind}`;
  const byName = Map.groupBy(
    writesIn(idle).filter(({ hasId }) => !hasId),
    nameOf,
  );
  return {
    hasTimer: (write) => !write.hasId && timers.some((timer) => isSameStatement(timer, write)),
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

/** Leaves out the timers whose writes most executions without faults make too, because those are known to be the action's. */
export function foreignTimers(
  timers: readonly CommittedWrite[],
  records: readonly ExecutionRecord[],
): readonly CommittedWrite[] {
  // Readable writes are counted by their kind, whichever process makes them.
  const isLike = (timer: CommittedWrite, write: CommittedWrite): boolean =>
    timer.verb === 'opaque' ? isSameStatement(timer, write) : timer.kind === write.kind;
  return timers.filter(
    (timer) =>
      2 * records.filter(({ writes }) => writes.some((write) => isLike(timer, write))).length <= records.length,
  );
}

/**
 * Returns a line with the remedies for each target to which the action itself makes a write that counts as background work,
 * unless it is accepted. Writes that may be lost and repeated anyway, such as those with an expiry, get none.
 */
export function backgroundLines(
  { sites, idle, awaited }: Pick<Profile, 'sites' | 'idle' | 'awaited'>,
  answers: Answers,
): readonly string[] {
  const { hasWrite } = backgroundOf(idle, sites);
  // The commit of a transaction may look like an idle one, although its statements do not.
  const calls = sites.flatMap(({ id, call }) =>
    awaited.has(id) ? { ...call, committed: [...(call.executed ?? []), ...(call.committed ?? [])] } : [],
  );
  const matters = (write: CommittedWrite): boolean =>
    write.verb !== 'opaque' && !write.expires && !isIncidental(roleByName(write, false));
  const lines = writesIn(calls)
    .filter((write) => hasWrite(write) && matters(write) && !answers.accept.includes(write.target))
    .map(
      ({ caller, target }) =>
        `its write to ${target} looks like one that ${caller} makes while idle, so a lost or doubled one would go unnoticed: let it store $CLUSTERCTL_ACTION_ID, or turn that work off, or leave it out with ${answersFlags({ accept: [target] })}, which in a file is ${answersLine({ ...answers, accept: [...answers.accept, target] })}`,
    );
  return [...new Set(lines)];
}
