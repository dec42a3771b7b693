/** Compares two overlapping runs with controls, in which the same runs follow each other. Pure. */

import { counted } from '../../base/english.ts';
import { groupBy } from '../../base/group-by.ts';
import { withExpiries } from '../atomic/baseline.ts';
import { isIncidental, roleByName } from '../atomic/default-answers.ts';
import type { RunWrite } from '../atomic/run-writes.ts';
import { isSameTarget } from '../atomic/run-writes.ts';
import type { RaceDifference } from '../result/race.ts';
import type { Answers } from '../scenario/answers.ts';

/** What two runs have left. */
export interface PairRecord {
  readonly successes: number;
  readonly writes: readonly RunWrite[];
}

const shownMax = 3;

interface Excess {
  readonly target: string;
  readonly inRow: string;
  readonly overlapping: string;
}

/** Returns null if some order of the runs explains what they have left. */
export function compareRace(
  controls: readonly PairRecord[],
  pair: PairRecord,
  answers: Answers,
  roleOf = roleByName,
): RaceDifference | null {
  const [doubled, lost]: readonly [Excess[], Excess[]] = [[], []];
  const expiring = withExpiries(pair.writes);
  for (const writes of groupBy(expiring, ({ server, target }) => `${server} ${target}`).values()) {
    const [first] = writes;
    if (first === undefined) continue;
    const { target } = first;
    const usual = controls.map((control) => control.writes.filter((write) => isSameTarget(write, first)));
    const isForwarded = first.store === 'http' && pair.writes.some(({ caller }) => caller === first.server);
    const compared = writes.filter(
      (write) =>
        answers.require.includes(target) || !(isForwarded || write.expires || isIncidental(roleOf(write, true))),
    );
    // What few controls write comes from an error log or a timer. Half are enough, because the two orders can differ.
    if (
      compared.length === 0 ||
      answers.accept.includes(target) ||
      2 * usual.filter(({ length }) => length > 0).length < usual.length
    )
      continue;
    if (!answers.mayRepeat.includes(target)) doubled.push(...excessIn(target, compared, usual));
    if (!answers.mayLose.includes(target)) lost.push(...equalValuesIn(target, compared, usual));
  }
  const successesMax = Math.max(...controls.map(({ successes }) => successes));
  const excesses = [...doubled, ...lost];
  const isIntended = pair.writes.some(
    ({ target }) =>
      [...answers.accept, ...answers.mayRepeat].includes(target) &&
      controls.every((control) => rowsOf(control.writes, target) < rowsOf(pair.writes, target)),
  );
  if (excesses.length === 0 && (pair.successes <= successesMax || isIntended)) return null;
  const shown = excesses.slice(0, shownMax);
  return {
    code: doubled.length === 0 && lost.length > 0 ? 'lost-update' : 'done-twice',
    targets: [...new Set(excesses.map(({ target }) => target))],
    inRow: [successText(successesMax), ...shown.map(({ inRow }) => inRow)].join(', '),
    overlapping: [successText(pair.successes), ...shown.map(({ overlapping }) => overlapping)].join(', '),
  };
}

type Controls = readonly (readonly RunWrite[])[];

function excessIn(target: string, writes: readonly RunWrite[], controls: Controls): readonly Excess[] {
  // A debit that is put back is a second relative update, with a value that no control has.
  const known = new Set(controls.flat().map(({ value }) => value));
  const relative = (all: readonly RunWrite[]): readonly RunWrite[] =>
    all.filter(({ isRelative, verb }) => isRelative && verb !== 'opaque');
  const mayBeUndone =
    new Set(relative(writes).map(({ value }) => value)).size > 1 &&
    relative(writes).some(({ value }) => !known.has(value));
  const measures = [
    {
      amountOf: (all: readonly RunWrite[]) => rowsOf(all, target),
      text: (count: number) =>
        writes[0]?.verb === 'send'
          ? `${target} ×${count}`
          : `${counted(count, writes[0]?.store === 'sql' ? 'row' : 'item')} in ${target}`,
    },
    {
      amountOf: (all: readonly RunWrite[]) => (mayBeUndone ? 0 : relative(all).length),
      text: (count: number) => `${counted(count, 'update')} of ${target}`,
    },
  ];
  return measures.flatMap(({ amountOf, text }) => {
    const [max, amount] = [Math.max(0, ...controls.map(amountOf)), amountOf(writes)];
    return amount > max ? { target, inRow: text(max), overlapping: text(amount) } : [];
  });
}

/** Counts the rows, keys and messages that the writes add. Whether an SQL upsert has added a row is unknown. */
function rowsOf(all: readonly RunWrite[], target: string): number {
  const writes = all.filter((write) => write.target === target);
  const sum = (...verbs: readonly RunWrite['verb'][]): number =>
    writes.reduce((total, { verb, count }) => total + (verbs.includes(verb) ? count : 0), 0);
  const created = new Set(writes.flatMap(({ verb, key }) => (verb === 'insert' ? [key] : [])));
  const keys = new Set(
    writes.flatMap(({ verb, store, key }) => (verb === 'put' && store !== 'sql' && !created.has(key) ? [key] : [])),
  );
  return sum('insert', 'send') + keys.size - sum('delete');
}

/** A refused run writes fewer values, and a retried one writes as many different ones as the controls. */
function equalValuesIn(target: string, writes: readonly RunWrite[], controls: Controls): readonly Excess[] {
  const byColumn = (all: readonly RunWrite[]) =>
    groupBy(
      all.flatMap(({ columnValues = [] }) => columnValues),
      ([column]) => column,
    );
  const distinct = (values: NonNullable<RunWrite['columnValues']>): number =>
    new Set(values.map(([, value]) => value)).size;
  const usual = controls.map(byColumn);
  return [...byColumn(writes)].flatMap(([column, values]) => {
    const isLost = usual
      .map((control) => control.get(column) ?? [])
      .every((others) => others.length <= values.length && distinct(others) > distinct(values));
    const name = column === '' ? target : `${target}.${column}`;
    return isLost ? { target, inRow: `different values in ${name}`, overlapping: `the same value in ${name}` } : [];
  });
}

function successText(count: number): string {
  return `${count} ${count === 1 ? 'succeeds' : 'succeed'}`;
}
