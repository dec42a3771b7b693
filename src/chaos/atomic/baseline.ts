/** Learns from executions without faults which writes an action must make, and which only accompany it. Pure. */
import { groupBy } from '../../base/group-by.ts';
import type { Trace } from '../call-sites.ts';
import type { AtomicPlan } from '../scenario/scenario.ts';
import { isIncidental, type Role, type RoleOf, roleByName } from './default-answers.ts';
import type { ExecutionRecord } from './journal.ts';
import {
  amountOf,
  type CommittedWrite,
  contentOf,
  isOverwrite,
  isSameTarget,
  matchedRows,
  remainingOf,
  writesIn,
} from './writes.ts';

/** One kind of write of the executions without faults, with the fields of its first occurrence. */
export interface ExpectedWrite extends CommittedWrite {
  /** The least and the greatest amount in an execution. */
  readonly min: number;
  readonly max: number;
  /** How many statements make it, or null if that varies. */
  readonly statements: number | null;
  /** An execution spreads it over several commits. */
  readonly isSplit: boolean;
  /** A worker makes it, or it follows the end of the action. */
  readonly isDeferred: boolean;
  /** It is half of a creation and a delete that cancel each other in each execution, as for a job. Its amounts ignore that. */
  readonly isTransient: boolean;
  /** Every execution overwrites the same keys with it. */
  readonly isShared: boolean;
  /** It changes a table into which `prepare` has inserted rows. */
  readonly isPrepared: boolean;
  /** The fewest rows that it matches in an execution. */
  readonly rowsMin: number;
  /** What its name suggests. Null if the user requires it. */
  readonly role: Role | null;
  /** The action was seen to fail when its request was lost. */
  readonly isVital?: true;
  /** The digests of its values. */
  readonly values: ReadonlySet<string | undefined>;
  /** Why it never causes a finding, or null. */
  readonly exemption: string | null;
}

export interface Baseline {
  /** In the order of an execution. */
  readonly writes: readonly ExpectedWrite[];
  /** The inserts that stand for work to be done later. Here `isDeferred` says that a worker does it. */
  readonly outboxes: readonly ExpectedWrite[];
  /** The kinds of all writes of the executions, including those that cancel each other. */
  readonly kinds: ReadonlySet<string>;
  readonly unchecked: Trace;
  /** The writes of each request of the action's command. Null if its requests cannot be told apart. */
  readonly requests: ReadonlyMap<string, readonly ExpectedWrite[]> | null;
  readonly plan: AtomicPlan;
  readonly roleOf: RoleOf;
  readonly idle: Trace;
  isBackground(write: CommittedWrite): boolean;
}

export const accepted = 'accepted';
/** The row may be temporary, or the delete may remove an older row. Either way, an execution must not end with one row more. */
export const balanced = 'a delete follows, and not in atomic.require: only leftovers count';
export const expiring = 'expires';
const constant = 'the same in every execution';
const irregular = 'not in every execution';

type Executions = readonly (readonly CommittedWrite[])[];

/** `idle` has the calls that the processes make by themselves. */
export function baselineOf(
  records: readonly ExecutionRecord[],
  idle: Trace,
  plan: AtomicPlan,
  roleOf = roleByName,
): Baseline {
  const isBackground = backgroundFilter(idle);
  const executions = records.map(({ writes }) => withExpiries(writes.filter((write) => !isBackground(write))));
  const all = executions.flat();
  const handlers = new Set(
    executions.map(
      (execution) => execution.find((write) => !write.expires && !isIncidental(roleOf(write, false)))?.caller,
    ),
  );
  const isDeferred = ({ caller, isLate }: CommittedWrite): boolean => isLate || !handlers.has(caller);
  const prepared = records.flatMap((record) => record.prepared ?? []);
  const expectedIn = (part: Executions): readonly ExpectedWrite[] =>
    [...groupBy(part.flat(), ({ kind }) => kind).values()].flatMap(
      (alike) => expectedOf(alike, part, prepared, isDeferred, roleOf) ?? [],
    );
  const observed = expectedIn(executions);
  const outboxes = outboxesOf(observed, executions, isDeferred);
  const classified = observed.map((write) => ({
    ...write,
    exemption: write.exemption ?? servingReason(write, observed, outboxes),
  }));
  const writes = withPurpose(classified);
  return {
    writes: writes.map((write) => withPlan(write, plan)),
    outboxes: outboxes.filter(({ target }) => !plan.require.includes(target)),
    kinds: new Set(all.map(({ kind }) => kind)),
    unchecked: records.flatMap(({ unchecked }) => unchecked),
    requests: requestsOf(executions, writes, expectedIn),
    plan,
    roleOf,
    idle,
    isBackground,
  };
}

