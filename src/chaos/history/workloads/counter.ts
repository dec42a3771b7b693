/** Checks a counter that begins at 0: each read lies between what was acknowledged before it and what was tried until its end. */
import type { Verdict } from '../verdict.ts';
import { failed, keyText } from './describe.ts';
import { lostForGood } from './final-state.ts';
import { answered, type KeyHistory, mayHaveChanged, type Objections, type Operation } from './history.ts';
import { Sweep, sortedBy } from './sweep.ts';

/** The sums of the positive and of the negative amounts up to an add. */
interface Sums {
  readonly up: number;
  readonly down: number;
  readonly last?: Operation;
}

const zero: Sums = { up: 0, down: 0 };

export function checkCounter(history: KeyHistory): Objections {
  const adds = history.operations.filter(mayHaveChanged);
  const reads = answered(history.operations, 'read');
  const onlyGrows = history.consistency === 'linearizable' && adds.every(({ value }) => Number(value) >= 0);
  const counter = outOfBounds(history, adds, reads) ?? (onlyGrows ? goingBack(history.key, reads) : null);
  // With negative amounts, a low total may also be an add that was applied twice.
  const losses = onlyGrows ? history.finals.map((read) => lostAdds(history.key, adds, read)) : [];
  return { counter, ...lostForGood(losses) };
}

function lostAdds(key: string, adds: readonly Operation[], finalRead: Operation): Verdict | null {
  const { up, last } = acknowledgedBefore(adds, [finalRead]).get(finalRead) ?? zero;
  if (last === undefined || Number(finalRead.answer) >= up) return null;
  const text = `acknowledged adds to ${keyText(key)} were lost: they total ${up}, but it is ${finalRead.answer} in the end`;
  return failed('write-lost', text, [last, finalRead]);
}

function outOfBounds(history: KeyHistory, adds: readonly Operation[], reads: readonly Operation[]): Verdict | null {
  const { key, finals, consistency } = history;
  const acknowledged = acknowledgedBefore(adds, reads);
  let tried = zero;
  let next = 0;
  for (const read of sortedBy(reads, ({ returnMs }) => returnMs)) {
    for (let add = adds[next]; add !== undefined && add.callMs <= read.returnMs; add = adds[++next])
      tried = plus(tried, add);
    const mayLag = consistency === 'eventual' && !finals.includes(read);
    const certain = mayLag ? zero : (acknowledged.get(read) ?? zero);
    const [least, value, most] = [certain.up + tried.down, Number(read.answer), tried.up + certain.down];
    if (value >= least && value <= most) continue;
    const bound = value < least ? `at least ${least}` : `at most ${most}`;
    const text = `${keyText(key)} was ${value}, but the adds until then total ${bound}`;
    return failed('counter-bounds', text, [value < least ? certain.last : tried.last, read]);
  }
  return null;
}

function acknowledgedBefore(adds: readonly Operation[], reads: readonly Operation[]): ReadonlyMap<Operation, Sums> {
  const returns = new Sweep(adds, ({ returnMs }) => returnMs);
  const byRead = new Map<Operation, Sums>();
  let sums = zero;
  for (const read of reads) {
    returns.before(read.callMs, (add) => {
      sums = plus(sums, add);
    });
    byRead.set(read, sums);
  }
  return byRead;
}

function plus({ up, down }: Sums, add: Operation): Sums {
  const amount = Number(add.value);
  return { up: up + Math.max(amount, 0), down: down + Math.min(amount, 0), last: add };
}

function goingBack(key: string, reads: readonly Operation[]): Verdict | null {
  const returns = new Sweep(reads, ({ returnMs }) => returnMs);
  let highest: Operation | undefined;
  for (const read of reads) {
    returns.before(read.callMs, (earlier) => {
      if (Number(earlier.answer) >= Number(highest?.answer ?? 0)) highest = earlier;
    });
    if (highest !== undefined && Number(read.answer) < Number(highest.answer))
      return failed('stale-answer', `${keyText(key)} went back from ${highest.answer} to ${read.answer}`, [
        highest,
        read,
      ]);
  }
  return null;
}
