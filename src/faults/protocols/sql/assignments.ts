/** Reads the assignments of an `update`, an upsert or a `merge`, and whether a repetition changes more. Pure. */

import { after, before, indexOf, is, isName, splitList, type Token, type Tokens } from './tokens.ts';

export interface Assignment {
  readonly columns: readonly string[];
  readonly qualifier: string | undefined;
  readonly expression: Tokens;
  /** How the new value builds on the old one. Null if it does not. */
  readonly accumulation: 'certain' | 'concatenation' | null;
  /** It reads a column that its statement assigns, in a way that is not known to give the same value again. */
  readonly mayChangeAgain: boolean;
}

/** These name the row that an upsert tries to insert. */
const newRowNames = ['excluded', 'values', 'new'];
const accumulators = [...'+-*/^!', 'not', 'concat', 'concat_ws'];
const accumulatingFunction =
  /^(?:date_(?:add|sub)|(?:add|sub)(?:date|time)|timestampadd|json_array_insert)$|array_(?:append|prepend|cat)$/;

/** Applying one of these a second time, with the same other arguments, changes nothing. */
const idempotentFunctions =
  `array_remove cast coalesce greatest ifnull json_remove json_replace json_set jsonb_set last_insert_id least lower nullif
  trim upper values`.split(/\s+/);
const idempotentSymbols = [...'(),.:&|~'];
const wordOperators = ['between', 'div', 'in', 'is', 'like', 'mod', 'xor'];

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
  const items = splitList(before(list, 'where', 'from', 'order', 'limit')).map((item) => {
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
  const assigned = nameSet(items.flatMap(({ columns }) => columns));
  return items.map(({ columns, qualifier, expression }) => {
    const own = nameSet(columns);
    const reads = (tokens: Tokens): readonly string[] => namesReadBy(tokens, otherRows);
    const { conditions, results } = caseParts(expression);
    const isIdempotent = results.every((_, at) => keepsIdempotence(results, at));
    return {
      columns,
      qualifier,
      expression,
      accumulation: reads(expression).some((name) => own.has(name)) ? accumulationIn(expression) : null,
      mayChangeAgain:
        reads(conditions).some((name) => assigned.has(name)) ||
        reads(results).some((name) => assigned.has(name) && !(own.has(name) && isIdempotent)),
    };
  });
}

function nameSet(columns: readonly string[]): ReadonlySet<string> {
  return new Set(columns.map((column) => column.toLowerCase()));
}

/** Returns the names that may be columns of the changed row, in lower case. `excluded.x` is not one. */
function namesReadBy(expression: Tokens, otherRows: readonly string[]): readonly string[] {
  return expression.flatMap((token, at) =>
    isName(token) &&
    !is(expression[at + 1], '(', '.') &&
    !(is(expression[at - 1], '(', '.') && otherRows.includes(expression[at - 2]?.text ?? ''))
      ? token.text.toLowerCase()
      : [],
  );
}

/** Separates the conditions of each `case` from the rest of an expression. */
function caseParts(expression: Tokens): { readonly conditions: Tokens; readonly results: Tokens } {
  const conditions: Token[] = [];
  const results: Token[] = [];
  let part = results;
  for (const token of expression) {
    if (is(token, 'case', 'when')) part = conditions;
    else if (is(token, 'then', 'else', 'end')) part = results;
    else part.push(token);
  }
  return { conditions, results };
}

function keepsIdempotence(expression: Tokens, at: number): boolean {
  const token = expression[at];
  if (token?.type === 'symbol') return is(token, ...idempotentSymbols);
  return isName(token) && is(expression[at + 1], '(')
    ? is(token, ...idempotentFunctions)
    : !is(token, ...wordOperators);
}

/** `x = coalesce(?, x)` reads the old value, but does not accumulate. */
function accumulationIn(expression: Tokens): Assignment['accumulation'] {
  const operators = expression.flatMap((token, at) => {
    const isConcatenation = is(token, '|') && (is(expression[at - 1], '|') || is(expression[at + 1], '|'));
    const isOperator =
      isConcatenation ||
      (is(token, ...accumulators) && !is(expression[at - 1], 'is') && !is(expression[at + 1], '=', '>')) ||
      (token.type === 'word' && accumulatingFunction.test(token.text));
    return isOperator ? { isConcatenation } : [];
  });
  if (operators.length === 0) return null;
  return operators.every(({ isConcatenation }) => isConcatenation) ? 'concatenation' : 'certain';
}
