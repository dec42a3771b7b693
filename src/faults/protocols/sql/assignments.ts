/** Reads the assignments of an `update`, an upsert or a `merge`, and whether a repetition changes more. Pure. */

import { after, before, indexOf, is, isName, splitList, type Tokens } from './tokens.ts';

export interface Assignment {
  readonly columns: readonly string[];
  readonly qualifier: string | undefined;
  readonly expression: Tokens;
  /** How the new value builds on the old one. Null if it does not. */
  readonly accumulation: 'certain' | 'concatenation' | null;
}

/** These name the row that an upsert tries to insert. */
const newRowNames = ['excluded', 'values', 'new'];
const accumulators = [...'+-*/|^!', 'not', 'concat', 'concat_ws'];
const accumulatingFunction =
  /^(?:date_(?:add|sub)|(?:add|sub)(?:date|time)|timestampadd|json_array_insert)$|array_(?:append|prepend|cat)$/;

export function assignmentsOf(body: Tokens): readonly Assignment[] {
  if (!is(body[0], 'merge')) return assignmentsIn(after(before(body, 'for'), 'update'), newRowNames);
  const source = before(after(body, 'using'), 'on').filter((token) => isName(token) && token.depth === body[0]?.depth);
  const sourceNames = source.map(({ text }) => text);
  return mergeActionsOf(body).flatMap((action) => (is(action[0], 'update') ? assignmentsIn(action, sourceNames) : []));
}

/** Returns what follows each `when [not] matched … then` of a `merge`. A `case` has `when` and `then` too. */
export function mergeActionsOf(body: Tokens): readonly Tokens[] {
  const isOuter = (at: number, word: string): boolean => is(body[at], word) && body[at]?.depth === body[0]?.depth;
  const starts = body.flatMap((_, at) =>
    isOuter(at, 'when') && is(body[is(body[at + 1], 'not') ? at + 2 : at + 1], 'matched') ? at : [],
  );
  return starts.map((start, index) => {
    const then = body.findIndex(
      (_, at) => at > start && isOuter(at, 'then') && is(body[at + 1], 'update', 'insert', 'delete', 'do'),
    );
    return then < 0 ? [] : body.slice(then + 1, starts[index + 1]);
  });
}

/** A column that one of `otherRows` qualifies is not one of the changed row. */
function assignmentsIn(update: Tokens, otherRows: readonly string[]): readonly Assignment[] {
  // MySQL's `on duplicate key update` has no `set`.
  const list = indexOf(update, 'set') < update.length ? after(update, 'set') : update;
  return splitList(before(list, 'where', 'from', 'order', 'limit')).map((item) => {
    const left = before(item, '=');
    const names = before(left, '[')
      .filter(isName)
      .map(({ text }) => text);
    const isQualified = is(left[1], '.');
    const [columns, expression] = [isQualified ? names.slice(-1) : names, after(item, '=')];
    return {
      columns,
      qualifier: isQualified ? names.at(-2) : undefined,
      expression,
      accumulation: readsColumn(expression, columns, otherRows) ? accumulationIn(expression) : null,
    };
  });
}

/** `x = excluded.x + 1` does not read the old value. */
function readsColumn(expression: Tokens, columns: readonly string[], otherRows: readonly string[]): boolean {
  const names = new Set(columns.map((column) => column.toLowerCase()));
  return expression.some(
    (token, at) =>
      isName(token) &&
      names.has(token.text.toLowerCase()) &&
      !is(expression[at + 1], '(', '.') &&
      !(is(expression[at - 1], '(', '.') && otherRows.includes(expression[at - 2]?.text ?? '')),
  );
}

/** `x = coalesce(?, x)` reads the old value, but does not accumulate. */
function accumulationIn(expression: Tokens): Assignment['accumulation'] {
  const operators = expression.flatMap((token, at) => {
    const isOperator =
      (is(token, ...accumulators) && !is(expression[at - 1], 'is') && !is(expression[at + 1], '=', '>')) ||
      (token.type === 'word' && accumulatingFunction.test(token.text));
    const isConcatenation = is(token, '|') && (is(expression[at - 1], '|') || is(expression[at + 1], '|'));
    return isOperator ? { isConcatenation } : [];
  });
  if (operators.length === 0) return null;
  return operators.every(({ isConcatenation }) => isConcatenation) ? 'concatenation' : 'certain';
}
