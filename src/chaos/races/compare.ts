/** Compares two overlapping executions with controls, in which the same executions follow each other. Pure. */

import { counted } from '../../base/text/english.ts';
import { withExpiries, withOperations } from '../atomic/classify.ts';
import { isIncidental, roleByName } from '../atomic/default-answers.ts';
import type { WriteFacts } from '../atomic/model.ts';
import type { Rule } from '../atomic/rules/rule.ts';
import { ruleTable } from '../atomic/rules/table.ts';
import type { CommittedWrite } from '../atomic/writes.ts';
import { insertedRowsIn, isOverwrite, isSameTarget } from '../atomic/writes.ts';
import type { RaceDifference } from '../result/race.ts';
import { type Answers, mergedAnswers } from '../scenario/answers.ts';
import { classifierOf, isData } from './classify.ts';

/** What two executions have left. */
export interface PairRecord {
  readonly successes: number;
  readonly writes: readonly CommittedWrite[];
}

const shownMax = 3;

interface Excess {
  readonly target: string;
  readonly inRow: string;
  readonly overlapping: string;
}

/** The writes to one table, key or URL. */
interface TargetWrites {
  readonly target: string;
  readonly writes: readonly WriteFacts[];
  readonly usual: Controls;
}

/** Returns null if some order of the executions explains what they have left. */
export function compareRace(
  controls: readonly PairRecord[],
  pair: PairRecord,
  given: Answers,
  rules: readonly Rule[] = ruleTable,
): RaceDifference | null {
  const answers = withOperations(given, pair.writes);
  const assumed = (record: PairRecord) => withInsertedRows(record, (target) => answers.require.includes(target));
  const compared = dataOf(classified(controls.map(assumed), assumed(pair)), answers, rules);
  const unanswered = (answer: 'mayRepeat' | 'mayLose') =>
    compared.filter(({ target }) => ![...answers.accept, ...answers[answer]].includes(target));
  const doubled = unanswered('mayRepeat').flatMap(excessIn);
  const lost = unanswered('mayLose').flatMap((one) => [...equalValuesIn(one), ...revertedValuesIn(one)]);
  const successesMax = Math.max(...controls.map(({ successes }) => successes));
  const excesses = [...doubled, ...lost];
  // A further success is fine if the user has allowed its extra data, or all writes, with `mayRepeat`.
  const data = compared.filter(({ writes }) => !writes.some((write) => isIncidentalJob(write, answers.require)));
  const isIntended = data.flatMap(excessIn).length > 0 || (compared.length > 0 && unanswered('mayRepeat').length === 0);
  if (excesses.length === 0 && (pair.successes <= successesMax || isIntended)) return null;
  const shown = excesses.slice(0, shownMax);
  return {
    code: doubled.length === 0 && lost.length > 0 ? 'lost-update' : 'done-twice',
    targets: targetsOf(excesses),
    inRow: [successText(successesMax), ...shown.map(({ inRow }) => inRow)].join(', '),
    overlapping: [successText(pair.successes), ...shown.map(({ overlapping }) => overlapping)].join(', '),
    ...(excesses.length === 0 && compared.length > 0 && { mayRepeat: targetsOf(unanswered('mayRepeat')) }),
  };
}

/** Returns the difference that there is if each upsert has inserted a row, unless the wire shows otherwise. */
export function possibleRace(
  controls: readonly PairRecord[],
  pair: PairRecord,
  answers: Answers,
): RaceDifference | null {
  const assumed = (record: PairRecord) => withInsertedRows(record, () => true);
  return compareRace(controls.map(assumed), assumed(pair), answers);
}

/** Takes each upsert whose effect the wire does not show for the insert of a new row, in the chosen targets. */
function withInsertedRows(record: PairRecord, isChosen: (target: string) => boolean): PairRecord {
  const writes = record.writes.map((write, at) =>
    write.ambiguity === 'insertion' && isChosen(write.target) ? { insertedRow: `upsert ${at}`, ...write } : write,
  );
  return { ...record, writes };
}

/** Returns the targets that differ if all are required. */
export function excusedTargets(controls: readonly PairRecord[], pair: PairRecord, answers: Answers): readonly string[] {
  const all = classified(controls, pair);
  const require = [...answers.require, ...targetsOf(all.filter(({ writes }) => writes.some(mayBePurpose)))];
  return compareRace(controls, pair, { ...answers, require })?.targets ?? [];
}

