/** Reads what an `insert`, `update` or `delete` changes, from its tokens and later its parameters. Pure. */

import type { Digest, Write } from '../../model/write.ts';
import type { WriteContext } from '../write-context.ts';
import { after, before, indexOf, is, isName, splitList, type Tokens } from './tokens.ts';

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
  /** The number of rows, if success implies it. */
  readonly rows: number | null;
}

/** A write whose count the response will tell. */
export type Change = Pick<ChangePlan, 'fields' | 'rows'>;

interface Assignment {
  readonly columns: readonly string[];
  readonly qualifier: string | undefined;
  readonly expression: Tokens;
}

/** Stands for a parameter that is a timestamp in a binary format. */
export const binaryTimestamp = '2000-01-01 00:00:00';
export const nullParameter = '\0null';

const timestamp = /^'?\d{4}-\d\d-\d\d[ T]\d\d:\d\d[\d:. +Z-]*'?$/;
const clockFunction = /^(?:now|sysdate|localtimestamp|(?:current|clock|statement|transaction|utc|unix)_timestamp)$/;
const modifiers = ['low_priority', 'high_priority', 'delayed', 'quick', 'ignore', 'into', 'only'];
const accumulators = [...'+-*/|^!', 'not', 'concat', 'concat_ws', 'date_add', 'date_sub'];

/** Returns null if the statement does not name exactly one table that it changes. */
export function planChange(tokens: Tokens, context: WriteContext): ChangePlan | null {
  const body = before(tokens, 'returning');
  const assignments = assignmentsOf(body);
  const table = changedTable(body, assignments);
  if (table === null) return null;
  const verb = verbOf(body, assignments);
  const data = assignments.filter((assignment) => !setsTimestamp(assignment, context));
  const inserted = verb === 'insert' || verb === 'put' ? before(body, 'on') : [];
  const columns = assignments.flatMap(({ columns }) => columns.map((column) => context.name(column))).sort();
  const expressions = data.flatMap(({ expression }) => expression);
  const mayTouch = verb === 'update' && data.every(({ expression }) => expression[0]?.type === 'parameter');
  return {
    fields: {
      store: 'sql',
      target: context.name(table),
      verb,
      ...(columns.length > 0 && { columns }),
      ...((assignments.some(isRelative) || picksRows(verb, body)) && { isRelative: true }),
      ...context.actionIdsIn(body.flatMap(({ type, text }) => (type === 'parameter' ? [] : text))),
    },
    key: verb === 'insert' ? null : clauseOf(verb === 'put' ? inserted : after(body, 'where'), context),
    value: verb === 'delete' ? null : clauseOf([...inserted, ...expressions], context),
    stored: context.comparesColumns ? storedBy(inserted, assignments) : [],
    touchParameters: mayTouch ? parametersIn(expressions) : null,
    rows: verb === 'insert' ? listedRows(body) : null,
  };
}

export function bindChange(plan: ChangePlan, parameters: readonly string[], context: WriteContext): Change {
  const { fields, key, value, touchParameters, rows } = plan;
  const valuesAt = (indexes: readonly number[]) =>
    indexes.map((index) => parameters[index] ?? '').filter((text) => !timestamp.test(text));
  // In a key, a number that looks like a time may be an id.
  const dataAt = (indexes: readonly number[]) => valuesAt(indexes).filter((text) => !context.isCurrentTime(text));
  return {
    rows,
    fields: {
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
  return is(body[0], 'replace', 'merge') || assignments.length > 0 ? 'put' : 'insert';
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

function assignmentsOf(body: Tokens): readonly Assignment[] {
  const update = after(before(body, 'for'), 'update');
  // MySQL's `on duplicate key update` has no `set`.
  const list = indexOf(update, 'set') < update.length ? after(update, 'set') : update;
  return splitList(before(list, 'where', 'from', 'order', 'limit')).map((item) => {
    const left = before(item, '=');
    const names = before(left, '[')
      .filter(isName)
      .map(({ text }) => text);
    const isQualified = is(left[1], '.');
    return {
      columns: isQualified ? names.slice(-1) : names,
      qualifier: isQualified ? names.at(-2) : undefined,
      expression: after(item, '='),
    };
  });
}

/** Whether an update or a delete chooses its rows or values by a subquery or a limit, like "take the next free seat". */
export function picksRows(verb: Write['verb'], tokens: Tokens): boolean {
  return (verb === 'update' || verb === 'delete') && tokens.some((token) => is(token, 'select', 'limit'));
}

/** `x = coalesce(?, x)` and `x = excluded.x + 1` are not relative. */
function isRelative({ columns, expression }: Assignment): boolean {
  const names = new Set(columns.map((column) => column.toLowerCase()));
  const readsColumn = expression.some(
    (token, at) =>
      isName(token) &&
      names.has(token.text.toLowerCase()) &&
      !is(expression[at + 1], '(', '.') &&
      !['excluded', 'values', 'new'].includes(expression[at - 2]?.text ?? ''),
  );
  const accumulates = expression.some(
    (token, at) =>
      (is(token, ...accumulators) && !is(expression[at - 1], 'is') && !is(expression[at + 1], '=', '>')) ||
      (token.type === 'word' && /array_(?:append|prepend|cat)$/.test(token.text)),
  );
  return readsColumn && accumulates;
}

function setsTimestamp({ expression: [first] }: Assignment, context: WriteContext): boolean {
  if (first === undefined) return false;
  const pattern = first.type === 'word' ? clockFunction : timestamp;
  return pattern.test(first.text) || context.isCurrentTime(first.text);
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
