/** Decides whether an upsert of PostgreSQL can meet the row of its own repetition. Pure. */

import { after, before, is, isName, splitList, type Token, type Tokens } from './tokens.ts';

export interface Conflict {
  /**
   * How many columns of its `on conflict (…)` the statement supplies. The others get a default, such as a serial. It is
   * `unknown` if the statement does not list those columns or the inserted ones, or if the server computes one of the values.
   */
  readonly supplied: 'all' | 'some' | 'none' | 'unknown';
  /** The values of the supplied columns that are a single token. NULL conflicts only in an index with NULLS NOT DISTINCT. */
  readonly values: readonly Token[];
}

/** These never yield the same value twice. */
const uniqueGenerators = ['default', 'nextval', 'gen_random_uuid', 'uuid_generate_v4', 'uuidv4', 'uuidv7'];

const unknownConflict: Conflict = { supplied: 'unknown', values: [] };

/** Returns null unless the statement has `on conflict`. */
export function conflictOf(body: Tokens): Conflict | null {
  const start = body.findIndex(
    (token, at) => is(token, 'conflict') && is(body[at - 1], 'on') && token.depth === body[0]?.depth,
  );
  if (start < 0) return null;
  const inserted = body.slice(0, start - 1);
  const listed = splitList(enclosed(before(inserted, 'values', 'select', 'with')));
  if (!is(body[start + 1], '(') || listed.length === 0 || is(listed[0]?.[0], 'select', 'values', 'with'))
    return unknownConflict;
  const rows = splitList(after(inserted, 'values')).map((row) => splitList(enclosed(row)));
  // An element of the index is a column, or an expression such as `lower(email)`.
  const elements = splitList(enclosed(body.slice(start))).map((element) => {
    const positions = listed.flatMap(([column], at) =>
      element.some((token) => isName(token) && token.text === column?.text) ? at : [],
    );
    const values = rows.flatMap((row) => positions.map((at) => row[at] ?? []));
    const isGenerated = values.length > 0 && values.every(([first]) => is(first, ...uniqueGenerators));
    return { isSupplied: positions.length > 0 && !isGenerated, values };
  });
  const supplied = elements.filter(({ isSupplied }) => isSupplied);
  const isShown = supplied.every(({ values }) => values.length > 0 && values.every(isConstant));
  return {
    supplied:
      supplied.length === elements.length ? (isShown ? 'all' : 'unknown') : supplied.length > 0 ? 'some' : 'none',
    values: supplied.flatMap(({ values }) =>
      values.flatMap(([first, next]) => (next === undefined || is(next, ':') ? (first ?? []) : [])),
    ),
  };
}

/** Whether the expression names no function and no column, apart from the type of a cast. */
function isConstant(expression: Tokens): boolean {
  let isInType = false;
  return expression.every((token) => {
    if (is(token, ':', 'as')) isInType = true;
    else if (!isName(token)) isInType &&= is(token, '.');
    else return isInType || is(token, 'cast', 'true', 'false', 'null');
    return true;
  });
}

/** Returns what the first pair of parentheses encloses. */
function enclosed(tokens: Tokens): Tokens {
  const open = tokens.findIndex((token) => is(token, '('));
  const close = tokens.findIndex((token, at) => at > open && token.depth === tokens[open]?.depth);
  return open < 0 ? [] : tokens.slice(open + 1, close < 0 ? undefined : close);
}