/**
 * Returns why the wire cannot decide a difference, or null. That is so if the only excess is in writes that may be reads or
 * idempotent, such as the `GetItem` with which a refused execution tries again, or if it is only a `possibleRace`.
 */
export function raceQuestionText(
  controls: readonly PairRecord[],
  pair: PairRecord,
  given: Answers,
  { targets }: RaceDifference,
): string | null {
  const text = `overlapping executions repeat ${targets.join(', ')}, but the wire does not show whether that changes anything`;
  if (compareRace(controls, pair, given) === null) return text;
  const answers = withOperations(given, pair.writes);
  const writes = pair.writes.filter(({ target }) => targets.includes(target));
  const isAmbiguous = ({ ambiguity, target }: CommittedWrite): boolean =>
    (ambiguity === 'operation' || ambiguity === 'concatenation') && !answers.require.includes(target);
  const hasUsualSuccesses = controls.some(({ successes }) => successes >= pair.successes);
  if (writes.length === 0 || !writes.every(isAmbiguous) || !hasUsualSuccesses) return null;
  return compareRace(controls, pair, mergedAnswers(answers, { mayRepeat: targets })) === null ? text : null;
}

function targetsOf(items: readonly { readonly target: string }[]): readonly string[] {
  return [...new Set(items.map(({ target }) => target))];
}

function classified(controls: readonly PairRecord[], pair: PairRecord): readonly TargetWrites[] {
  const classify = classifierOf([...controls, pair].map(({ writes }) => withExpiries(writes)));
  const groups = Map.groupBy(withExpiries(pair.writes), ({ server, target }) => `${server} ${target}`);
  return [...groups.values()].flatMap((writes) => {
    const [first] = writes;
    if (first === undefined) return [];
    const usual = controls.map((control) => control.writes.filter((write) => isSameTarget(write, first)).map(classify));
    const isForwarded = first.store === 'http' && pair.writes.some(({ caller }) => caller === first.server);
    // An error log or a timer appears in few controls. A write that only one of the two orders makes appears in half.
    const isRegular = 2 * usual.filter(({ length }) => length > 0).length >= usual.length;
    const facts = writes.map((write) => ({ ...classify(write), isRegular, isForwarded }));
    return { target: first.target, writes: facts, usual };
  });
}

function mayBePurpose({ isRegular, isForwarded }: WriteFacts): boolean {
  return isRegular && !isForwarded;
}

/** Leaves out bookkeeping, keys that expire, and times. If the action writes nothing else, those are its data. */
function dataOf(all: readonly TargetWrites[], { require }: Answers, rules: readonly Rule[]): readonly TargetWrites[] {
  const partOf = (isPurpose: boolean, write: WriteFacts): readonly WriteFacts[] => {
    if (!isData({ ...write, isPurpose: isPurpose && mayBePurpose(write) }, require, rules)) return [];
    const columnValues = write.columnValues?.filter(([, , isTime]) => !isTime) ?? [];
    // Two correct executions can store the same time, so times count only if required, or if nothing else is stored.
    const keepsTimes = require.includes(write.target) || (isPurpose && columnValues.length === 0);
    return [keepsTimes ? write : { ...write, columnValues }];
  };
  const reduced = (isPurpose: boolean): readonly TargetWrites[] =>
    all
      .map((one) => ({ ...one, writes: one.writes.flatMap((write) => partOf(isPurpose, write)) }))
      .filter(({ writes }) => writes.some(({ verb }) => isPurpose || verb !== 'opaque'));
  const data = reduced(false);
  // An action that updates a counter with a TTL and queues a job in `celery` still exists for that counter.
  const hasData = data.some(({ writes }) =>
    writes.some((write) => write.verb !== 'opaque' && !isIncidentalJob(write, require)),
  );
  return hasData ? data : reduced(true);
}

/** Whether a write is compared only because it queues a job: by its name, it would have a default answer. */
function isIncidentalJob(write: WriteFacts, require: readonly string[]): boolean {
  return write.queuesJob && !require.includes(write.target) && isIncidental(roleByName(write, true));
}

type Controls = readonly (readonly WriteFacts[])[];

