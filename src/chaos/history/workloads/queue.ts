/**
 * Checks a queue: every acknowledged value comes out, once, and not before one that was enqueued earlier. A dequeue without an answer may
 * have taken one value. One that finds nothing counts only at the end, because most queues answer so while they fail over.
 */

import { counted } from '../../../base/text/english.ts';
import { shown } from '../fields.ts';
import type { Verdict } from '../verdict.ts';
import { andMore, failed, keyText, undecided } from './describe.ts';
import {
  answered,
  byUniqueValue,
  type KeyHistory,
  mayHaveChanged,
  type Objections,
  type Operation,
} from './history.ts';
import { Sweep, sortedBy } from './sweep.ts';

interface Queue extends KeyHistory {
  /** The enqueues that may have happened, by their values. */
  readonly enqueues: ReadonlyMap<unknown, Operation>;
  /** The dequeues that have returned a value, and the same by that value. */
  readonly deliveries: readonly Operation[];
  readonly deliveriesOf: ReadonlyMap<unknown, readonly Operation[]>;
  readonly unanswered: readonly Operation[];
}

/** What the order of the values shows. */
interface Order {
  /** The first value that was overtaken and never came, and the first that came late. */
  lost: Verdict | null;
  reordered: Verdict | null;
  /** How many values came late because a dequeue without an answer had taken them before. */
  redelivered: number;
}

export function checkQueue(history: KeyHistory): Objections {
  const { key, operations, allow } = history;
  const enqueues = byUniqueValue(operations.filter(mayHaveChanged));
  if (enqueues === null) return { values: undecided(`give each enqueue to ${keyText(key)} a unique value`) };
  const deliveries = answered(operations, 'dequeue').filter(({ answer }) => answer !== null);
  const unanswered = operations.filter(({ type, outcome }) => type === 'dequeue' && outcome === 'unknown');
  const queue = {
    ...history,
    enqueues,
    deliveries,
    deliveriesOf: Map.groupBy(deliveries, (delivery) => delivery.answer),
    unanswered,
  };
  const order = allow.includes('reordered') ? null : orderOf(queue);
  return {
    ...(!allow.includes('lost') && { 'lost values': lostValue(queue, order) }),
    'invented values': inventedValue(queue),
    ...(!allow.includes('repeated') && { 'repeated values': repeatedValue(queue) }),
    ...(order !== null && { 'queue order': order.reordered }),
  };
}

function inventedValue({ key, operations, enqueues, deliveries }: Queue): Verdict | null {
  const wrong = deliveries.find(({ answer, returnMs }) => (enqueues.get(answer)?.callMs ?? Infinity) > returnMs);
  if (wrong === undefined) return null;
  const text = `${shown(wrong.answer)} came out of ${keyText(key)}, but nobody had enqueued it`;
  return failed('unwritten-value', text, [wrong, operations.find(({ value }) => value === wrong.answer)]);
}

function repeatedValue({ key, enqueues, deliveriesOf }: Queue): Verdict | null {
  const repeated = [...deliveriesOf.values()].filter(({ length }) => length > 1);
  const [first, second] = repeated[0] ?? [];
  if (first === undefined) return null;
  const text = `${shown(first.answer)}${andMore(repeated.length)} came out of ${keyText(key)} twice`;
  return failed('value-repeated', text, [enqueues.get(first.answer), first, second]);
}

function lostValue(queue: Queue, order: Order | null): Verdict | null {
  const skipped = order?.lost ?? null;
  const { key, operations, finals, deliveriesOf, unanswered } = queue;
  const missing = answered(operations, 'enqueue').filter(({ value }) => !deliveriesOf.has(value));
  if (missing[0] === undefined) return null;
  const text = `${shown(missing[0].value)}${andMore(missing.length)} never came out of ${keyText(key)}`;
  const empty = finals.findLast(({ answer }) => answer === null);
  if (empty === undefined) return skipped ?? undecided(`${text}, but no dequeue has found it empty in the end`);
  const doubt = `${counted(unanswered.length, 'dequeue')} had no answer`;
  if (missing.length > unanswered.length - (order?.redelivered ?? 0))
    return failed('write-lost', unanswered.length === 0 ? text : `${text}, and only ${doubt}`, [missing[0], empty]);
  return skipped ?? undecided(`${text}, but ${doubt}, which may explain that: run again, or raise load.settleWithin`);
}

/**
 * When a value has come out, all that were acknowledged before its enqueue must be out too. Those that are not each use up the earliest
 * dequeue without an answer, if that can have taken them.
 */
function orderOf(queue: Queue): Order {
  const { key, operations, allow, enqueues, deliveries, deliveriesOf, unanswered } = queue;
  const acknowledged = new Sweep(answered(operations, 'enqueue'), ({ returnMs }) => returnMs);
  const found: Order = { lost: null, reordered: null, redelivered: 0 };
  let used = 0;
  for (const delivery of sortedBy(deliveries, ({ returnMs }) => returnMs)) {
    const later = enqueues.get(delivery.answer);
    const isInTime = (dequeue: Operation | undefined) => dequeue !== undefined && dequeue.callMs <= delivery.returnMs;
    acknowledged.before(later?.callMs ?? 0, (earlier) => {
      const own = deliveriesOf.get(earlier.value)?.[0];
      if (own === undefined ? allow.includes('lost') : isInTime(own)) return;
      const text = `${shown(delivery.answer)} came out of ${keyText(key)} before ${shown(earlier.value)}`;
      const witness = [earlier, later, delivery, own];
      if ((own === undefined || allow.includes('repeated')) && isInTime(unanswered[used])) {
        used++;
        if (own !== undefined) found.redelivered++;
      } else if (own === undefined) found.lost ??= failed('write-lost', `${text}, which never came out`, witness);
      else found.reordered ??= failed('queue-order', `${text}, which was enqueued first`, witness);
    });
  }
  return found;
}
