/**
 * Decides which trials run next, and which of them share a stack. Pure.
 *
 * Each trial gets a fresh stack if something is judged only in the end, such as the user's own load. The isolations of
 * etcd's members share one stack, because a client may choose another member at each start.
 */
import type { Entry, Queue } from '../../search/phase.ts';
import type { FaultChoice } from './choices.ts';
import { faultsIn, type Move } from './move.ts';
import { placeOf } from './order.ts';
import type { Plan } from './plan.ts';
import { expectedMs, isPermanent, isPlain } from './trial.ts';

export type FaultEntry = Entry<Move>;
export type Batching = Pick<Plan, 'holdMs' | 'sharesClusters'>;

/** The most trials on one stack. Each trial leaves traces, which make a later failure harder to repeat. */
const batchMax = 4;

export function batchOf(queue: Queue<Move>, leftMs: number, plan: Batching): readonly FaultEntry[] {
  const { running } = queue;
  const unblocked = unblockedIn(queue);
  const fitting = unblocked.filter(({ trial }) => expectedMs(trial) <= leftMs);
  // The last seconds go to a single fault that cannot finish, because the fault can still fail.
  const ready =
    fitting.length > 0 || running.length > 0 || leftMs <= 0
      ? fitting
      : unblocked.filter(({ kind }) => kind === 'single');
  if (ready[0] !== undefined && (isElectionSequence(ready[0]) || placeOf(ready[0]) === 'storm')) return [ready[0]];
  // Long trials get every third stack, so that long trials neither delay short trials nor wait for short trials.
  const longRuns = running.filter((batch) => batch.some((entry) => isLong(entry, plan))).length;
  const long = 3 * longRuns + 1 < running.length ? ready.find((entry) => isLong(entry, plan)) : undefined;
  if (long !== undefined) return [long];
  const cluster = clusterOf(ready[0]);
  const together = cluster === undefined ? ready : ready.filter((entry) => clusterOf(entry) === cluster);
  const batch: FaultEntry[] = [];
  for (const entry of together.slice(0, batchMax)) {
    const larger = [...batch, entry];
    const fits = expectedMs(larger.flatMap(({ trial }) => trial)) <= leftMs;
    if (batch.length > 0 && (!fits || (cluster === undefined && larger.some((member) => runsAlone(member, plan)))))
      break;
    batch.push(entry);
    if (faultsIn(entry.trial).some(({ choice }) => choice.staysDown)) break;
  }
  return batch;
}

/** The essential trials of a cluster share a stack, so that the restart of all members follows several terms. */
function clusterOf(entry: FaultEntry | undefined): string | undefined {
  const [fault] = faultsIn(entry?.trial ?? []);
  return entry?.isRetried || fault?.needsFirstLeader ? undefined : fault?.cluster;
}

export function isElectionSequence({ trial: [move] }: FaultEntry): boolean {
  return move?.type === 'sequence';
}

export function isLong({ trial }: FaultEntry, { holdMs }: Batching): boolean {
  return faultsIn(trial).some(
    ({ ms, times, meanwhile }) => ms > holdMs || meanwhile !== undefined || times !== undefined,
  );
}

/** The other trials of a fault wait for the outcome of the fault's first trial, unless a pass requires each of those trials. */
function unblockedIn({ entries, offered }: Queue<Move>): readonly FaultEntry[] {
  const firstTrials = new Map<FaultChoice, FaultEntry>();
  for (const entry of entries.filter(({ kind }) => kind === 'single').reverse())
    for (const { choice } of faultsIn(entry.trial)) firstTrials.set(choice, entry);
  const isRequired = (entry: FaultEntry) =>
    entry.essential !== undefined && entries.find(({ essential }) => essential === entry.essential) === entry;
  return offered.filter(
    (entry) =>
      isRequired(entry) ||
      faultsIn(entry.trial).every(({ choice }) => {
        const first = firstTrials.get(choice) ?? entry;
        return first === entry || first.state === 'done' || first.state === 'skipped';
      }),
  );
}

/** The likeliest faults get a fresh stack: an earlier trial may have moved a lock or a connection. */
function runsAlone({ kind, trial, isRetried }: FaultEntry, { holdMs, sharesClusters }: Batching): boolean {
  if (!sharesClusters || isRetried || kind === 'sequence') return true;
  return faultsIn(trial).some(
    (fault) =>
      isPermanent(fault) ||
      fault.later !== undefined ||
      fault.cluster !== undefined ||
      (kind === 'single' && (fault.choice.rank === 1 || !isPlain(fault) || fault.ms !== holdMs)),
  );
}