function excessIn({ target, writes, usual: controls }: TargetWrites): readonly Excess[] {
  // A debit that is put back is a second relative update, with a value that no control has.
  const known = new Set(controls.flat().map(({ value }) => value));
  const relative = (all: readonly CommittedWrite[]): readonly CommittedWrite[] =>
    all.filter(({ isRelative, verb }) => isRelative && verb !== 'opaque');
  const mayBeUndone =
    new Set(relative(writes).map(({ value }) => value)).size > 1 &&
    relative(writes).some(({ value }) => !known.has(value));
  const excessOf = (
    amountOf: (all: readonly WriteFacts[]) => number,
    text: (count: number) => string,
  ): Excess | null => {
    const [max, amount] = [Math.max(0, ...controls.map(amountOf)), amountOf(writes)];
    return amount > max ? { target, inRow: text(max), overlapping: text(amount) } : null;
  };
  const rowsText = (count: number): string =>
    writes[0]?.verb === 'send'
      ? `${target} ×${count}`
      : `${counted(count, writes[0]?.store === 'sql' ? 'row' : 'item')} in ${target}`;
  // An upsert of a shared row, such as a counter for each minute, inserts only now and then.
  const upsertsInsert = controls.every((control) => insertedRowsIn(control) > 0);
  const rows = excessOf((all) => rowsOf(all, target) + (upsertsInsert ? insertedRowsIn(all) : 0), rowsText);
  // A worker takes both copies of a job, so its deletes do not cancel them. A delete that no control has may withdraw one.
  const isTaken = controls.flat().some(({ verb }) => verb === 'delete');
  const jobs = excessOf(
    (all) => all.reduce((sum, { queuesJob, count }) => sum + (isTaken && queuesJob ? count : 0), 0),
    (count) => `${counted(count, 'job')} in ${target}`,
  );
  const updates = excessOf(
    (all) => (mayBeUndone ? 0 : relative(all).length),
    (count) => `${counted(count, 'update')} of ${target}`,
  );
  return [rows ?? jobs, updates].filter((excess) => excess !== null);
}

/** Counts the rows, keys and messages that the writes add. It leaves out SQL upserts. */
function rowsOf(all: readonly CommittedWrite[], target: string): number {
  const writes = all.filter((write) => write.target === target);
  const sum = (...verbs: readonly CommittedWrite['verb'][]): number =>
    writes.reduce((total, { verb, count }) => total + (verbs.includes(verb) ? count : 0), 0);
  const created = new Set(writes.flatMap(({ verb, key }) => (verb === 'insert' ? [key] : [])));
  const keys = new Set(
    writes.flatMap(({ verb, store, key }) => (verb === 'put' && store !== 'sql' && !created.has(key) ? [key] : [])),
  );
  return sum('insert', 'send') + keys.size - sum('delete');
}

/** A refused execution writes fewer values, and a retried one writes as many different ones as the controls. */
function equalValuesIn({ target, writes, usual: controls }: TargetWrites): readonly Excess[] {
  const usual = controls.map(byColumn);
  return [...byColumn(writes)].flatMap(([column, values]) => {
    const isLost = usual
      .map((control) => control.get(column) ?? [])
      .every((others) => others.length <= values.length && distinct(others) > distinct(values));
    const name = column === '' ? target : `${target}.${column}`;
    return isLost ? { target, inRow: `different values in ${name}`, overlapping: `the same value in ${name}` } : [];
  });
}

/**
 * Two executions that each save a whole row differ in one column in one order, and in another column in the other. If they
 * differ in both, neither has seen the other's change.
 */
function revertedValuesIn({ target, writes, usual: controls }: TargetWrites): readonly Excess[] {
  const differingIn = (all: readonly CommittedWrite[]): readonly string[] =>
    [...byColumn(all.filter(isOverwrite))].flatMap(([column, values]) =>
      values.length === 2 && distinct(values) === 2 ? column : [],
    );
  const usual = controls.map(differingIn);
  const columns = differingIn(writes).filter(
    (column) => 2 * usual.filter((own) => own.includes(column)).length === usual.length,
  );
  if (usual.some((own) => columns.every((column) => own.includes(column)))) return [];
  return [
    { target, inRow: `both changes to ${target} (${columns.join(', ')})`, overlapping: `only one change to ${target}` },
  ];
}

type ColumnValues = NonNullable<CommittedWrite['columnValues']>;

function byColumn(writes: readonly CommittedWrite[]): ReadonlyMap<string, ColumnValues> {
  return Map.groupBy(
    writes.flatMap(({ columnValues = [] }) => columnValues),
    ([column]) => column,
  );
}

function distinct(values: ColumnValues): number {
  return new Set(values.map(([, value]) => value)).size;
}

function successText(count: number): string {
  return `${count} ${count === 1 ? 'succeeds' : 'succeed'}`;
}
