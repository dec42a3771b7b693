/** What became of the writes of the gentle load, on the time axis of the timeline and in words. Pure. */
import { slowWriteMs, type WriteFacts } from '../../chaos/load/write-facts.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import { type Axis, type Cell, columnOf, joined } from './axis.ts';
import { type Line, padTo, span } from './line.ts';

/** A client may notice a broken connection this much sooner than the supervisor sees that the leader is gone. */
const noticedMs = 50;

/** The outcomes, the worst last. */
const outcomes = ['acknowledged', 'slow', 'pending', 'failed'] as const;
type Outcome = (typeof outcomes)[number];

const cells: Readonly<Record<Outcome, Cell>> = {
  acknowledged: ['▁', 'good'],
  slow: ['▅', 'warn'],
  pending: ['·', 'warn'],
  failed: ['×', 'bad'],
};

/** A write without a response may still succeed or fail. Returns null while it is younger than a slow one. */
function outcomeOf({ atMs, tookMs, isFailed }: WriteFacts, nowMs: number): Outcome | null {
  if (isFailed) return 'failed';
  if (tookMs === null) return nowMs - atMs > slowWriteMs ? 'pending' : null;
  return tookMs > slowWriteMs ? 'slow' : 'acknowledged';
}

/** Returns a row with the worst outcome of the writes sent in each slot, or null if there were none in the time that the axis shows. */
export function writesLine(writes: readonly WriteFacts[], axis: Axis, labelWidth: number, nowMs: number): Line | null {
  const worst = new Array<number>(axis.columns).fill(-1);
  for (let at = writes.length - 1; at >= 0; at--) {
    const write = writes[at];
    if (write === undefined || write.atMs < axis.fromMs) break;
    const outcome = write.atMs < axis.toMs ? outcomeOf(write, nowMs) : null;
    const column = columnOf(write.atMs, axis);
    if (outcome !== null) worst[column] = Math.max(worst[column] ?? -1, outcomes.indexOf(outcome));
  }
  if (worst.every((one) => one < 0)) return null;
  const row = worst.map((one): Cell => {
    const outcome = outcomes[one];
    return outcome === undefined ? [' ', 'text'] : cells[outcome];
  });
  return [span(padTo('load', labelWidth), 'dim'), ...joined(row)];
}

/**
 * Says what the time without a leader before a new one has cost: how many writes that were under way then were slow, are pending, or failed.
 * Returns an empty text if there were none.
 */
export function costText(
  writes: readonly WriteFacts[],
  { atMs, downtimeMs }: Extract<RunEvent, { type: 'leader-changed' }>,
  nowMs: number,
): string {
  const lostMs = atMs - (downtimeMs ?? 0) - noticedMs;
  const hit = writes
    // A write that was slow before the loss has another cause, such as the previous election.
    .filter((write) => write.atMs >= lostMs - slowWriteMs)
    .filter((write) => write.atMs <= atMs && write.atMs + (write.tookMs ?? nowMs - write.atMs) >= lostMs)
    .map((write) => outcomeOf(write, nowMs));
  const count = (outcome: Outcome) => hit.filter((one) => one === outcome).length;
  const costly = outcomes.filter((one) => one !== 'acknowledged');
  const total = costly.reduce((sum, one) => sum + count(one), 0);
  const parts = costly.flatMap((one) => (count(one) > 0 ? [`${count(one)} ${one}`] : []));
  return parts.length === 0 ? '' : `${parts.join(', ')} ${total === 1 ? 'write' : 'writes'}`;
}
