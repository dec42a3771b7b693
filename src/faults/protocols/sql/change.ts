/** Reads what an `insert`, `update` or `delete` changes, from its tokens and later its parameters. Pure. */

import type { Digest, Write } from '../../model/write.ts';
import type { WriteContext } from '../write-context.ts';
import { type Assignment, assignmentsOf, mergeActionsOf } from './assignments.ts';
import { conflictOf } from './conflict.ts';
import { generatesValue } from './functions.ts';
import { after, before, indexOf, is, isName, splitList, type Token, type Tokens } from './tokens.ts';

/** A part of a statement, reduced so that it can be kept for as long as the statement is prepared. */
interface Clause {
  readonly digest: Digest;
  readonly parameters: readonly number[];
}

export interface ChangePlan {
  readonly fields: Omit<Write, 'count'>;
  readonly key: Clause | null;
  readonly value: Clause | null;
  /** The expression of each column. Empty unless the context compares columns. */
  readonly stored: readonly (readonly [column: string, expression: Tokens])[];
  /** The statement sets only timestamps if all of these parameters are timestamps. Null if it never does. */
  readonly touchParameters: readonly number[] | null;
  /** An upsert may insert again if one of these parameters is NULL. */
  readonly conflictParameters: readonly number[];
  /** It may also insert again if one of these is a timestamp, which its key leaves out. */
  readonly keyParameters: readonly number[];
  /** The number of rows, if success implies it. */
  readonly rows: number | null;
}

/** A write whose count the response will tell. */
export type Change = Pick<ChangePlan, 'fields' | 'rows'>;

/** Stands for a parameter that is a timestamp in a binary format. */
export const binaryTimestamp = '2000-01-01 00:00:00';
export const nullParameter = '\0null';

const timestamp = /^'?\d{4}-\d\d-\d\d[ T]\d\d:\d\d[\d:. +Z-]*'?$/;
const clockFunction = /^(?:now|sysdate|localtimestamp|(?:current|clock|statement|transaction|utc|unix)_timestamp)$/;
const modifiers = ['low_priority', 'high_priority', 'delayed', 'quick', 'ignore', 'into', 'only'];

/** Returns null if the statement does not name exactly one table that it changes. */
export function planChange(tokens: Tokens, context: WriteContext): ChangePlan | null {
  const body = before(tokens, 'returning');
  const assignments = assignmentsOf(body);
  const table = changedTable(body, assignments);
  if (table === null) return null;
  const conflict = assignments.length > 0 && is(body[0], 'insert') ? conflictOf(body) : null;
  const verb = conflict?.supplied === 'none' ? 'insert' : verbOf(body, assignments);
  const assigned = verb === 'insert' ? [] : assignments;
  const data = assigned.filter((assignment) => !setsTimestamp(assignment, context));
  const inserted = verb === 'insert' || verb === 'put' ? before(body, 'on') : [];
  const columns = assigned.flatMap(({ columns }) => columns.map((column) => context.name(column)));
  const expressions = data.flatMap(({ expression }) => expression);
  const mayTouch = verb === 'update' && data.every(({ expression }) => expression[0]?.type === 'parameter');
  // A `merge` may have its values in its source, in its condition, or in any action.
  const isMerge = is(body[0], 'merge');
  const key = isMerge ? before(body, 'when') : verb === 'put' ? inserted : after(body, 'where');
  const relativity = relativityOf(verb, body, assigned);
  // A repetition of a relative upsert changes more, whichever row it meets.
  const overwrites = verb === 'put' && relativity.isRelative !== true;
  // The condition of a `merge` may compare any value of its source.
  const conflictValues = isMerge && overwrites ? key : (conflict?.values ?? []);
  const mayInsertAgain = conflict?.supplied === 'some' || conflictValues.some((value) => is(value, 'null'));
  const hidesValues =
    conflict?.supplied === 'unknown' ||
    conflictValues.some(isTime) ||
    generatesValue(conflictValues) ||
    readsTable(body);
  const storesNewValue = relativity.isRelative !== true && mayStoreOtherValue(inserted, assigned);
  return {
    fields: {
      store: 'sql',
      target: context.name(table),
      verb,
      ...(columns.length > 0 && { columns: [...new Set(columns)].sort() }),
      ...((mayInsertAgain || storesNewValue || (overwrites && hidesValues)) && { ambiguity: 'insertion' }),
      ...relativity,
      ...context.actionIdsIn(body.flatMap(({ type, text }) => (type === 'parameter' ? [] : text))),
    },
    key: verb === 'insert' ? null : clauseOf(key, context),
    value: verb === 'delete' ? null : clauseOf(isMerge ? body : [...inserted, ...expressions], context),
    stored: context.comparesColumns ? storedBy(inserted, assigned) : [],
    touchParameters: mayTouch ? parametersIn(expressions) : null,
    conflictParameters: parametersIn(conflictValues),
    keyParameters: overwrites ? parametersIn(conflictValues) : [],
    rows: verb === 'insert' && !isMerge ? listedRows(body) : null,
  };
}

