/** Counts what an execution has written, lacks and has doubled, beside the baseline. Pure. */

import type { Baseline, ExpectedWrite } from './baseline.ts';
import { balanced, expiring, withExpiries } from './baseline.ts';
import { isIncidental } from './default-answers.ts';
import type { ExecutionRecord } from './journal.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf, isOverwrite, isSameTarget, matchedRows, remainingOf } from './writes.ts';

export interface Amount {
  readonly write: ExpectedWrite;
  readonly amount: number;
}

export interface Amounts {
  readonly written: readonly Amount[];
  readonly missing: readonly Amount[];
  /** The amounts beyond those of the baseline. */
  readonly doubled: readonly Amount[];
}

export interface ComparedExecution extends ExecutionRecord {
  readonly hasSucceeded: boolean;
}

/** An execution without its background work. */
export interface OwnExecution extends ComparedExecution {
  readonly remaining: readonly CommittedWrite[];
  /** The new kinds of writes, and the new states, that only the fault has brought about. */
  readonly novel: readonly CommittedWrite[];
}

export function ownExecutionOf(baseline: Baseline, execution: ComparedExecution): OwnExecution {
  const expected = new Map(baseline.writes.map((write) => [write.kind, write]));
  // An opaque write has no id or value, so only its time tells it from that of a slow timer.
  const isTimer = ({ verb, isLate, kind }: CommittedWrite): boolean =>
    verb === 'opaque' && isLate && !expected.get(kind)?.isDeferred;
  const isNovel = (write: CommittedWrite): boolean => {
    if (write.expires || write.verb === 'opaque' || isIncidental(baseline.roleOf(write, false))) return false;
    const usual = expected.get(write.kind);
    if (usual === undefined) return !baseline.kinds.has(write.kind);
    return isOverwrite(write) && usual.values.size <= usual.max && !usual.values.has(write.value);
  };
  const writes = execution.writes.filter((write) => !baseline.isBackground(write) && !isTimer(write));
  return { ...execution, writes, novel: writes.filter(isNovel), remaining: remainingOf(writes) };
}

export function amountsOf(baseline: Baseline, execution: OwnExecution): Amounts {
  const { writes, remaining, hasSucceeded } = execution;
  const lasting = baseline.plan.isStrict ? withLostExpiry(baseline, execution) : [];
  const compared = baseline.writes.filter(
    (write) =>
      write.exemption === null ||
      (write.exemption === expiring && lasting.some((left) => isSameTarget(left, write))) ||
      (write.exemption === balanced && hasLeftover(write, baseline, execution)),
  );
  const rows = compared.map((write) => {
    const { kind, min, max } = write;
    const counted = write.isTransient ? writes : remaining;
    // Without the usual id, a write may be a repair or background work, so it counts only in favour of the execution.
    const written = amountOf(write.hasId ? counted.filter(({ hasId }) => hasId) : counted, kind);
    const possible = amountOf(counted, kind);
    const missing = min === max || possible === 0 || (write.isSplit && !hasSucceeded) ? min - possible : 0;
    // Only the rows of its own id are known not to depend on older data.
    const lacksRows =
      write.isPrepared && write.hasId && write.verb !== 'insert' && matchedRows(writes, kind) < write.rowsMin;
    const inserts = counted.filter((other) => other.kind === kind && other.verb === 'insert');
    const repeated = amountOf(inserts.slice(write.statements ?? inserts.length), kind);
    return {
      write,
      written,
      missing: Math.max(missing, Number(lacksRows)),
      doubled: min === max ? written - max : repeated,
    };
  });
  // A job may be lost or delivered twice, if its work is still done once.
  const isMadeUpFor = (at: number): boolean => {
    const work = rows
      .slice(at + 1)
      .filter(({ write }) => write.isDeferred && !write.isTransient && !isIncidental(write.role));
    return work.length > 0 && work.every(({ missing, doubled }) => missing <= 0 && doubled <= 0);
  };
  const column = (name: keyof Amounts): readonly Amount[] =>
    rows.flatMap(({ write, [name]: amount }, at) =>
      amount > 0 && (name === 'written' || !isJob(write, baseline) || !isMadeUpFor(at)) ? { write, amount } : [],
    );
  return { written: column('written'), missing: column('missing'), doubled: column('doubled') };
}

/** Returns the keys with the execution's id that it has left without their usual expiry. A shared key may still have an older one. */
function withLostExpiry(baseline: Baseline, { writes }: OwnExecution): readonly CommittedWrite[] {
  const kinds = new Set(baseline.writes.flatMap(({ kind, exemption }) => (exemption === expiring ? kind : [])));
  return remainingOf(withExpiries(writes)).filter(({ kind, hasId, expires }) => kinds.has(kind) && hasId && !expires);
}

/** Whether the execution has kept something in the target of `write` that a delete cancels in the executions without faults. */
export function hasLeftover(write: ExpectedWrite, { writes }: Baseline, { remaining }: OwnExecution): boolean {
  const creations = writes.filter(
    (other) => other.isTransient && other.verb !== 'delete' && isSameTarget(other, write),
  );
  return creations.some(({ kind, hasId }) => remaining.some((left) => left.kind === kind && (left.hasId || !hasId)));
}

export function isJob(write: ExpectedWrite, { outboxes }: Baseline): boolean {
  return write.isTransient && outboxes.some(({ kind }) => kind === write.kind);
}
