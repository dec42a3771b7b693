/** Learns from runs without faults which writes an action must make, and which only accompany it. Pure. */
import { groupBy } from '../../base/group-by.ts';
import type { Trace } from '../call-sites.ts';
import type { AtomicPlan } from '../scenario/scenario.ts';
import { bookkeepingReason, isNamedLikeQuantity, isNamedLikeQueue } from './bookkeeping.ts';
import type { RunRecord } from './journal.ts';
import { amountOf, contentOf, isOverwrite, isSameTarget, type RunWrite, remainingOf, writesIn } from './run-writes.ts';

/** One kind of write of the runs without faults, with the fields of its first occurrence. */
export interface ExpectedWrite extends RunWrite {
  /** The least and the greatest amount in a run. */
  readonly min: number;
  readonly max: number;
  /** How many statements make it, or null if that varies. */
  readonly statements: number | null;
  /** A run spreads it over several commits. */
  readonly isSplit: boolean;
  /** A worker makes it, or it follows the end of the action. */
  readonly isDeferred: boolean;
  /** It is half of a creation and a delete that cancel each other in each run, as for a job. Its amounts ignore that. */
  readonly isTransient: boolean;
  /** It replaces a Redis key or shared data, but not a quantity. It is bookkeeping if the action succeeds without it. */
  readonly mayBeOptional: boolean;
  /** The digests of its values. */
  readonly values: ReadonlySet<string | undefined>;
  /** Why it never causes a finding, or null. */
  readonly exemption: string | null;
}

export interface Baseline {
  /** In the order of a run. */
  readonly writes: readonly ExpectedWrite[];
  /** The inserts that stand for work to be done later. Here `isDeferred` says that a worker does it. */
  readonly outboxes: readonly ExpectedWrite[];
  /** The kinds of all writes of the runs, including those that cancel each other. */
  readonly kinds: ReadonlySet<string>;
  readonly unchecked: Trace;
  /** The procedures and statements that every run calls, and whose writes the relay cannot read. */
  readonly procedures: readonly string[];
  readonly idle: Trace;
  isBackground(write: RunWrite): boolean;
}

export const accepted = 'accepted';
/** The row may be temporary, or the delete may remove an older row. Either way, a run must not end with one row more. */
export const balanced = 'a delete follows, and not in atomic.require: only leftovers count';
const constant = 'the same in every run';
const irregular = 'not in every run';

type Runs = readonly (readonly RunWrite[])[];

/** `idle` has the calls that the processes make by themselves. */
export function baselineOf(records: readonly RunRecord[], idle: Trace, plan: AtomicPlan): Baseline {
  const isBackground = backgroundFilter(idle);
  const runs = records.map(({ writes }) => writes.filter((write) => !isBackground(write)));
  const all = runs.flat();
  const handlers = new Set(runs.map((run) => run.find((write) => bookkeepingReason(write, false) === null)?.caller));
  const isDeferred = ({ caller, isLate }: RunWrite): boolean => isLate || !handlers.has(caller);
  const observed = [...groupBy(all, ({ kind }) => kind).values()].flatMap(
    (alike) => expectedOf(alike, runs, isDeferred) ?? [],
  );
  const outboxes = outboxesOf(observed, runs, isDeferred);
  const classified = observed.map((write) => ({
    ...write,
    exemption: write.exemption ?? roleOf(write, observed, outboxes),
  }));
  const isNeeded = (cleanup: ExpectedWrite): boolean =>
    plan.require.includes(cleanup.target) ||
    classified.some((write) => write.exemption === balanced && !isCleanup(write) && isSameTarget(write, cleanup));
  const writes = withPurpose(classified.filter((write) => !isCleanup(write) || isNeeded(write)));
  return {
    writes: writes.map((write) => withPlan(write, plan)),
    outboxes: outboxes.filter(({ target }) => !plan.require.includes(target)),
    kinds: new Set(all.map(({ kind }) => kind)),
    unchecked: records.flatMap(({ unchecked }) => unchecked),
    procedures: proceduresIn(records[0]?.unchecked ?? []).filter(
      (name) =>
        !proceduresIn(idle).includes(name) && records.every(({ unchecked }) => proceduresIn(unchecked).includes(name)),
    ),
    idle,
    isBackground,
  };
}

export function proceduresIn(calls: Trace): readonly string[] {
  return calls
    .flatMap(({ unchecked = [] }) => unchecked)
    .flatMap(({ reason, what }) => (reason === 'procedure' || reason === 'statement' ? what : []));
}

/** A heartbeat rewrites one key, so a write to another key of its table is not background work. */
function backgroundFilter(idle: Trace): (write: RunWrite) => boolean {
  const nameOf = ({ caller, kind }: RunWrite): string => `${caller} ${kind}`;
  const byName = groupBy(
    writesIn(idle).filter(({ hasId }) => !hasId),
    nameOf,
  );
  return (write) => {
    const [first, ...others] = byName.get(nameOf(write)) ?? [];
    if (first === undefined || write.hasId) return false;
    return write.key === first.key || others.length === 0 || others.some(({ key }) => key !== first.key);
  };
}

