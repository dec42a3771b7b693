/** Finds the longest time in which no write was acknowledged, from the first write that a client asked for to the last, also across restores. */
import { Duration } from '../../../base/duration.ts';
import { sortedPlaces } from '../sort-numbers.ts';
import type { Verdict } from '../verdict.ts';
import { witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { operationFlag } from './tables.ts';

/** An acknowledged write. */
interface Write {
  readonly part: History;
  readonly operation: number;
}

/** The time between two acknowledged writes. Null stands for the beginning and the end, so it is both if there was no such write. */
interface Gap {
  readonly after: Write | null;
  readonly before: Write | null;
  readonly lengthMs: number;
}

/** Fails if there was a longer gap than `maxMs`; null allows any. Returns null if nobody asked for a write, nor for a limit. */
export function checkWriteGap(parts: readonly History[], maxMs: number | null): Verdict | null {
  if (parts.every(({ firstWriteMs, lastWriteMs }) => firstWriteMs > lastWriteMs))
    return maxMs === null ? null : { type: 'undecided', text: 'no client asked for a write' };
  const { after, before, lengthMs } = longestGap(parts);
  const length = Duration.fromMs(Math.round(lengthMs * 10) / 10);
  const text = `at most ${length} without an acknowledged write`;
  const ends = [after, before].filter((write) => write !== null);
  if (maxMs !== null && lengthMs > maxMs) {
    const witness = ends.flatMap(({ part, operation }) => witnessOf(part, [operation]));
    return { type: 'failed', code: 'write-gap', text, witness: witness.sort((a, b) => a.callMs - b.callMs) };
  }
  return ends.length > 0 ? { type: 'passed', text } : { type: 'undecided', text: 'no write was acknowledged' };
}

function longestGap(parts: readonly History[]): Gap {
  let longest: Gap = { after: null, before: null, lengthMs: Number.NEGATIVE_INFINITY };
  let after: Write | null = null;
  let fromMs = Math.min(...parts.map(({ firstWriteMs }) => firstWriteMs));
  for (const part of parts) {
    const { operations } = part;
    // Everything else sorts behind the last write.
    const returns = new Float64Array(operations.count).fill(Number.POSITIVE_INFINITY);
    for (let operation = 0; operation < operations.count; operation++)
      if (operations.has(operation, operationFlag.writeRequest)) returns[operation] = operations.returnOf(operation);
    for (const operation of sortedPlaces(returns)) {
      const toMs = returns[operation] as number;
      if (toMs === Number.POSITIVE_INFINITY) break;
      const write = { part, operation };
      if (toMs - fromMs > longest.lengthMs) longest = { after, before: write, lengthMs: toMs - fromMs };
      after = write;
      fromMs = toMs;
    }
  }
  // No write is possible during a restore, whether a client has asked for one or not.
  const lengthMs =
    Math.max(...parts.map(({ lastWriteMs, restoredMs }) => Math.max(lastWriteMs, restoredMs ?? lastWriteMs))) - fromMs;
  return lengthMs > longest.lengthMs ? { after, before: null, lengthMs } : longest;
}
