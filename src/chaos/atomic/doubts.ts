/** Finds the reason why the wire cannot decide a difference. A difference without one is a finding. Pure. */

import { callName } from '../call-sites.ts';
import type { Answer, Answers } from '../scenario/answers.ts';
import { mergedAnswers } from '../scenario/answers.ts';
import type { Amount, Amounts, OwnExecution } from './amounts.ts';
import { hasLeftover, isJob } from './amounts.ts';
import type { Baseline, ExpectedWrite } from './baseline.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf, isOverwrite, isSameTarget, remainingOf } from './writes.ts';

export interface Doubt {
  readonly type: 'job' | 'opaque' | 'undone' | 'upsert' | 'leftover' | 'requests' | 'response';
  /** Completes "missing orders, but". */
  readonly text: string;
  /** The answers that declare the difference harmless. */
  readonly answers: Answers;
}

type Reason = Pick<Doubt, 'type' | 'text'>;

const undone: Reason = { type: 'undone', text: 'a later write may have undone it' };

export function doubtOfDoubled({ doubled }: Amounts, baseline: Baseline, execution: OwnExecution): Doubt | null {
  return doubtOfAll(doubled, 'mayRepeat', baseline, (write) => {
    if (write.verb === 'opaque') return unreadable(write.target);
    if (isJob(write, baseline) || (write.role === 'queue' && write.verb === 'insert'))
      return { type: 'job', text: 'it may be another job, or one that the worker recognizes' };
    const alike = execution.remaining.filter(({ kind }) => kind === write.kind);
    const hasUsualRows = write.isDeferred || new Set(alike.map(({ key }) => key)).size <= write.max;
    if (isOverwrite(write) && hasUsualRows && write.values.has(alike.at(-1)?.value))
      return { type: 'undone', text: 'the last value is that of an execution without faults' };
    if (isOverwrite(write) && write.store === 'sql' && write.verb === 'put' && write.hasId)
      return { type: 'upsert', text: "the upsert may only have rewritten the execution's own row" };
    return (write.isTransient ? !hasLeftover(write, baseline, execution) : mayBeUndone(write, execution))
      ? undone
      : null;
  });
}

/** It is enough if all that is missing is in doubt, or all that a failed execution has left behind. */
export function doubtOfMissing(amounts: Amounts, baseline: Baseline, execution: OwnExecution): Doubt | null {
  const unread = unreadIn(amounts, baseline, execution);
  const ofMissing = doubtOfAll(amounts.missing, 'mayLose', baseline, (write) => {
    const job = storedJobFor(write, baseline, execution);
    if (job !== undefined) return { type: 'job', text: `a job in ${job.target} may be left for later` };
    if (write.verb === 'opaque' || unread !== undefined) return unreadable(unread ?? write.target);
    const isReplaced =
      execution.hasSucceeded && execution.novel.some((other) => isSameTarget(other, write) && other.verb !== 'delete');
    return isReplaced ? { type: 'undone', text: `another write to ${write.target} may replace it` } : null;
  });
  if (ofMissing !== null || execution.hasSucceeded) return ofMissing;
  // If no write has the id, its absence from an entry says nothing.
  const storesId = baseline.writes.some(({ hasId }) => hasId);
  return doubtOfAll(amounts.written, 'mayRemain', baseline, (write) => {
    if (write.verb === 'opaque') return unreadable(write.target);
    // The delete may have removed the new row instead of the one of `prepare`.
    const isCancelled = write.isPrepared && !execution.remaining.some((left) => isSameTarget(left, write));
    if (isCancelled || mayBeUndone(write, execution)) return undone;
    const isLeftover =
      !write.hasId &&
      (isOverwrite(write) ||
        (write.verb === 'insert' && storesId) ||
        (write.verb === 'delete' && write.store === 'redis'));
    return isLeftover
      ? { type: 'leftover', text: "it lacks the action's id, so it may only accompany the request" }
      : null;
  });
}

export function doubtOfRequests({ written }: Amounts, baseline: Baseline): Doubt | null {
  const text = "that may be the whole work of one request, and the command's requests cannot be told apart";
  return doubtOfAll(written, 'mayRemain', baseline, () => ({ type: 'requests', text }));
}

export function doubtOfWorker({ missing }: Amounts, baseline: Baseline): Doubt | null {
  const text = 'the command may have ended before the request that starts this work';
  return doubtOfAll(missing, 'mayLose', baseline, () => ({ type: 'requests', text }));
}