export function bindChange(plan: ChangePlan, parameters: readonly string[], context: WriteContext): Change {
  const { fields, key, value, touchParameters, conflictParameters, keyParameters, rows } = plan;
  const valuesAt = (indexes: readonly number[]) =>
    indexes.map((index) => parameters[index] ?? '').filter((text) => !timestamp.test(text));
  // In a key, a number that looks like a time may be an id.
  const dataAt = (indexes: readonly number[]) => valuesAt(indexes).filter((text) => !context.isCurrentTime(text));
  const mayInsertAgain =
    conflictParameters.some((index) => parameters[index] === nullParameter) ||
    valuesAt(keyParameters).length < keyParameters.length;
  return {
    rows,
    fields: {
      ...(mayInsertAgain && { ambiguity: 'insertion' }),
      ...fields,
      ...(key !== null && { key: context.digest([key.digest, ...valuesAt(key.parameters)]) }),
      ...(value !== null && { value: context.digest([value.digest, ...dataAt(value.parameters)]) }),
      ...(touchParameters !== null && dataAt(touchParameters).length === 0 && { isTouch: true }),
      ...context.columnValues(() =>
        plan.stored.map(([column, expression]) => [
          column,
          expression.map(({ type, text }) => (type === 'parameter' ? (parameters[Number(text)] ?? '') : text)),
        ]),
      ),
      ...context.actionIdsIn(parameters, fields.actionIds),
    },
  };
}

/** Returns the qualified name at the start of the tokens, without PostgreSQL's default schema. */
export function leadingName(tokens: Tokens): string | null {
  const parts: string[] = [];
  for (let at = 0; isName(tokens[at]) && (at === 0 || is(tokens[at - 1], '.')); at += 2)
    parts.push(tokens[at]?.text ?? '');
  return parts.join('.').replace(/^public\./, '') || null;
}

function verbOf(body: Tokens, assignments: readonly Assignment[]): Write['verb'] {
  if (is(body[0], 'update')) return 'update';
  if (is(body[0], 'delete')) return 'delete';
  if (is(body[0], 'replace') || assignments.length > 0) return 'put';
  if (!is(body[0], 'merge') || !mergesWith(body, 'delete')) return 'insert';
  return mergesWith(body, 'insert') ? 'put' : 'delete';
}

function mergesWith(body: Tokens, action: string): boolean {
  return mergeActionsOf(body).some(([first]) => is(first, action));
}

function relativityOf(
  verb: Write['verb'],
  body: Tokens,
  assignments: readonly Assignment[],
): Pick<Write, 'isRelative' | 'ambiguity'> {
  // A `merge` that deletes the row which it otherwise inserts undoes itself when it is repeated.
  const toggles = verb === 'put' && is(body[0], 'merge') && assignments.length === 0;
  if (toggles || picksRows(verb, body) || assignments.some(({ accumulation }) => accumulation === 'certain'))
    return { isRelative: true };
  return assignments.some(isRelative) ? { isRelative: true, ambiguity: 'concatenation' } : {};
}

