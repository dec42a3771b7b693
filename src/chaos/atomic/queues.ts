/**
 * The job queues that workers use through unreadable calls, and what an execution shows about the end of its job. Pure.
 *
 * The work of a job is the worker's regular writes, apart from those to the queue. An unreadable statement or script of
 * the worker is a call to the queue if it changes the table of the jobs, if it precedes the work and also occurs while
 * idle, or if it follows the work and also precedes it. The completion is the first such call, or write to that table,
 * that follows the work and differs from the claims and the polls.
 */

import type { TracedCall } from '../../faults/model/call.ts';
import { isIncidental } from './default-answers.ts';
import type { ComparedExecution, ExpectedWrite, Queue } from './model.ts';
import { unreadStatementOf } from './opaque-writes.ts';
import { type CommittedWrite, isSameStatement, isSameTarget, writesIn } from './writes.ts';

/** What the executions without faults have shown. */
interface Observed {
  /** With their background work. */
  readonly executions: readonly (readonly CommittedWrite[])[];
  readonly expected: readonly ExpectedWrite[];
  readonly outboxes: readonly ExpectedWrite[];
  /** The writes that the processes make without any execution. */
  readonly idle: readonly CommittedWrite[];
  readonly isDeferred: (write: CommittedWrite) => boolean;
}

/**
 * - `completed`: the worker has made the call that completes a job, and the server has acknowledged it.
 * - `open`: it has not.
 * - `ambiguous`: its completion cannot be told from a retry.
 */
export type JobState = 'completed' | 'open' | 'ambiguous';

/** Ids and counters gain digits, which changes the size of a call by up to this. An error message or a due time adds more. */
const growthBytesMax = 8;

/** Returns a queue for each worker whose jobs are queued, claimed or completed with unreadable calls. */
export function queuesOf(observed: Observed): readonly Queue[] {
  const writes = observed.executions.flat();
  // A process that the action sends a request to works for that request.
  const isOfWorker = (write: CommittedWrite): boolean =>
    observed.isDeferred(write) && (write.isLate || !writes.some(({ server }) => server === write.caller));
  return [...Map.groupBy(writes.filter(isOfWorker), ({ caller }) => caller)].flatMap(
    ([worker, own]) => queueOf(worker, own.filter(isUnreadStatement), observed) ?? [],
  );
}

function queueOf(worker: string, unread: readonly CommittedWrite[], observed: Observed): Queue | null {
  const { executions, outboxes, idle, isDeferred } = observed;
  const effects = effectsOf(worker, observed);
  const table = queueTableOf(effects, unread, observed);
  const isState = (write: CommittedWrite): boolean => table !== undefined && isSameTarget(table, write);
  const work = effects.filter((write) => !isState(write) && !outboxes.some((outbox) => isSameTarget(outbox, write)));

  const isWork = (write: CommittedWrite): boolean => work.some(({ kind }) => kind === write.kind);
  const worked = executions.filter((writes) => writes.some(isWork));
  const before = worked.map((writes) => writes.slice(0, writes.findIndex(isWork)));
  const after = worked.map((writes) => writes.slice(writes.findLastIndex(isWork) + 1));
  const polls = idle.filter((write) => write.caller === worker && isUnreadStatement(write));
  const isInEach = (parts: Observed['executions'], { kind }: CommittedWrite): boolean =>
    parts.length > 0 && parts.every((part) => part.some((write) => write.kind === kind && write.caller === worker));
  // It changes the table of the jobs, or it claims a job before the work, or it completes a job after the work.
  const goesToQueue = (call: CommittedWrite): boolean =>
    (table !== undefined && isInTableOf(call, table)) ||
    (isInEach(before, call) && polls.some(({ kind }) => kind === call.kind)) ||
    (isInEach(after, call) && (isInEach(before, call) || polls.some(({ server }) => server === call.server)));
  const calls = unread.filter(goesToQueue);
  if (calls.length === 0 && table === undefined) return null;

  const isPoll = (write: CommittedWrite): boolean => polls.some((poll) => isAlike(poll, write));
  const isEnqueue = (write: CommittedWrite): boolean =>
    isState(write) || (write.verb === 'opaque' && (table ?? calls[0])?.server === write.server && !isPoll(write));
  // A readable update can claim and complete a job with the same columns, because its values tell the two apart.
  const isCompletion = (write: CommittedWrite): boolean =>
    isState(write) ||
    (calls.includes(write) && !isPoll(write) && !before.flat().some((other) => isAlike(other, write)));
  return {
    worker,
    calls: [...calls, ...polls.filter(({ kind }) => calls.some((call) => call.kind === kind))],
    handlerCalls: inEach(executions.map((writes) => writes.filter((write) => !isDeferred(write)))),
    states: effects.filter(isState),
    work,
    enqueue: inEach(before).find(isEnqueue) ?? null,
    completion: inEach(after).find(isCompletion) ?? null,
  };
}

/** Returns the kinds of data that a worker writes for each execution, in their order. */
function effectsOf(worker: string, { expected, idle }: Observed): readonly ExpectedWrite[] {
  return expected.filter(
    (write) =>
      write.caller === worker &&
      write.isDeferred &&
      write.isRegular &&
      !write.alwaysExpires &&
      !isIncidental(write.role) &&
      !isUnreadStatement(write) &&
      !idle.some((other) => isSameTarget(other, write)),
  );
}

