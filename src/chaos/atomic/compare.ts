/** Compares the writes of a run with the baseline: all are there once, or the action has failed and none remains. Pure. */

import { callName } from '../call-sites.ts';
import type { AtomicCode } from '../result/write-comparison.ts';
import { type Baseline, balanced, type ExpectedWrite, proceduresIn } from './baseline.ts';
import { bookkeepingReason, isNamedLikeQuantity, isNamedLikeQueue } from './bookkeeping.ts';
import type { RunRecord } from './journal.ts';
import { amountOf, isOverwrite, isSameTarget, type RunWrite, remainingOf } from './run-writes.ts';

export interface Amount {
  readonly write: ExpectedWrite;
  readonly amount: number;
}

export interface Difference {
  readonly code: AtomicCode;
  readonly written: readonly Amount[];
  readonly missing: readonly Amount[];
  /** The amounts beyond those of the baseline. */
  readonly doubled: readonly Amount[];
  /** Why it may be harmless, which makes it a note. Null for a violation. */
  readonly doubt: string | null;
}

export interface ComparedRun extends RunRecord {
  readonly hasSucceeded: boolean;
}

/** A run without its background work. */
interface OwnRun extends ComparedRun {
  readonly remaining: readonly RunWrite[];
  /** The writes that only the fault has brought about. */
  readonly novel: readonly RunWrite[];
}

export const optionalDoubt = 'the action succeeds without it, as with a cache or "last seen"';

/** Returns null if the run is atomic. */
export function compare(baseline: Baseline, compared: ComparedRun): Difference | null {
  const writes = compared.writes.filter((write) => !baseline.isBackground(write));
  const novel = writes.filter((write) => !baseline.kinds.has(write.kind) && bookkeepingReason(write, false) === null);
  const run = { ...compared, writes, novel, remaining: remainingOf(writes) };
  const amounts = amountsOf(baseline, run);
  const { written, missing, doubled } = amounts;
  const differences: Difference[] = [];
  if (doubled.length > 0)
    differences.push({ ...amounts, code: 'done-twice', doubt: doubtOfDoubled(doubled, baseline, run) });
  if (missing.length > 0 && (run.hasSucceeded || written.length > 0)) {
    const code = run.hasSucceeded ? 'not-done' : 'half-done';
    differences.push({ ...amounts, code, doubt: doubtOfMissing(amounts, baseline, run) });
  }
  const skipped = baseline.procedures.find((name) => !proceduresIn(run.unchecked).includes(name));
  if (skipped !== undefined && written.length > 0)
    differences.push({
      ...amounts,
      code: 'half-done',
      doubt: `${skipped} has not run: if it writes, the action is half done`,
    });
  return differences.find(({ doubt }) => doubt === null) ?? differences[0] ?? null;
}

type Amounts = Pick<Difference, 'written' | 'missing' | 'doubled'>;

function amountsOf(baseline: Baseline, run: OwnRun): Amounts {
  const { writes, remaining, hasSucceeded } = run;
  const compared = baseline.writes.filter(
    (write) => write.exemption === null || (write.exemption === balanced && hasLeftover(write, baseline, run)),
  );
  const rows = compared.map((write) => {
    const { kind, min, max } = write;
    const counted = write.isTransient ? writes : remaining;
    // Without the usual id, a write may be a repair or background work, so it counts only in favour of the run.
    const written = amountOf(write.hasId ? counted.filter(({ hasId }) => hasId) : counted, kind);
    const possible = amountOf(counted, kind);
    const missing = min === max || possible === 0 || (write.isSplit && !hasSucceeded) ? min - possible : 0;
    const inserts = counted.filter((other) => other.kind === kind && other.verb === 'insert');
    const repeated = amountOf(inserts.slice(write.statements ?? inserts.length), kind);
    return { write, written, missing, doubled: min === max ? written - max : repeated };
  });
  // A job may be lost or delivered twice, if its work is still done once.
  const isMadeUpFor = (at: number): boolean => {
    const work = rows.slice(at + 1).filter(({ write }) => write.isDeferred && !write.isTransient);
    return work.length > 0 && work.every(({ missing, doubled }) => missing <= 0 && doubled <= 0);
  };
  const column = (name: keyof Amounts): readonly Amount[] =>
    rows.flatMap(({ write, [name]: amount }, at) =>
      amount > 0 && (name === 'written' || !isJob(write, baseline) || !isMadeUpFor(at)) ? { write, amount } : [],
    );
  return { written: column('written'), missing: column('missing'), doubled: column('doubled') };
}

/** Whether the run has kept something in the target of `write` that a delete cancels in the runs without faults. */
function hasLeftover(write: ExpectedWrite, { writes }: Baseline, { remaining }: OwnRun): boolean {
  const creations = writes.filter(
    (other) => other.isTransient && other.verb !== 'delete' && isSameTarget(other, write),
  );
  return creations.some(({ kind, hasId }) => remaining.some((left) => left.kind === kind && (left.hasId || !hasId)));
}

function isJob(write: ExpectedWrite, { outboxes }: Baseline): boolean {
  return write.isTransient && outboxes.some(({ kind }) => kind === write.kind);
}