function isRelative({ accumulation }: Assignment): boolean {
  return accumulation !== null;
}

function changedTable(body: Tokens, assignments: readonly Assignment[]): string | null {
  if (is(body[0], 'load')) return leadingName(after(body, 'table'));
  const rest = body.slice(1).filter((token) => !is(token, ...modifiers));
  if (!is(body[0], 'update', 'delete')) return leadingName(rest);
  // MySQL can change any table of a join, and reports only the sum of their rows.
  const isUpdate = is(body[0], 'update');
  const tables = isUpdate ? before(rest, 'set') : after(rest, 'from');
  const first = before(tables, ',', 'join', 'where');
  const changed = isUpdate
    ? assignments.flatMap(({ qualifier }) => qualifier ?? [])
    : splitList(before(rest, 'from')).map(leadingName);
  const names = new Set<string | null>(first.map(({ text }) => text));
  return first.length === tables.length || changed.every((name) => names.has(name)) ? leadingName(tables) : null;
}

/** Whether an update or a delete chooses its rows or values by a subquery or a limit, like "take the next free seat". */
export function picksRows(verb: Write['verb'], tokens: Tokens): boolean {
  return (verb === 'update' || verb === 'delete') && tokens.some((token) => is(token, 'select', 'limit'));
}

/** Whether an upsert may take its values from stored rows, which its first execution may have changed. */
function readsTable(body: Tokens): boolean {
  if (is(body[0], 'merge') && isName(after(body, 'using')[0])) return true;
  const selectAt = body.findIndex((token) => is(token, 'select'));
  return selectAt >= 0 && body.some((token, at) => at > selectAt && is(token, 'from') && !is(body[at - 1], 'distinct'));
}

function setsTimestamp({ expression: [first] }: Assignment, context: WriteContext): boolean {
  return first !== undefined && (isTime(first) || context.isCurrentTime(first.text));
}

function isTime({ type, text }: Token): boolean {
  return (type === 'word' ? clockFunction : timestamp).test(text);
}

/**
 * Whether a repetition may store another value than a time: one that builds on the changed row, or a generated one, also
 * from the row that an upsert tries to insert.
 */
function mayStoreOtherValue(inserted: Tokens, assignments: readonly Assignment[]): boolean {
  const varies = ({ expression, mayChangeAgain }: Assignment): boolean =>
    generatesValue(expression) || (mayChangeAgain && !expression.some(isTime));
  if (assignments.some(varies)) return true;
  if (assignments.length === 0 || !generatesValue(inserted)) return false;
  const assigned = new Set(assignments.flatMap(({ columns }) => columns));
  return storedBy(inserted, []).some(([column, expression]) => assigned.has(column) && generatesValue(expression));
}

/** The values that a relative upsert inserts are not stored if the row exists. */
function storedBy(inserted: Tokens, assignments: readonly Assignment[]): ChangePlan['stored'] {
  const relative = assignments.filter(isRelative).flatMap(({ columns }) => columns);
  const names = splitList(after(before(inserted, 'values'), '(').slice(0, -1)).map(leadingName);
  return [
    ...splitList(after(inserted, 'values')).flatMap((row) =>
      splitList(row.slice(1, -1)).map((value, at) => [names[at] ?? `column ${at + 1}`, value] as const),
    ),
    ...assignments.map(({ columns, expression }) => [columns.join(), expression] as const),
  ].filter(([column]) => !relative.includes(column));
}

function listedRows(body: Tokens): number | null {
  if (indexOf(body, 'on', 'ignore', 'select', 'limit') < body.length) return null;
  return splitList(after(body, 'values')).length || null;
}

function clauseOf(tokens: Tokens, context: WriteContext): Clause {
  const texts = tokens.map(({ type, text }) => (type === 'parameter' || timestamp.test(text) ? '?' : text));
  return { digest: context.digest(texts), parameters: parametersIn(tokens) };
}

function parametersIn(tokens: Tokens): readonly number[] {
  return tokens.filter(({ type }) => type === 'parameter').map(({ text }) => Number(text));
}