export function doubtOfResponse({ missing }: Amounts, baseline: Baseline): Doubt | null {
  const text =
    'its request got a status of success with a body that may report the error; if so, let the command stop there';
  return doubtOfAll(missing, 'mayLose', baseline, () => ({ type: 'response', text }));
}

/** Returns null if any of the writes is not in doubt, or the user requires it. */
function doubtOfAll(
  amounts: readonly Amount[],
  answer: Answer,
  { plan }: Baseline,
  reasonOf: (write: ExpectedWrite) => Reason | null,
): Doubt | null {
  const doubts: Doubt[] = [];
  for (const { write } of amounts) {
    const reason = plan.isStrict && plan.require.includes(write.target) ? null : reasonOf(write);
    if (reason === null) return null;
    const key = answer === 'mayLose' && reason.type === 'job' ? 'comesLater' : answer;
    doubts.push({ ...reason, answers: mergedAnswers({ [key]: [write.target] }) });
  }
  const weakest = doubts.find(({ type }) => type === 'leftover') ?? doubts[0];
  return weakest === undefined ? null : { ...weakest, answers: mergedAnswers(...doubts.map(({ answers }) => answers)) };
}

function unreadable(what: string): Reason {
  return { type: 'opaque', text: `the relay cannot read ${what}` };
}

/** Returns an unreadable call that only this execution has made, and that may have made the missing writes. */
function unreadIn({ written, missing }: Amounts, baseline: Baseline, execution: OwnExecution): string | undefined {
  if (execution.isTruncated) return 'so many calls';
  const usual = new Set([...baseline.unchecked, ...baseline.idle].map(callName));
  return execution.unchecked
    .filter((call) => !usual.has(callName(call)))
    .flatMap(({ caller, server, unchecked = [] }) => {
      // A timer of another process, or on another server, must not excuse the execution.
      const isOnLink = ({ write }: Amount): boolean => write.caller === caller && write.server === server;
      return unchecked.filter(({ reason }) =>
        reason === 'outcome' ? missing.every(isOnLink) : [...written, ...missing].some(isOnLink),
      );
    })
    .at(0)?.what;
}

/** Looks for a compensation: a refund, a cancelled order, stock that is put back, or a delete that may cascade. */
function mayBeUndone(write: ExpectedWrite, { writes, novel, hasSucceeded }: OwnExecution): boolean {
  const alike = writes.filter(({ kind }) => kind === write.kind);
  const hasOtherValue = new Set(alike.map(({ value }) => value)).size > write.max;
  if (hasOtherValue && (write.isRelative || (isOverwrite(write) && !hasSucceeded))) return true;
  const firstAt = writes.findIndex(({ kind }) => kind === write.kind);
  const isOwnRow = (later: CommittedWrite): boolean =>
    writes.some((other) => other.verb === 'insert' && isSameTarget(other, later));
  return novel.some((later) => {
    if (later.server !== write.server || writes.indexOf(later) < firstAt) return false;
    if (later.target === write.target)
      return later.verb !== 'delete' || write.verb !== 'insert' || write.store !== 'sql';
    if (write.store === 'http') return true;
    return write.store === 'sql' && write.verb === 'insert' && later.verb !== 'insert' && isOwnRow(later);
  });
}

/** Returns an unfinished entry from which the application can still make the missing write. */
export function storedJobFor(
  missing: ExpectedWrite,
  baseline: Baseline,
  execution: OwnExecution,
): CommittedWrite | undefined {
  const { writes, outboxes } = baseline;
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
  const isExtraJob = ({ role, verb, kind, max }: ExpectedWrite): boolean =>
    role === 'queue' && verb === 'insert' && amountOf(execution.remaining, kind) > max;
  const isNewEntry = ({ verb, hasId, isLate }: CommittedWrite): boolean => verb === 'insert' && (hasId || !isLate);
  const mayHaveQueued = ({ verb, isDeferred, kind, min }: ExpectedWrite): boolean =>
    missing.isDeferred && verb === 'opaque' && !isDeferred && min > 0 && amountOf(execution.writes, kind) >= min;
  return (
    outboxes.find(isPending) ??
    writes.find(isExtraJob) ??
    remainingOf(execution.novel).find(isNewEntry) ??
    writes.find(mayHaveQueued)
  );
}
