/** Learns from executions without faults which writes an action must make, and which only accompany it. Pure. */

import { regularSites, sitesOf, type Trace } from '../call-sites.ts';
import { type Answers, mergedAnswers } from '../scenario/answers.ts';
import { backgroundOf, foreignTimers } from './background.ts';
import { deferredFilter, factsOf, withExemption, withExpiries, withOperations } from './classify.ts';
import { isIncidental, type RoleOf, roleByName } from './default-answers.ts';
import type { ExecutionRecord } from './journal.ts';
import type { BaselineFacts, ExpectedWrite, Queue, WriteFacts } from './model.ts';
import { unreadDatabaseOf } from './opaque-writes.ts';
import { queuesOf } from './queues.ts';
import { type Rule, rulingOn } from './rules/rule.ts';
import { ruleTable } from './rules/table.ts';
import {
  amountOf,
  type CommittedWrite,
  contentOf,
  insertedRowsIn,
  isOverwrite,
  isSameTarget,
  matchedRows,
  remainingOf,
  writesIn,
} from './writes.ts';

export interface Baseline extends BaselineFacts {
  readonly rules: readonly Rule[];
}

export interface BaselineOptions {
  readonly roleOf?: RoleOf | undefined;
  readonly rules?: readonly Rule[] | undefined;
  /** The scenario checks the data with `expect`. */
  readonly hasExpect?: boolean;
  /** The writes that recur independently of executions, and that `idle` may lack. */
  readonly timers?: readonly CommittedWrite[];
}

type Executions = readonly (readonly CommittedWrite[])[];

/** `idle` has the calls that the processes make by themselves. */
export function baselineOf(
  records: readonly ExecutionRecord[],
  idle: Trace,
  given: Answers,
  { roleOf = roleByName, rules = ruleTable, hasExpect = false, timers = [] }: BaselineOptions = {},
): Baseline {
  const plan = {
    ...given,
    ...withOperations(
      given,
      records.flatMap(({ writes }) => writes),
    ),
  };
  const { sites } = regularSites(records.map(({ unchecked }) => sitesOf(unchecked, idle)));
  const foreign = foreignTimers(timers, records);
  const background = backgroundOf(idle, sites, foreign);
  const executionsWith = (queues: readonly Queue[]): Executions =>
    records.map(({ writes }) =>
      withExpiries(writes.filter((write) => !isBackground(write, { rules, background, queues }))),
    );
  const whole = executionsWith([]);
  const isDeferred = deferredFilter(whole, roleOf);
  const prepared = records.flatMap((record) => record.prepared ?? []);
  // Some facts depend on which other writes are compared. The user's answers come last, so that they change no fact.
  const unanswered = <Facts extends WriteFacts>(write: Facts) => withExemption(write, mergedAnswers(), rules);
  const expectedIn = (part: Executions): readonly ExpectedWrite[] =>
    [...Map.groupBy(part.flat(), ({ kind }) => kind).values()]
      .flatMap((alike) => expectedOf(alike, part, prepared, isDeferred, roleOf) ?? [])
      .map((write) => unanswered({ ...write, isLeftToExpect: hasExpect && isInUnreadDatabase(write) }));
  const expected = expectedIn(whole);
  const queues = queuesOf({
    executions: records.map(({ writes }) =>
      writes.filter(({ verb, target }) => verb !== 'opaque' || !plan.require.includes(target)),
    ),
    expected,
    outboxes: outboxesOf(expected, whole, isDeferred),
    idle: [...writesIn(idle), ...foreign].filter(({ hasId }) => !hasId),
    isDeferred,
  });
  const executions = executionsWith(queues);
  const observed = expectedIn(executions);
  const outboxes = outboxesOf(observed, executions, isDeferred);
  const related = observed.map((write) => unanswered(withRelations(write, observed, outboxes)));
  const writes = withPurpose(related).map(unanswered);
  return {
    writes: writes.map((write) => withExemption(write, plan, rules)),
    outboxes: outboxes.filter(({ target }) => !plan.require.includes(target)),
    queues,
    kinds: new Set(executions.flat().map(({ kind }) => kind)),
    unchecked: records.flatMap(({ unchecked }) => unchecked),
    requests: requestsOf(executions, writes, expectedIn),
    plan,
    roleOf,
    idle,
    background,
    rules,
  };
}

