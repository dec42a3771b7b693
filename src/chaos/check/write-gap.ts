/** Finds the longest time in which no write was acknowledged, from the first write that a client asked for to the last. */
import { Duration } from '../../base/duration.ts';
import { witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { nobody } from './revision-order.ts';
import { sortedPlaces } from './sort-numbers.ts';
import { operationFlag } from './tables.ts';
import type { Verdict } from './verdict.ts';

/** The time between two acknowledged writes. `nobody` stands for the beginning and the end, so it is both if there was no such write. */
interface Gap {
  readonly after: number;
  readonly before: number;
  readonly lengthMs: number;
}

/** Fails if there was a longer gap than `maxMs`; null allows any. Returns null if nobody asked for a write, nor for a limit. */
export function checkWriteGap(history: History, maxMs: number | null): Verdict | null {
  if (history.firstWriteMs > history.lastWriteMs)
    return maxMs === null ? null : { type: 'undecided', text: 'no client asked for a write' };
  const { after, before, lengthMs } = longestGap(history);
  const length = Duration.fromMs(Math.round(lengthMs * 10) / 10);
  const text = `at most ${length} without an acknowledged write`;
  if (maxMs !== null && lengthMs > maxMs)
    return { type: 'failed', code: 'write-gap', text, witness: witnessOf(history, [after, before]) };
  const isAcknowledged = after !== nobody || before !== nobody;
  return isAcknowledged ? { type: 'passed', text } : { type: 'undecided', text: 'no write was acknowledged' };
}

function longestGap({ operations, firstWriteMs, lastWriteMs }: History): Gap {
  // Everything else sorts behind the last write.
  const returns = new Float64Array(operations.count).fill(Number.POSITIVE_INFINITY);
  for (let operation = 0; operation < operations.count; operation++)
    if (operations.has(operation, operationFlag.writeRequest)) returns[operation] = operations.returnOf(operation);
  let longest: Gap = { after: nobody, before: nobody, lengthMs: Number.NEGATIVE_INFINITY };
  let after = nobody;
  let fromMs = firstWriteMs;
  for (const operation of sortedPlaces(returns)) {
    const toMs = returns[operation] as number;
    if (toMs === Number.POSITIVE_INFINITY) break;
    if (toMs - fromMs > longest.lengthMs) longest = { after, before: operation, lengthMs: toMs - fromMs };
    after = operation;
    fromMs = toMs;
  }
  const lengthMs = lastWriteMs - fromMs;
  return lengthMs > longest.lengthMs ? { after, before: nobody, lengthMs } : longest;
}
