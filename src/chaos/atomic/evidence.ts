/** Looks in the writes of an execution for the evidence that the rules ask for. Pure. */

import type { TracedCall } from '../../faults/model/call.ts';
import { callName } from '../call-sites.ts';
import { withExpiries } from './classify.ts';
import { isIncidental } from './default-answers.ts';
import type { Amount, Amounts, BaselineFacts, ExpectedWrite, OwnExecution, Queue, WriteFacts } from './model.ts';
import { isQueueCall, jobStateOf } from './queues.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf, contentOf, insertedRowsIn, isOverwrite, isSameTarget, remainingOf, writesIn } from './writes.ts';

/**
 * Whether the execution has left a key of this pattern without its usual expiry. Only keys with the execution's id count,
 * because a shared key may still have the expiry of an earlier execution.
 */
export function hasLostExpiry(write: ExpectedWrite, baseline: BaselineFacts, { writes }: OwnExecution): boolean {
  const kinds = new Set(baseline.writes.flatMap(({ kind, exemption }) => (exemption?.id === 'expires' ? kind : [])));
  return remainingOf(withExpiries(writes)).some(
    (left) => kinds.has(left.kind) && left.hasId && !left.expires && isSameTarget(left, write),
  );
}

/** Whether the execution has kept something in the target of `write` that a delete cancels in the executions without faults. */
export function hasLeftover(write: ExpectedWrite, { writes }: BaselineFacts, { remaining }: OwnExecution): boolean {
  const creations = writes.filter(
    (other) => other.isTransient && other.verb !== 'delete' && isSameTarget(other, write),
  );
  return creations.some(({ kind, hasId }) => remaining.some((left) => left.kind === kind && (left.hasId || !hasId)));
}

/** Whether it stores a job that is deleted when its work is done. */
export function isJob(write: ExpectedWrite, { outboxes }: BaselineFacts): boolean {
  return write.isTransient && outboxes.some(({ kind }) => kind === write.kind);
}

/** Whether workers write something after the job, and all of that is there exactly once. */
export function isWorkDoneOnce(
  job: ExpectedWrite,
  { compared, missing, doubled }: Amounts,
  { background }: BaselineFacts,
): boolean {
  const work = compared
    .slice(compared.indexOf(job) + 1)
    .filter(({ isDeferred, isTransient, role }) => isDeferred && !isTransient && !isIncidental(role))
    .filter((write) => !background.hasWrite(write));
  return work.length > 0 && ![...missing, ...doubled].some(({ write }) => work.includes(write));
}

/** Whether a repeated overwrite has ended with a usual value, as a status does that goes from `failed` to `paid`. */
export function hasUsualLastValue(write: ExpectedWrite, { remaining }: OwnExecution): boolean {
  const alike = remaining.filter(({ kind }) => kind === write.kind);
  const hasUsualRows = write.isDeferred || new Set(alike.map(({ key }) => key)).size <= write.max;
  return isOverwrite(write) && hasUsualRows && write.values.has(alike.at(-1)?.value);
}

/** Whether the execution has made this kind of write with more different keys or values than usual. */
function hasOtherContent({ kind, max }: ExpectedWrite, { remaining }: OwnExecution): boolean {
  return new Set(remaining.filter((write) => write.kind === kind).map(contentOf)).size > max;
}

/** Whether the server has reported more new rows for this kind of upsert than an execution has statements. */
export function insertsMoreRows({ kind, max }: ExpectedWrite, { remaining }: OwnExecution): boolean {
  return insertedRowsIn(remaining.filter((write) => write.kind === kind)) > max;
}

/** Whether the same statement was repeated with the same values, and the wire does not show the effect of that. */
export function isRepeatedAmbiguously(
  write: ExpectedWrite,
  ambiguity: CommittedWrite['ambiguity'],
  execution: OwnExecution,
): boolean {
  const alike = execution.writes.filter(({ kind }) => kind === write.kind);
  return alike.some((one) => one.ambiguity === ambiguity) && !hasOtherContent(write, execution);
}

/** Whether it updates a table that `prepare` has filled, and the usual delete from that table is missing. */
export function isBesideMissingDelete(write: WriteFacts, missing: readonly Amount[]): boolean {
  const isUpdate = write.verb === 'update' || write.verb === 'put';
  return (
    write.isPrepared &&
    isUpdate &&
    missing.some((other) => other.write.verb === 'delete' && isSameTarget(other.write, write))
  );
}

/** Returns an unreadable call that only this execution has made, and that may have made the missing writes. */
export function unreadCallIn(
  { written, missing }: Amounts,
  baseline: BaselineFacts,
  execution: OwnExecution,
): string | undefined {
  if (execution.isTruncated) return 'so many calls';
  const usual = new Set([...baseline.unchecked, ...baseline.idle].map(callName));
  return execution.unchecked
    .filter((call) => !usual.has(callName(call)) && !isBackgroundCall(call, baseline))
    .flatMap(({ caller, server, unchecked = [] }) => {
      // A timer of another process, or on another server, must not excuse the execution.
      const isOnLink = ({ write }: Amount): boolean => write.caller === caller && write.server === server;
      return unchecked.filter(({ reason }) =>
        reason === 'outcome' ? missing.every(isOnLink) : [...written, ...missing].some(isOnLink),
      );
    })
    .at(0)?.what;
}

