/** Runs all checkers on a history. */

import { checkHashes } from './hashes.ts';
import type { History } from './history.ts';
import { checkLeases } from './leases.ts';
import type { Ledger } from './ledger.ts';
import { checkLinearizability } from './linearizability.ts';
import { checkLocks } from './locks.ts';
import { checkLostWrites } from './lost-writes.ts';
import { replay } from './replay.ts';
import { RevisionOrder } from './revision-order.ts';
import { checkSerializability } from './serializability.ts';
import { operationFlag, stepType } from './tables.ts';
import type { Verdict } from './verdict.ts';
import { checkWatches } from './watches.ts';
import { checkWriteGap } from './write-gap.ts';

/** What was checked, and the result. */
export interface Finding {
  readonly check: string;
  readonly verdict: Verdict;
}

export interface CheckLimits {
  /** The longest time without an acknowledged write. Null allows any. */
  readonly writeGapMs: number | null;
}

/** Returns the findings of all checkers that have something to check. A history that shows nothing gets an undecided finding of its own. */
export function checkHistory(history: History, { writeGapMs }: CheckLimits): readonly Finding[] {
  const order = new RevisionOrder(history);
  const ledger = replay(history, order);
  const verdicts: Readonly<Record<string, Verdict | null>> = {
    ...checkOrder(history, order, ledger),
    'lost writes': checkLostWrites(history),
    watches: checkWatches(history, order, ledger),
    leases: checkLeases(history, ledger),
    locks: checkLocks(history),
    hashes: checkHashes(history),
    'write gap': checkWriteGap(history, writeGapMs),
  };
  const findings = Object.entries(verdicts).flatMap(([check, verdict]) =>
    verdict === null ? [] : [{ check, verdict }],
  );
  const hasAnswers = history.outcomes.ok > 0;
  // Events and hashes can be checked without any answer to an operation.
  if (hasAnswers ? findings.length > 0 : history.events.count > 0 || verdicts['hashes'] !== null) return findings;
  const text = hasAnswers ? 'no operation shows anything that can be checked' : 'no operation has succeeded';
  return [{ check: 'history', verdict: { type: 'undecided', text } }, ...findings];
}

/** If the answers have revisions, their order is verified. Otherwise this searches for a possible order, one key at a time. */
function checkOrder(history: History, order: RevisionOrder, ledger: Ledger): Readonly<Record<string, Verdict | null>> {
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