/** Returns a write to the table that holds the jobs, if a part of their life there is unreadable. */
function queueTableOf(
  effects: readonly ExpectedWrite[],
  unread: readonly CommittedWrite[],
  { expected, outboxes }: Observed,
): ExpectedWrite | undefined {
  const [claim] = effects.slice(0, 1).filter(({ verb }) => verb === 'update');
  const table = [...outboxes, claim].find((write) => write && unread.some((call) => isInTableOf(call, write)));
  if (table !== undefined || claim === undefined) return table;
  // The worker updates a row first and deletes it last, and only an unreadable call of the action can have inserted it.
  const last = effects.at(-1);
  const isQueuedUnread =
    expected.some((write) => !write.isDeferred && isUnreadStatement(write) && write.server === claim.server) &&
    !expected.some((write) => !write.isDeferred && isSameTarget(write, claim));
  return isQueuedUnread && last?.verb === 'delete' && isSameTarget(last, claim) ? claim : undefined;
}

function isUnreadStatement(write: CommittedWrite): boolean {
  return unreadStatementOf(write) !== undefined;
}

/** Returns the statements that each part has, in the order of their last occurrence. */
function inEach([first = [], ...others]: Observed['executions']): readonly CommittedWrite[] {
  return first.filter(
    (write) =>
      first.findLast((other) => isSameStatement(other, write)) === write &&
      others.every((part) => part.some((other) => isSameStatement(other, write))),
  );
}

function isInTableOf(call: CommittedWrite, write: CommittedWrite): boolean {
  return call.server === write.server && unreadStatementOf(call)?.table === write.target;
}

function isAlike(a: CommittedWrite, b: CommittedWrite): boolean {
  const sizeOf = (write: CommittedWrite): number => unreadStatementOf(write)?.valueBytes ?? 0;
  return isSameStatement(a, b) && Math.abs(sizeOf(a) - sizeOf(b)) <= growthBytesMax;
}

/** A process that handles the action and is its worker too may queue the job with the same kind of call. */
export function isQueueCall(write: CommittedWrite, { worker, calls, handlerCalls }: Queue): boolean {
  return (
    write.caller === worker &&
    calls.some(({ kind }) => kind === write.kind) &&
    !handlerCalls.some((call) => isSameStatement(call, write))
  );
}

/** Returns the state of the job that should have made a missing write. Null unless it was queued, and a fault has hit its worker. */
export function jobStateOf(missing: ExpectedWrite, queue: Queue, execution: ComparedExecution): JobState | null {
  const { worker, enqueue, completion } = queue;
  const { calls = [], isFaulted = false } = execution;
  const hit = calls.find(({ caller, effect }) => caller === worker && effect !== undefined);
  // A fault on a process or a link marks no call.
  const mayBeHit = hit !== undefined || (isFaulted && calls.every(({ effect }) => effect === undefined));
  const isQueued = enqueue === null || writesIn(calls).some((write) => isSameStatement(write, enqueue));
  if (missing.caller !== worker || !missing.isDeferred || !mayBeHit || !isQueued) return null;
  if (completion === null) return 'ambiguous';
  // The worker does not hold the job after such a fault, so a completion is that of an earlier job.
  if (hit !== undefined && (hit.effect?.type === 'kill-caller' || isStep(hit, queue))) return 'open';

  const later = calls.slice(hit === undefined ? 0 : calls.indexOf(hit) + 1).filter(({ caller }) => caller === worker);
  const writes = writesIn(later);
  const steps = writes.filter(
    (write) => isQueueCall(write, queue) || queue.states.some((state) => isSameTarget(state, write)),
  );
  // An unusual call before the completion may have queued a retry as a new job. In a table, that would be a readable insert.
  const isUsual = (step: CommittedWrite | undefined): boolean =>
    step?.verb !== 'opaque' || queue.states.length > 0 || queue.calls.some((call) => isAlike(call, step));
  const completions = steps.filter((step, at) => completes(step, completion, queue) && isUsual(steps[at - 1]));
  const otherJobs = writes.filter(({ kind }) => kind === missing.kind).length / (missing.statements ?? 1);
  if (completions.length > otherJobs) return 'completed';
  const alike = steps.filter((step) => step.verb === 'opaque' && isSameStatement(step, completion));
  return hit === undefined || alike.length > otherJobs ? 'ambiguous' : 'open';
}

function completes(step: CommittedWrite, completion: CommittedWrite, { states }: Queue): boolean {
  const state = states.find(({ kind }) => kind === step.kind);
  const hasUsualValue = state === undefined || state.values.size > state.max || step.value === completion.value;
  return isAlike(step, completion) && hasUsualValue && step.origin?.responseBytes !== null;
}

/** Whether the call queues, claims or ends a job. */
function isStep({ server, unchecked = [], committed = [] }: TracedCall, { calls, states }: Queue): boolean {
  const targets = [...unchecked.map(({ what }) => what), ...committed.map(({ target }) => target)];
  return [...calls, ...states].some((write) => write.server === server && targets.includes(write.target));
}