/** Whether a rule takes it for work that its process also does while idle, or for a call to its queue. Its time plays no part. */
export function isBackground(
  write: CommittedWrite,
  { rules, background, queues }: Pick<Baseline, 'rules' | 'background' | 'queues'>,
): boolean {
  return rulingOn(rules, 'owner', { write, background, queues, mayBeLate: true })?.effect === 'ignore';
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

function isInUnreadDatabase({ origin }: CommittedWrite): boolean {
  return origin !== undefined && unreadDatabaseOf(origin) !== undefined;
}

/** Returns null for the updates of a transient row. */
function expectedOf(
  alike: readonly CommittedWrite[],
  executions: Executions,
  prepared: readonly CommittedWrite[],
  isDeferred: (write: CommittedWrite) => boolean,
  roleOf: RoleOf,
): Omit<ExpectedWrite, 'exemption'> | null {
  const [first] = alike;
  if (first === undefined) return null;
  const remaining = executions.map((execution) => amountOf(remainingOf(execution), first.kind));
  const isTransient = remaining.every((amount) => amount === 0);
  if (isTransient && first.verb === 'update') return null;
  const amounts = isTransient ? executions.map((execution) => amountOf(execution, first.kind)) : remaining;
  const min = Math.min(...amounts);
  const statements = new Set(executions.map((execution) => execution.filter(({ kind }) => kind === first.kind).length));
  const keys = new Set(alike.map(({ key }) => key));
  const isShared =
    alike.every(isOverwrite) &&
    insertedRowsIn(alike) < executions.length &&
    keys.size <= min &&
    (first.key !== undefined || !first.hasId);
  const contents = new Set(alike.map(contentOf));
  const isReset = prepared.some((write) => isSameTarget(write, first) && !contents.has(contentOf(write)));
  const isConstant = isShared && !isReset && !first.isTouch && first.value !== undefined && contents.size === keys.size;
  const roles = new Set(alike.map((write) => roleOf(write, isDeferred(write))));
  const [role = null] = roles.size === 1 ? roles : [];
  return {
    ...factsOf(first, role),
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
    isPrepared: remainingOf(prepared).some((created) =>
      alike.some((write) => changesCreated(write, created, isTransient)),
    ),
    rowsMin: Math.min(...executions.map((execution) => matchedRows(execution, first.kind))),
    values: new Set(alike.map(({ value }) => value)),
    isRegular: min > 0,
    alwaysExpires: alike.every(({ expires }) => expires),
    isConstant,
  };
}

/** `created` is a write of `prepare`. SQL does not show which rows a statement changes, so there the table decides. */
function changesCreated(write: CommittedWrite, created: CommittedWrite, isTransient: boolean): boolean {
  if (!isSameTarget(write, created) || (created.verb !== 'insert' && created.verb !== 'put')) return false;
  if (write.store === 'sql') return created.verb === 'insert' || (write.verb === 'delete' && !isTransient);
  // The delete of a member, such as the pop of a job, may take the one that the execution itself has added.
  const mayTakeOwn = isTransient && write.value !== undefined;
  return write.verb === 'delete' && write.key === created.key && !mayTakeOwn;
}

/**
 * Returns the inserts whose rows are changed or deleted later, by a worker or in a queue. An order that a worker marks as
 * sent is its own outbox, unless the action also pushes a job to a queue.
 */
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

/** Adds the facts that say whether a write only serves other writes. */
function withRelations(
  write: ExpectedWrite,
  all: readonly ExpectedWrite[],
  outboxes: readonly ExpectedWrite[],
): ExpectedWrite {
  const outbox = outboxes.find((other) => isSameTarget(other, write));
  return {
    ...write,
    isInOutbox: outbox !== undefined,
    isTemporary: isCleanup(write) || (write.isTransient && outbox?.isDeferred !== true),
    isForwarded: write.store === 'http' && all.some((other) => other.caller === write.server && isJudged(other)),
  };
}

/** If the rules excuse every write, the purpose of the action is what contains its id, or sets a fixed value. */
function withPurpose(writes: readonly ExpectedWrite[]): readonly ExpectedWrite[] {
  if (writes.some(isJudged)) return writes;
  const isPurpose = ({ exemption, hasId, isTransient, role }: ExpectedWrite): boolean =>
    (exemption?.id === 'constant' && !isIncidental(role)) || (hasId && !isTransient && exemption?.id !== 'expires');
  return writes.map((write) => ({ ...write, isPurpose: isPurpose(write) }));
}

/** Returns the baseline after the loss of these kinds of writes has failed the action. */
export function withVital(baseline: Baseline, kinds: readonly string[]): Baseline {
  return {
    ...baseline,
    writes: baseline.writes.map((write) => (kinds.includes(write.kind) ? { ...write, isVital: true } : write)),
  };
}

/** Whether it is readable and compared, and no default answer excuses it. */
function isJudged({ exemption, role, verb }: ExpectedWrite): boolean {
  return exemption === null && !isIncidental(role) && verb !== 'opaque';
}

/** Returns the writes that are compared, and whose loss no default answer allows. */
export function requiredOf({ writes, rules }: Baseline): readonly ExpectedWrite[] {
  const [answer, answers] = ['mayLose', mergedAnswers()] as const;
  return writes.filter(
    (write) =>
      write.exemption === null &&
      (write.isVital || rulingOn(rules, 'answer', { write, answer, answers, missing: [] })?.effect !== 'allow'),
  );
}

/** Whether it is the delete that cancels an earlier write in each execution. */
export function isCleanup({ isTransient, verb }: ExpectedWrite): boolean {
  return isTransient && verb === 'delete';
}