function isBackgroundCall(call: TracedCall, { background, queues }: BaselineFacts): boolean {
  const isBackground = (write: CommittedWrite): boolean =>
    background.hasTimer(write) || queues.some((queue) => isQueueCall(write, queue));
  return writesIn([call]).some((write) => write.verb === 'opaque' && isBackground(write));
}

/** Looks for a compensation: a refund, a cancelled order, stock that is put back, or a delete that may cascade. */
export function mayBeUndone(write: ExpectedWrite, { writes, novel, hasSucceeded }: OwnExecution): boolean {
  const alike = writes.filter(({ kind }) => kind === write.kind);
  // The same statement with another value: `stock + 1` after `stock - 1`, or a failed action that restores a status.
  const hasOtherValue = new Set(alike.map(({ value }) => value)).size > write.max;
  if (hasOtherValue && (write.isRelative || (isOverwrite(write) && !hasSucceeded))) return true;
  const firstAt = writes.findIndex(({ kind }) => kind === write.kind);
  const isSqlInsert = write.store === 'sql' && write.verb === 'insert';
  const isOwnRow = (later: CommittedWrite): boolean =>
    writes.some((other) => other.verb === 'insert' && isSameTarget(other, later));
  return novel.some((later) => {
    if (later.server !== write.server || writes.indexOf(later) < firstAt) return false;
    // The same table or key: stock is put back. `remainingOf` has already subtracted a delete from an SQL insert.
    if (later.target === write.target) return !(isSqlInsert && later.verb === 'delete');
    // Another URL of the same service: POST /refunds after POST /charges.
    if (write.store === 'http') return true;
    // Another table that this execution has inserted into: a cancelled order, or a delete that cascades.
    return isSqlInsert && later.verb !== 'insert' && isOwnRow(later);
  });
}

/** Whether `comesLater` names the write. The states of a job come with its work, so it is enough to name all of that. */
export function mayComeLater(write: ExpectedWrite, { plan, queues }: BaselineFacts): boolean {
  const isNamed = ({ target }: CommittedWrite): boolean => plan.comesLater.includes(target);
  const isStateOfNamedWork = ({ states, work }: Queue): boolean =>
    states.some(({ kind }) => kind === write.kind) && work.length > 0 && work.every(isNamed);
  return isNamed(write) || (!plan.require.includes(write.target) && queues.some(isStateOfNamedWork));
}

/** Returns an unfinished entry from which the application can still make the missing write. */
export function storedJobFor(
  missing: ExpectedWrite,
  baseline: BaselineFacts,
  execution: OwnExecution,
): CommittedWrite | undefined {
  const { writes, outboxes, background } = baseline;
  // The usual job is stored, and has not reached its usual last state.
  const isPending = (outbox: ExpectedWrite): boolean => {
    const isEarlier = writes.findIndex(({ kind }) => kind === outbox.kind) < writes.indexOf(missing);
    if (!isEarlier || (outbox.isDeferred && !missing.isDeferred) || amountOf(execution.remaining, outbox.kind) === 0)
      return false;
    const progress = writes.filter((write) => isSameTarget(write, outbox));
    return (
      outbox.isTransient ||
      progress.some(({ kind, min }) => amountOf(execution.remaining, kind) !== min) ||
      execution.novel.some((write) => isSameTarget(write, outbox))
    );
  };
  // The queue has one job more than usual, such as a retry.
  const isExtraJob = ({ role, verb, kind, max }: ExpectedWrite): boolean =>
    role === 'queue' && verb === 'insert' && amountOf(execution.remaining, kind) > max;
  // The fault has caused an insert into another table, such as one of failed requests.
  const isNewEntry = ({ verb, hasId, isLate }: CommittedWrite): boolean => verb === 'insert' && (hasId || !isLate);
  // A worker's write is missing, and the action has made its usual unreadable call, such as a job library's script.
  const mayHaveQueued = ({ verb, isDeferred, kind, min }: ExpectedWrite): boolean =>
    missing.isDeferred && verb === 'opaque' && !isDeferred && min > 0 && amountOf(execution.writes, kind) >= min;
  const completed = baseline.queues.find((queue) => jobStateOf(missing, queue, execution) === 'completed');
  const isCompleted = (outbox: ExpectedWrite): boolean =>
    completed?.states.some((state) => isSameTarget(state, outbox)) === true;
  return (
    outboxes.find((outbox) => isPending(outbox) && !isCompleted(outbox)) ??
    writes.find(isExtraJob) ??
    remainingOf(execution.novel).find(isNewEntry) ??
    // An unreadable link on which the process also polls is in use anyway, so it is not a sign of a job.
    writes.find((write) => completed === undefined && mayHaveQueued(write) && !background.hasWrite(write))
  );
}

/** Returns the queue in which the job for a missing write may still be, after a fault on its worker. */
export function unfinishedJobFor(
  missing: ExpectedWrite,
  { queues }: BaselineFacts,
  execution: OwnExecution,
): Queue | undefined {
  return queues.find((queue) => ['open', 'ambiguous'].includes(jobStateOf(missing, queue, execution) ?? ''));
}
