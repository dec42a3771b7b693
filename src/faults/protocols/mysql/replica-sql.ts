/** Rewrites SQL so that a read-only session of a MySQL primary responds like a session of a replica. Pure. */
import { is, splitList, type Token, type Tokens, tokenize } from '../sql/tokens.ts';

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The error of a write in a read-only transaction. */
export const readOnlyTransactionError = 1792;
/** The values that a replica has, and that the session has not. */
export const replicaVariables: ReadonlyMap<string, boolean> = new Map([
  ['read_only', true],
  ['transaction_read_only', false],
  ['tx_read_only', false],
]);

const scopes = ['global', 'session', 'local'];
const endsOfColumn = [',', 'from', 'limit', 'where', 'union', 'for'];

/** Whether the server of this greeting has `read_only` as a word such as `ON`, and not as a number. MariaDB has since version 12. */
export function hasReadOnlyWords(greeting: string): boolean {
  return Number(/(\d+)\.\d+\.\d+(?:-\d+)?-MariaDB/.exec(greeting)?.[1]) >= 12;
}

/** `sql` is in Latin-1. It stays as it is if the session's mode or character set decides where its literals end. */
export function replicaSql(sql: string, hasWords = false): string {
  if (!/read_only|\bwrite\b/i.test(sql) || /[\x80-\xff][\\`]/.test(sql)) return sql;
  const [escaped = sql, verbatim] = (['mysql', 'mysql-verbatim'] as const).map((dialect) =>
    tokenize(sql, dialect)
      .flatMap((tokens) => editsOf(tokens, sql, hasWords))
      .toSorted((a, b) => b.start - a.start)
      .reduce((text, edit) => text.slice(0, edit.start) + edit.text + text.slice(edit.end), sql),
  );
  return escaped === verbatim ? escaped : sql;
}

/** Whether the SQL is one SHOW VARIABLES, whose rows the response must have changed. */
export function showsVariables(sql: string): boolean {
  const [[first, second, third] = [], ...others] = /\bvariables\b/i.test(sql) ? tokenize(sql, 'mysql') : [];
  return others.length === 0 && is(first, 'show') && is(is(second, ...scopes) ? third : second, 'variables');
}

function editsOf(tokens: Tokens, sql: string, hasWords: boolean): readonly Edit[] {
  const [first, second, third] = tokens;
  const write = tokens.find((token, at) => is(token, 'write') && is(tokens[at - 1], 'read'));
  if (is(first, 'start') && is(second, 'transaction'))
    return write === undefined
      ? []
      : replacing(tokens, `SIGNAL SQLSTATE '25006' SET MYSQL_ERRNO = ${readOnlyTransactionError}`);
  if (!is(first, 'set')) return is(first, 'select', 'do', 'with', '(') ? variableEdits(tokens, sql, hasWords) : [];
  if (is(second, 'transaction') || (is(second, 'session', 'local') && is(third, 'transaction')))
    return write === undefined ? [] : replacing([write], 'ONLY');
  return splitList(tokens.slice(1)).flatMap((assignment) => {
    const at = assignment.findIndex((token) => is(token, '='));
    const [target, value] = [assignment.slice(0, at), assignment.slice(at + 1)];
    const name = target.map(({ text }) => text.toLowerCase()).join('');
    const isOfSession = /^(?:@@)?(?:(?:session|local)\.?)?(?:transaction|tx)_read_only:?$/.test(name);
    // A prepared statement must keep the number of its parameters.
    if (isOfSession) return value.some(({ type }) => type === 'parameter') ? [] : replacing(value, '1');
    return variableEdits(value, sql, hasWords);
  });
}

/** A column that is only the variable keeps its name. */
function variableEdits(tokens: Tokens, sql: string, hasWords: boolean): readonly Edit[] {
  return tokens.flatMap((token, at) => {
    if (!is(token, '@') || !is(tokens[at + 1], '@')) return [];
    const last = at + (is(tokens[at + 2], ...scopes) && is(tokens[at + 3], '.') ? 4 : 2);
    const [name, next] = [tokens[last], tokens[last + 1]];
    const value = replicaVariables.get(name?.text.toLowerCase() ?? '');
    if (name === undefined || value === undefined) return [];
    const isColumn =
      isInSelectList(tokens, at) && (next === undefined || next.depth < token.depth || is(next, ...endsOfColumn));
    const alias = isColumn ? ` AS \`${sql.slice(token.start, name.end).replaceAll('`', '``')}\`` : '';
    // A bare number would be the position of a column in ORDER BY.
    const isWord = hasWords && is(name, 'read_only');
    return replacing([token, name], (isWord ? "('ON')" : `(${Number(value)} + 0)`) + alias);
  });
}

/** Whether this token begins an item of the list after SELECT. */
function isInSelectList(tokens: Tokens, at: number): boolean {
  const depth = tokens[at]?.depth ?? 0;
  const isClause = (token: Token): boolean =>
    token.depth < depth || (token.depth === depth && is(token, 'select', 'from', 'where', 'by', 'into'));
  const clause = tokens.slice(0, at).findLast(isClause);
  return is(clause, 'select') && (tokens[at - 1] === clause || is(tokens[at - 1], ','));
}

function replacing(tokens: Tokens, text: string): readonly Edit[] {
  const [first, last] = [tokens[0], tokens.at(-1)];
  return first === undefined || last === undefined ? [] : [{ start: first.start, end: last.end, text: ` ${text} ` }];
}
