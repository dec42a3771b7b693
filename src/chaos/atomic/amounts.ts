/** Counts what an execution has written, lacks and has doubled, beside the baseline. Pure. */

import type { Baseline } from './baseline.ts';
import { isIncidental } from './default-answers.ts';
import type { Amount, Amounts, ComparedExecution, OwnExecution } from './model.ts';
import { rulingOn } from './rules/rule.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf, isOverwrite, matchedRows, remainingOf } from './writes.ts';

export function ownExecutionOf(baseline: Baseline, execution: ComparedExecution): OwnExecution {
  const expected = new Map(baseline.writes.map((write) => [write.kind, write]));
  const isNovel = (write: CommittedWrite): boolean => {
    if (write.expires || write.verb === 'opaque' || isIncidental(baseline.roleOf(write, false))) return false;
    const usual = expected.get(write.kind);
    if (usual === undefined) return !baseline.kinds.has(write.kind);
    return isOverwrite(write) && usual.values.size <= usual.max && !usual.values.has(write.value);
  };
  const { rules, background, queues } = baseline;
  const writes = execution.writes.filter(
    (write) =>
      rulingOn(rules, 'owner', { write, background, queues, mayBeLate: expected.get(write.kind)?.isDeferred === true })
        ?.effect !== 'ignore',
  );
  return { ...execution, writes, novel: writes.filter(isNovel), remaining: remainingOf(writes) };
}

export function amountsOf(baseline: Baseline, execution: OwnExecution): Amounts {
  const { writes, remaining, hasSucceeded } = execution;
  const compared = baseline.writes.filter(
    (write) =>
      write.exemption === null || rulingOn(baseline.rules, 'exception', { write, baseline, execution }) !== null,
  );
  const rows = compared.map((write) => {
    const { kind, min, max } = write;
    const counted = write.isTransient ? writes : remaining;
    // Without the usual id, a write may be a repair or background work, so it counts only in favour of the execution.
    const written = amountOf(write.hasId ? counted.filter(({ hasId }) => hasId) : counted, kind);
    const possible = amountOf(counted, kind);
    const missing = min === max || possible === 0 || (write.isSplit && !hasSucceeded) ? min - possible : 0;
    // A delete by the execution's id must match all rows that `prepare` has inserted. Other statements may match older rows.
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
  const column = (name: 'written' | 'missing' | 'doubled'): readonly Amount[] =>
    rows.flatMap(({ write, [name]: amount }) => (amount > 0 ? { write, amount } : []));
  return { compared, written: column('written'), missing: column('missing'), doubled: column('doubled') };
}
