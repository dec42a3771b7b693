/**
 * Rewrites the SQL to which a hot standby responds differently than a read-only session of a primary. Only keywords and
 * names are replaced, so every literal and comment reaches the server as it is. Pure.
 *
 * A statement that a standby refuses becomes a `SET` of a parameter that does not exist. So the server itself fails at
 * that point, aborts the transaction and skips the rest of a pipeline. `refusalIn` finds the parameter in the server's
 * error.
 */
import { is, isName, type Token, type Tokens, tokenize } from '../sql/tokens.ts';

export interface StandbyError {
  /** The SQLSTATE. */
  readonly code: string;
  readonly message: string;
}

/** Replaces the text from `start` up to `end`. */
interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

const duringRecovery = (command: string) => ({ code: '25006', message: `cannot execute ${command} during recovery` });
const refusals = {
  'read-write': { code: '0A000', message: 'cannot set transaction read-write mode during recovery' },
  serializable: { code: '0A000', message: 'cannot use serializable mode in a hot standby' },
  listen: duringRecovery('LISTEN'),
  notify: duringRecovery('NOTIFY'),
  prepare: duringRecovery('PREPARE TRANSACTION'),
  commit: duringRecovery('COMMIT PREPARED'),
  rollback: duringRecovery('ROLLBACK PREPARED'),
} as const satisfies Record<string, StandbyError>;
type Refusal = keyof typeof refusals;

/** The server's log shows this name. The name must not have a dot, because anybody may set a parameter with a dot. */
const refusingParameter = (refusal: string) => `clusterctl stale-primary refuses ${refusal}`;

/** The parameter that keeps the session read-only. */
export const readOnlyParameter = 'default_transaction_read_only';
/** Turns that parameter's name into a name that can be set without any effect. */
const harmlessPrefix = 'clusterctl.';

const standbySettings: ReadonlyMap<string, string> = new Map([
  ['in_hot_standby', 'on'],
  [readOnlyParameter, 'off'],
]);

/** A value, and its type. */
type Answer = readonly [sql: string, type: string];

/** A standby's results of functions without arguments. On a primary, all but the first fail. */
const standbyResults: ReadonlyMap<string, Answer> = new Map([
  ['pg_is_in_recovery', ['true', 'boolean']],
  ['pg_is_wal_replay_paused', ['false', 'boolean']],
  ['pg_get_wal_replay_pause_state', ["'not paused'", 'text']],
]);

/** SQL without any of these words needs no change. */
const trigger = /write|serializable|listen|notify|prepare|read_only|in_recovery|replay_pause|in_hot_standby/i;
/** Other statements allow no subquery in their expressions, or fail as writes anyway. */
const queryVerbs = ['select', 'with', 'values', '(', 'prepare', 'declare', 'explain', 'copy'];

/** `sql` is in Latin-1, one character for each byte. */
export function standbySql(sql: string): string {
  if (!trigger.test(sql)) return sql;
  let [result, copied] = ['', 0];
  for (const { start, end, text } of tokenize(sql, 'postgres').flatMap(editsOf)) {
    result += sql.slice(copied, start) + text;
    copied = end;
  }
  return result + sql.slice(copied);
}

/** Returns the standby's error if this message of the server is about a statement that `standbySql` has refused. */
export function refusalIn(message: string): StandbyError | undefined {
  return Object.entries(refusals).find(([name]) => message.includes(refusingParameter(name)))?.[1];
}

/** The edits are in the order of the text. */
function editsOf(statement: Tokens): readonly Edit[] {
  const [verb, second, third] = statement;
  if (is(verb, 'listen')) return refused(statement, 'listen');
  if (is(verb, 'notify')) return refused(statement, 'notify');
  if (is(verb, 'commit') && is(second, 'prepared')) return refused(statement, 'commit');
  if (is(verb, 'rollback') && is(second, 'prepared')) return refused(statement, 'rollback');
  // `PREPARE transaction AS …` prepares a statement with that name.
  if (is(verb, 'prepare') && is(second, 'transaction') && !is(third, 'as', '(')) return refused(statement, 'prepare');
  if (is(verb, 'begin', 'start')) return transactionEdits(statement);
  if (is(verb, 'set')) return setEdits(statement);
  if (is(verb, ...queryVerbs)) return callEdits(statement);

  const setting = is(verb, 'show') && statement.length === 2 ? standbySettings.get(nameOf(second)) : undefined;
  return verb === undefined || setting === undefined ? [] : [replaced(verb, `SELECT '${setting}'::text AS `)];
}

/** Literals stay, as further values of the `SET`. */
function refused(statement: Tokens, refusal: Refusal): readonly Edit[] {
  return statement.map((token, at) => {
    if (at === 0) return replaced(token, `SET "${refusingParameter(refusal)}" TO 0 `);
    return token.type === 'literal' ? inserted(token.start, ',') : replaced(token, ' ');
  });
}

