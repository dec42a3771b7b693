/** Runs all checkers on a history. */

import { sortedPlaces } from '../sort-numbers.ts';
import { type CheckLimits, type Finding, findingsOf, type Verdict, type Verdicts } from '../verdict.ts';
import { checkWriteGap } from '../write-gap.ts';
import { witnessOf } from './describe.ts';
import { checkHashes } from './hashes.ts';
import type { History } from './history.ts';
import { checkLeases } from './leases.ts';
import type { RevisionLedger } from './ledger.ts';
import { checkLinearizability } from './linearizability.ts';
import { checkLocks } from './locks.ts';
import { checkLostWrites } from './lost-writes.ts';
import { replay } from './replay.ts';
import { RevisionOrder } from './revision-order.ts';
import { checkSerializability } from './serializability.ts';
import { operationFlag, stepType } from './tables.ts';
import { checkWatches } from './watches.ts';

/** Returns the findings of all checkers that have something to check. A history that shows nothing gets an undecided finding of its own. */
export function checkHistory(history: History, limits: CheckLimits): readonly Finding[] {
  const { parts } = history;
  const findings = findingsOf({ ...joined(parts.map(checkPart)), 'write gap': writeGapOf(parts, limits) });
  const hasAnswers = history.allOutcomes.ok > 0;
  // Events and hashes can be checked without any answer to an operation.
  const hasOthers = parts.some(({ events }) => events.count > 0) || findings.some(({ check }) => check === 'hashes');
  if (hasAnswers ? findings.length > 0 : hasOthers) return findings;
  const text = hasAnswers
    ? 'the history has no operation that can be checked: add reads and writes'
    : 'no operation has succeeded';
  return [{ check: 'history', verdict: { type: 'undecided', text } }, ...findings];
}

function checkPart(history: History): Verdicts {
  const order = new RevisionOrder(history);
  const ledger = replay(history, order);
  return {
    ...checkOrder(history, order, ledger),
    'lost writes': checkLostWrites(history),
    watches: checkWatches(history, order, ledger),
    leases: checkLeases(history, ledger),
    locks: checkLocks(history),
    hashes: checkHashes(history),
  };
}

/** Gives each check the worst verdict of any part. Its text says which part that is, because nothing is checked across a restore. */
function joined(parts: readonly Verdicts[]): Verdicts {
  const restores = parts.length - 1;
  if (restores === 0) return parts[0] ?? {};
  const nameOf = (at: number) =>
    `${at === 0 ? 'before' : 'after'} ${restores === 1 ? 'the restore' : `restore ${Math.max(1, at)}`}`;
  const all = parts.flatMap((part, at) =>
    findingsOf(part).map(({ check, verdict }) => ({
      check,
      verdict: { ...verdict, text: `${nameOf(at)}: ${verdict.text}` },
    })),
  );
  const worstOf = (name: string): Verdict => {
    const verdicts = all.flatMap(({ check, verdict }) => (check === name ? [verdict] : []));
    const bad = verdicts.find(({ type }) => type === 'failed') ?? verdicts.find(({ type }) => type === 'undecided');
    const shown = verdicts.length > 3 ? [...verdicts.slice(0, 1), { text: '…' }, ...verdicts.slice(-1)] : verdicts;
    return bad ?? { type: 'passed', text: shown.map(({ text }) => text).join('; ') };
  };
  return Object.fromEntries([...new Set(all.map(({ check }) => check))].map((check) => [check, worstOf(check)]));
}

/** If the answers have revisions, their order is verified. Otherwise this searches for a possible order, one key at a time. */
function checkOrder(history: History, order: RevisionOrder, ledger: RevisionLedger): Verdicts {
  const { count, unordered } = countKeyOperations(history);
  const guided = checkSerializability(history, order, ledger);
  // Watches, leases and locks can contradict the order, even if no operation on a key has an answer.
  if (guided.type === 'failed') return { serializability: guided };
  if (count === 0) return {};
  return unordered === 0 ? { serializability: guided } : { linearizability: checkLinearizability(history) };
}

/** Counts the answered operations on keys, and those among them whose answers had no revision. */
function countKeyOperations({ operations, steps }: History): { readonly count: number; readonly unordered: number } {
  let count = 0;
  let unordered = 0;
  for (let operation = 0; operation < operations.count; operation++) {
    const isOnKeys = steps.typeOf(operations.firstStepOf(operation)) <= stepType.otherwise;
    if (!isOnKeys || operations.has(operation, operationFlag.unknown)) continue;
    count++;
    if (operations.revisionOf(operation) === 0) unordered++;
  }
  return { count, unordered };
}

/** The write gap is the only check that spans restores. */
function writeGapOf(parts: readonly History[], limits: CheckLimits): Verdict | null {
  if (parts.every(({ firstWriteMs, lastWriteMs }) => firstWriteMs > lastWriteMs))
    return limits.writeGapMs === null ? null : { type: 'undecided', text: 'no client sent a write' };
  const fromMs = Math.min(...parts.map(({ firstWriteMs }) => firstWriteMs));
  // No write is possible during a restore, whether or not a client tries.
  const toMs = Math.max(...parts.map(({ lastWriteMs, restoredMs }) => Math.max(lastWriteMs, restoredMs ?? -Infinity)));
  const acknowledged = acknowledgedWrites(parts);
  return checkWriteGap(
    { fromMs, toMs, acknowledged, witnessOf: ({ part, operation }) => witnessOf(part, [operation]) },
    limits,
  );
}

function* acknowledgedWrites(parts: readonly History[]) {
  for (const part of parts) {
    const { operations } = part;
    // Other operations sort behind the last write.
    const returns = new Float64Array(operations.count).fill(Infinity);
    for (let operation = 0; operation < operations.count; operation++)
      if (operations.has(operation, operationFlag.writeRequest)) returns[operation] = operations.returnOf(operation);
    for (const operation of sortedPlaces(returns)) {
      const returnMs = returns[operation] ?? Infinity;
      if (returnMs === Infinity) break;
      yield { part, operation, returnMs };
    }
  }
}