function requestsOf(
  executions: Executions,
  writes: readonly ExpectedWrite[],
  expectedIn: (part: Executions) => readonly ExpectedWrite[],
): Baseline['requests'] {
  const judged = new Set(writes.flatMap((write) => (isJudged(write) && !write.isDeferred ? write.kind : [])));
  const names = executions.map((execution) =>
    execution.flatMap(({ kind, request }) => (judged.has(kind) ? [request] : [])),
  );
  const isRegular = [...new Set(names.flat())].every(
    (name) => name !== null && names.every((own) => own.includes(name)),
  );
  if (!isRegular) return null;
  return new Map(
    [...new Set(executions.flat().flatMap(({ request }) => request ?? []))].map((name) => [
      name,
      expectedIn(executions.map((execution) => execution.filter(({ request, isLate }) => request === name && !isLate))),
    ]),
  );
}

/** A key also expires if another command of the execution sets its expiry, as after `INCR`. */
export function withExpiries(execution: readonly CommittedWrite[]): readonly CommittedWrite[] {
  const keyOf = ({ server, key }: CommittedWrite): string => `${server} ${key}`;
  const keys = new Set(execution.filter(({ expires }) => expires).map(keyOf));
  return execution.map((write) => (keys.has(keyOf(write)) ? { ...write, expires: true } : write));
}

/** A heartbeat rewrites one key, so a write to another key of its table is not background work. */
export function backgroundFilter(idle: Trace): (write: CommittedWrite) => boolean {
  const nameOf = ({ caller, kind }: CommittedWrite): string => `${caller} ${kind}`;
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
  alike: readonly CommittedWrite[],
  executions: Executions,
  prepared: readonly CommittedWrite[],
  isDeferred: (write: CommittedWrite) => boolean,
  roleOf: RoleOf,
): ExpectedWrite | null {
  const [first] = alike;
  if (first === undefined) return null;
  const remaining = executions.map((execution) => amountOf(remainingOf(execution), first.kind));
  const isTransient = remaining.every((amount) => amount === 0);
  if (isTransient && first.verb === 'update') return null;
  const amounts = isTransient ? executions.map((execution) => amountOf(execution, first.kind)) : remaining;
  const min = Math.min(...amounts);
  const statements = new Set(executions.map((execution) => execution.filter(({ kind }) => kind === first.kind).length));
  const keys = new Set(alike.map(({ key }) => key));
  const isShared = alike.every(isOverwrite) && keys.size <= min && (first.key !== undefined || !first.hasId);
  const contents = new Set(alike.map(contentOf));
  const isReset = prepared.some((write) => isSameTarget(write, first) && !contents.has(contentOf(write)));
  const isConstant = isShared && !isReset && !first.isTouch && first.value !== undefined && contents.size === keys.size;
  const roles = new Set(alike.map((write) => roleOf(write, isDeferred(write))));
  const [role = null] = roles.size === 1 ? roles : [];
  return {
    ...first,
    hasId: alike.every(({ hasId }) => hasId),
    min,
    max: Math.max(...amounts),
    isDeferred: alike.some(isDeferred),
    isTransient,
    statements: statements.size === 1 ? alike.length / executions.length : null,
    isSplit: executions.some(
      (execution) => new Set(execution.flatMap((write) => (write.kind === first.kind ? [write.commit] : []))).size > 1,
    ),
    isShared,
    isPrepared:
      first.store === 'sql' &&
      remainingOf(prepared).some((write) => write.verb === 'insert' && isSameTarget(write, first)),
    rowsMin: Math.min(...executions.map((execution) => matchedRows(execution, first.kind))),
    role,
    values: new Set(alike.map(({ value }) => value)),
    exemption: min === 0 ? irregular : alike.every(({ expires }) => expires) ? expiring : isConstant ? constant : null,
  };
}