/** For a statement with transaction modes. The server applies the modes in their order. */
function transactionEdits(statement: Tokens): readonly Edit[] {
  const mode = statement.find((token, at) => is(token, 'serializable') || isReadWrite(statement, at));
  return mode === undefined ? [] : refused(statement, is(mode, 'write') ? 'read-write' : 'serializable');
}

function isReadWrite(statement: Tokens, at: number): boolean {
  return is(statement[at], 'write') && is(statement[at - 1], 'read');
}

/** A standby accepts a writable default for later transactions, and ignores that default. */
function setEdits(statement: Tokens): readonly Edit[] {
  const [subject, , value] = statement.slice(is(statement[1], 'session', 'local') ? 2 : 1);
  if (subject === undefined) return [];
  if (is(subject, 'transaction')) return transactionEdits(statement);
  if (is(subject, 'characteristics'))
    return statement.flatMap((token, at) => (isReadWrite(statement, at) ? replaced(token, 'ONLY') : []));
  if (nameOf(subject) === readOnlyParameter) return [inserted(subject.start, ` ${harmlessPrefix}`)];

  const isOff = /^(?:f(?:a(?:l(?:se?)?)?)?|no?|off?|0)$/.test(plainValueOf(value));
  return nameOf(subject) === 'transaction_read_only' && isOff ? refused(statement, 'read-write') : [];
}

/** Changes the calls of built-in functions that reveal the server's role, or that would make the session writable. */
function callEdits(statement: Tokens): readonly Edit[] {
  return statement.flatMap((_, at) => {
    const call = builtInCallAt(statement, at);
    return call === null ? [] : editsOfCall(call);
  });
}

interface Call {
  readonly name: string;
  /** The function's name, with its schema if there is one. */
  readonly nameTokens: Tokens;
  /** The first tokens after the opening parenthesis. */
  readonly following: Tokens;
}

/** Returns null unless a call begins with this name, and may be a call of a function in pg_catalog. */
function builtInCallAt(statement: Tokens, at: number): Call | null {
  if (!isName(statement[at]) || !is(statement[at + 1], '(')) return null;
  const hasSchema = is(statement[at - 1], '.');
  if (hasSchema && nameOf(statement[at - 2]) !== 'pg_catalog') return null;
  const first = hasSchema ? at - 2 : at;
  return {
    name: nameOf(statement[at]),
    nameTokens: statement.slice(first, at + 1),
    following: statement.slice(at + 2, at + 6),
  };
}

function editsOfCall(call: Call): readonly Edit[] {
  const { name, following } = call;
  const [argument, afterArgument] = following;
  const result = standbyResults.get(name);
  if (result !== undefined) return is(argument, ')') ? answered(call, result, 'pg_is_in_recovery') : [];
  if (argument?.type !== 'literal' || !is(afterArgument, ',', ')')) return [];

  const parameter = plainValueOf(argument);
  if (name === 'set_config' && parameter === readOnlyParameter)
    return [inserted(argument.start, `'${harmlessPrefix}' || `)];
  const setting = name === 'current_setting' ? standbySettings.get(parameter) : undefined;
  return setting === undefined ? [] : answered(call, [`'${setting}'`, 'text'], name);
}

/**
 * Wraps a call in an expression with this value. A `CAST` is valid wherever a call is, also in a FROM clause. Callers
 * read the column by the function's name, which the subquery keeps. `called` is the function that gets the arguments,
 * and must succeed on a primary.
 */
function answered({ name, nameTokens, following }: Call, [value, type]: Answer, called: string): readonly Edit[] {
  const [first, last] = [nameTokens.at(0), nameTokens.at(-1)];
  const closing = following.find((token) => is(token, ')'));
  if (first === undefined || last === undefined || closing?.depth !== first.depth) return [];
  return [
    inserted(first.start, ` CAST((SELECT ${value}::${type} AS ${name} FROM `),
    replaced(last, called),
    inserted(closing.end, `) AS ${type})`),
  ];
}

/** The names of parameters are not case-sensitive, even in quotes. Empty unless the token is a name. */
function nameOf(token: Token | undefined): string {
  return isName(token) ? plainValueOf(token) : '';
}

/** Returns a word, a number or a simple string in lower case, and without quotes. */
function plainValueOf(token: Token | undefined): string {
  return token?.text.toLowerCase().replace(/^'(.*)'$/, '$1') ?? '';
}

function replaced({ start, end }: Token, text: string): Edit {
  return { start, end, text };
}

function inserted(at: number, text: string): Edit {
  return { start: at, end: at, text };
}