function doubtOfDoubled(doubled: readonly Amount[], baseline: Baseline, run: OwnRun): string | null {
  const doubts = doubled.map(({ write }) => {
    const alike = run.remaining.filter(({ kind }) => kind === write.kind);
    const keys = new Set(alike.map(({ key }) => key));
    if (isOverwrite(write) && (write.isDeferred || keys.size <= write.max) && write.values.has(alike.at(-1)?.value))
      return 'the last value is that of a run without faults';
    if (
      write.store === 'sql' &&
      write.verb === 'put' &&
      isOverwrite(write) &&
      write.hasId &&
      !isNamedLikeQuantity(write)
    )
      return "the upsert may only have rewritten the run's own row";
    if (isJob(write, baseline)) return 'the worker may recognize a job that it has done';
    const isUndone = write.isTransient ? !hasLeftover(write, baseline, run) : mayBeUndone(write, run);
    return isUndone ? undoneDoubt : null;
  });
  return doubts.includes(null) ? null : (doubts[0] ?? null);
}

const undoneDoubt = 'a later write may have undone it';

function doubtOfMissing({ written, missing }: Amounts, baseline: Baseline, run: OwnRun): string | null {
  if (run.isTruncated) return 'the run made more calls than the relay records';
  const usual = new Set([...baseline.unchecked, ...baseline.idle].map(callName));
  const unread = run.unchecked
    .filter((call) => !usual.has(callName(call)))
    .flatMap(({ caller, server, unchecked = [] }) => {
      // A timer of another process, or on another server, must not excuse the run.
      const isOnLink = ({ write }: Amount): boolean => write.caller === caller && write.server === server;
      return unchecked.filter(({ reason }) =>
        reason === 'outcome' ? missing.every(isOnLink) : [...written, ...missing].some(isOnLink),
      );
    })
    .at(0);
  if (unread !== undefined) return `the relay cannot read ${unread.what}`;
  if (!run.hasSucceeded && written.every(({ write }) => mayBeUndone(write, run))) return undoneDoubt;
  if (!run.hasSucceeded && written.every(({ write }) => write.isDeferred && !write.hasId && isOverwrite(write)))
    return "the worker's write may belong to an earlier run";
  const doubts = missing.map(({ write }) => {
    const outbox = pendingOutbox(write, baseline, run);
    if (outbox !== undefined) return `an entry in ${outbox.target} is left for later`;
    if (!run.hasSucceeded) return isAfterthought(write, written) ? 'it may be a cache or "last seen"' : null;
    if (write.mayBeOptional && written.length > 0) return optionalDoubt;
    const isReplaced = run.novel.some((other) => isSameTarget(other, write) && other.verb !== 'delete');
    return isReplaced ? `another write to ${write.target} may replace it` : null;
  });
  return doubts.includes(null) ? null : (doubts[0] ?? null);
}

/** Whether a missing write only overwrites shared data or a Redis key, after the run has stored rows of its own. */
function isAfterthought({ mayBeOptional, store }: ExpectedWrite, written: readonly Amount[]): boolean {
  const hasOwnRows = written.some(({ write }) => write.store === 'sql' && !write.mayBeOptional);
  return mayBeOptional && hasOwnRows && (store === 'sql' || store === 'redis');
}

/** Looks for a compensation: a refund, a cancelled order, stock that is put back, or a delete that may cascade. */
function mayBeUndone(write: ExpectedWrite, { writes, novel, hasSucceeded }: OwnRun): boolean {
  const alike = writes.filter(({ kind }) => kind === write.kind);
  const hasOtherValue = new Set(alike.map(({ value }) => value)).size > write.max;
  if (hasOtherValue && (write.isRelative || (isOverwrite(write) && !hasSucceeded))) return true;
  const firstAt = writes.findIndex(({ kind }) => kind === write.kind);
  const isOwnRow = (later: RunWrite): boolean =>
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
function pendingOutbox(missing: ExpectedWrite, baseline: Baseline, run: OwnRun): RunWrite | undefined {
  const { writes, outboxes } = baseline;
  const isPending = (outbox: ExpectedWrite): boolean => {
    const isEarlier = writes.findIndex(({ kind }) => kind === outbox.kind) < writes.indexOf(missing);
    if (!isEarlier || (outbox.isDeferred && !missing.isDeferred) || amountOf(run.remaining, outbox.kind) === 0)
      return false;
    const progress = writes.filter((write) => isSameTarget(write, outbox));
    return (
      outbox.isTransient ||
      progress.some(({ kind, min }) => amountOf(run.remaining, kind) !== min) ||
      run.novel.some((write) => isSameTarget(write, outbox))
    );
  };
  const isRetryEntry = (write: RunWrite): boolean =>
    (write.hasId || !write.isLate) &&
    write.verb === 'insert' &&
    (isNamedLikeQueue(write) || /retr[yi]|schedule|delayed/i.test(write.target));
  return outboxes.find(isPending) ?? remainingOf(run.novel).find(isRetryEntry);
}