/** Returns null for the updates of a transient row. */
function expectedOf(
  alike: readonly RunWrite[],
  runs: Runs,
  isDeferred: (write: RunWrite) => boolean,
): ExpectedWrite | null {
  const [first] = alike;
  if (first === undefined) return null;
  const remaining = runs.map((run) => amountOf(remainingOf(run), first.kind));
  const isTransient = remaining.every((amount) => amount === 0);
  if (isTransient && first.verb === 'update') return null;
  const amounts = isTransient ? runs.map((run) => amountOf(run, first.kind)) : remaining;
  const min = Math.min(...amounts);
  const statements = new Set(runs.map((run) => run.filter(({ kind }) => kind === first.kind).length));
  const keys = new Set(alike.map(({ key }) => key));
  const isShared = alike.every(isOverwrite) && keys.size <= min && (first.key !== undefined || !first.hasId);
  const isConstant = isShared && first.value !== undefined && new Set(alike.map(contentOf)).size === keys.size;
  const isRedis = first.store === 'redis';
  const reasons = alike.map((write) => bookkeepingReason(write, isDeferred(write)));
  const [reason = null] = reasons.includes(null) ? [] : reasons;
  return {
    ...first,
    hasId: alike.every(({ hasId }) => hasId),
    min,
    max: Math.max(...amounts),
    isDeferred: alike.some(isDeferred),
    isTransient,
    statements: statements.size === 1 ? alike.length / runs.length : null,
    isSplit: runs.some(
      (run) => new Set(run.flatMap((write) => (write.kind === first.kind ? [write.commit] : []))).size > 1,
    ),
    mayBeOptional:
      (isRedis && first.verb === 'delete') ||
      ((isRedis ? isOverwrite(first) : isShared) && !isNamedLikeQuantity(first)),
    values: new Set(alike.map(({ value }) => value)),
    exemption: min === 0 ? irregular : (reason ?? (isConstant ? constant : null)),
  };
}

/** A row that a worker updates may be its own outbox, unless a queue tells the worker about it. */
function outboxesOf(
  writes: readonly ExpectedWrite[],
  runs: Runs,
  isDeferred: (write: RunWrite) => boolean,
): readonly ExpectedWrite[] {
  const candidates = writes.flatMap((write) => {
    if (write.exemption !== null || isCleanup(write) || (write.verb !== 'insert' && !write.isTransient)) return [];
    const progress = runs
      .flatMap((run) => run.slice(run.findIndex(({ kind }) => kind === write.kind)))
      .filter((later) => isSameTarget(later, write) && later.kind !== write.kind);
    const hasWorker = progress.some(isDeferred);
    return hasWorker || (progress.length > 0 && isNamedLikeQueue(write)) ? { ...write, isDeferred: hasWorker } : [];
  });
  const queues = candidates.filter((write) => write.isTransient || isNamedLikeQueue(write));
  return queues.length > 0 ? queues : candidates;
}

/** Returns the exemption of a write that only serves other writes, or null. */
function roleOf(
  write: ExpectedWrite,
  all: readonly ExpectedWrite[],
  outboxes: readonly ExpectedWrite[],
): string | null {
  const outbox = outboxes.find((other) => isSameTarget(other, write));
  if (write.isTransient && outbox === undefined) return balanced;
  if (write.isTransient && outbox?.isDeferred === false) return 'a queue of the process itself';
  if (outbox !== undefined && outbox.kind !== write.kind && isNamedLikeQueue(outbox)) return 'state of a job';
  const isForwarded =
    write.store === 'http' && all.some(({ caller, exemption }) => caller === write.server && exemption === null);
  return isForwarded ? `the writes of ${write.server} count instead` : null;
}

/** If everything looks like bookkeeping, the purpose of the action is what contains its id, or sets a fixed value. */
function withPurpose(writes: readonly ExpectedWrite[]): readonly ExpectedWrite[] {
  if (writes.some(({ exemption }) => exemption === null)) return writes;
  const isPurpose = ({ exemption, hasId, min, isTransient }: ExpectedWrite): boolean =>
    exemption === constant || (hasId && min > 0 && !isTransient && exemption !== 'expires');
  return writes.map((write) => (isPurpose(write) ? { ...write, exemption: null } : write));
}

function withPlan(write: ExpectedWrite, { accept, require }: AtomicPlan): ExpectedWrite {
  if (accept.includes(write.target)) return { ...write, exemption: accepted };
  return require.includes(write.target) && write.min > 0 ? { ...write, exemption: null, mayBeOptional: false } : write;
}

/** Returns the baseline in which these kinds of writes cause no finding. */
export function withOptional(baseline: Baseline, kinds: readonly string[]): Baseline {
  const exemption = 'the action succeeds without it';
  return {
    ...baseline,
    writes: baseline.writes.map((write) => (kinds.includes(write.kind) ? { ...write, exemption } : write)),
  };
}

export function requiredOf({ writes }: Baseline): readonly ExpectedWrite[] {
  return writes.filter(({ exemption }) => exemption === null);
}

/** Whether it is the delete that cancels an earlier write in each run. */
export function isCleanup({ isTransient, verb }: ExpectedWrite): boolean {
  return isTransient && verb === 'delete';
}