/** A row that a worker updates may be its own outbox, unless a queue tells the worker about it. */
function outboxesOf(
  writes: readonly ExpectedWrite[],
  executions: Executions,
  isDeferred: (write: CommittedWrite) => boolean,
): readonly ExpectedWrite[] {
  const candidates = writes.flatMap((write) => {
    if (
      write.exemption !== null ||
      isIncidental(write.role) ||
      isCleanup(write) ||
      (write.verb !== 'insert' && !write.isTransient)
    )
      return [];
    const progress = executions
      .flatMap((execution) => execution.slice(execution.findIndex(({ kind }) => kind === write.kind)))
      .filter((later) => isSameTarget(later, write) && later.kind !== write.kind);
    const hasWorker = progress.some(isDeferred);
    return hasWorker || (progress.length > 0 && write.role === 'queue') ? { ...write, isDeferred: hasWorker } : [];
  });
  const queues = candidates.filter((write) => write.isTransient || write.role === 'queue');
  return queues.length > 0 ? queues : candidates;
}

/** Returns the exemption of a write that only serves other writes, or null. */
function servingReason(
  write: ExpectedWrite,
  all: readonly ExpectedWrite[],
  outboxes: readonly ExpectedWrite[],
): string | null {
  const outbox = outboxes.find((other) => isSameTarget(other, write));
  if (write.isPrepared && outbox === undefined) return null;
  if (isCleanup(write) || (write.isTransient && outbox?.isDeferred !== true)) return balanced;
  const isForwarded = write.store === 'http' && all.some((other) => other.caller === write.server && isJudged(other));
  return isForwarded ? `the writes of ${write.server} count instead` : null;
}

/** If everything looks like bookkeeping, the purpose of the action is what contains its id, or sets a fixed value. */
function withPurpose(writes: readonly ExpectedWrite[]): readonly ExpectedWrite[] {
  if (writes.some(isJudged)) return writes;
  const isPurpose = ({ exemption, hasId, min, isTransient, role }: ExpectedWrite): boolean =>
    (exemption === constant && !isIncidental(role)) || (hasId && min > 0 && !isTransient && exemption !== expiring);
  return writes.map((write) => (isPurpose(write) ? { ...write, exemption: null, role: null } : write));
}

function withPlan(write: ExpectedWrite, { accept, require }: AtomicPlan): ExpectedWrite {
  if (accept.includes(write.target)) return { ...write, exemption: accepted };
  return require.includes(write.target) && write.min > 0 ? { ...write, exemption: null, role: null } : write;
}

/** Returns the baseline after the loss of these kinds of writes has failed the action. */
export function withVital(baseline: Baseline, kinds: readonly string[]): Baseline {
  return {
    ...baseline,
    writes: baseline.writes.map((write) => (kinds.includes(write.kind) ? { ...write, isVital: true } : write)),
  };
}

/** Whether it is readable and compared, and no default answer excuses it. */
export function isJudged({ exemption, role, verb }: ExpectedWrite): boolean {
  return exemption === null && !isIncidental(role) && verb !== 'opaque';
}

export function requiredOf({ writes }: Baseline): readonly ExpectedWrite[] {
  return writes.filter(({ exemption, role, isVital }) => exemption === null && (isVital || !isIncidental(role)));
}

/** Whether it is the delete that cancels an earlier write in each execution. */
export function isCleanup({ isTransient, verb }: ExpectedWrite): boolean {
  return isTransient && verb === 'delete';
}
