/**
 * Checks strict serializability with the help of revisions. They tell in which order the cluster says that it did everything, so it is enough to
 * check that this order agrees with the clients' clocks and explains all answers. That takes linear time.
 */

import { counted } from '../../../base/text/english.ts';
import type { Failed, Verdict } from '../verdict.ts';
import { witnessOf } from './describe.ts';
import type { History } from './history.ts';
import type { RevisionLedger } from './ledger.ts';
import type { RevisionOrder } from './revision-order.ts';
import { operationFlag } from './tables.ts';

export function checkSerializability(history: History, order: RevisionOrder, ledger: RevisionLedger): Verdict {
  if (ledger.failure !== null) return ledger.failure;
  const late = order.findLate();
  if (late === null)
    return (
      findBehindWatch(history, order) ?? {
        type: 'passed',
        text: `${counted(order.sorted.length, 'operation')} in the order of their revisions`,
      }
    );
  const { operations } = history;
  const [old, known] = [late.late, late.earlier].map((operation) => operations.revisionOf(operation));
  const text = `an operation was answered from revision ${old}, although a client had seen revision ${known} before it began`;
  return { type: 'failed', code: 'stale-answer', text, witness: witnessOf(history, [late.earlier, late.late]) };
}

/** Finds an operation that started after a watch had reported a revision, and is ordered before that revision. */
function findBehindWatch(history: History, { sorted, watched }: RevisionOrder): Failed | null {
  const { operations } = history;
  for (const operation of sorted) {
    if (operations.has(operation, operationFlag.mayBeOld)) continue;
    const [callMs, revision] = [operations.callOf(operation), operations.revisionOf(operation)];
    const reported = watched.revisionBefore(callMs);
    const found = operations.has(operation, operationFlag.write) ? revision - 1 : revision;
    if (found >= reported) continue;
    const text = `an operation was answered with revision ${revision}, although a watch had reported revision ${reported} before it began`;
    const witness = witnessOf(history, [operation], [watched.messageBefore(callMs)]);
    return { type: 'failed', code: 'stale-answer', text, witness };
  }
  return null;
}
