/** Classifies the SQL statements of one connection by what they do to tables and to the transaction. Pure. */

import type { Digest, Unchecked } from '../../model/write.ts';
import { remember } from '../remember.ts';
import type { WriteContext } from '../write-context.ts';
import { expectRemedy } from '../write-reader.ts';
import { bindChange, type Change, type ChangePlan, leadingName, picksRows, planChange } from './change.ts';
import { storedFunctionIn } from './functions.ts';
import { after, before, type Dialect, indexOf, is, splitList, type Tokens, tokenize } from './tokens.ts';

export interface Statement<C = Change> {
  /** `detach` hands the transaction over to a two-phase commit. After a `conditional-commit`, only the server's status shows whether it has ended. */
  readonly type:
    | 'begin'
    | 'commit'
    | 'conditional-commit'
    | 'rollback'
    | 'savepoint'
    | 'release'
    | 'rollback-to'
    | 'detach'
    | 'ddl'
    | 'call'
    | 'change'
    | 'other';
  readonly savepoint?: Digest;
  /** The change whose rows the response counts. Absent for a temporary table. */
  readonly change?: C | undefined;
  /** The changes in a `with` clause. Each has its number of `rows`. */
  readonly nested?: readonly C[] | undefined;
  readonly unchecked?: Unchecked | undefined;
}

/** A statement without its parameters. */
export interface StatementPlan extends Statement<ChangePlan> {
  readonly parameterCount?: number;
  /** The arguments of an `execute`, which take the place of parameters. */
  readonly arguments?: readonly string[];
  /** Of an unchecked statement: what identifies it without its literals, and those. */
  readonly form?: { readonly text: Digest; readonly literals: readonly string[] };
}

export const unknownStatement = {
  type: 'other',
  unchecked: { reason: 'statement', what: 'a statement whose text is unknown' },
} as const satisfies Statement;

const changeVerbs = ['insert', 'update', 'delete', 'replace', 'merge'];
/** Each level of `with` copies its tokens. */
const withDepthMax = 16;

export class StatementParser {
  dialect: Dialect;
  /** By name. In PostgreSQL, `prepare` and the protocol's Parse share their names. */
  readonly prepared = new Map<string, StatementPlan>();
  readonly #context: WriteContext;
  readonly #temporaryTables = new Map<string, true>();

  constructor(dialect: Dialect, context: WriteContext) {
    this.dialect = dialect;
    this.#context = context;
  }

  parse(sql: string): readonly StatementPlan[] {
    return tokenize(sql, this.dialect).map((tokens) => {
      const plan = this.#plan(tokens);
      const isKnown = plan.unchecked !== undefined && plan.unchecked !== unknownStatement.unchecked;
      return {
        ...plan,
        ...(isKnown && { form: this.#formOf(tokens) }),
        parameterCount: tokens.filter(({ type }) => type === 'parameter').length,
      };
    });
  }

  /** Calls `parameters` only for a statement that changes a table, or is unchecked. */
  bind(plan: StatementPlan, parameters: () => readonly string[] = () => []): Statement {
    const bind = (change: ChangePlan) => bindChange(change, plan.arguments ?? parameters(), this.#context);
    const { unchecked, form } = plan;
    const identity = form && this.#context.statement(form.text, [...form.literals, ...parameters()]);
    return {
      ...plan,
      change: plan.change && bind(plan.change),
      nested: plan.nested?.map(bind),
      ...(unchecked && identity && { unchecked: { ...unchecked, ...identity } }),
    };
  }

  #formOf(tokens: Tokens): NonNullable<StatementPlan['form']> {
    return {
      text: this.#context.digest(tokens.map(({ type, text }) => (type === 'literal' ? '' : text))),
      literals: tokens.flatMap(({ type, text }) => (type === 'literal' ? text : [])),
    };
  }

  #plan(tokens: Tokens): StatementPlan {
    const [first, second] = tokens;
    const savepoint = () => this.#context.digest([tokens.at(-1)?.text ?? '']);
    if (is(first, 'xa') || is(second, 'prepared') || (is(first, 'prepare') && is(second, 'transaction')))
      return { type: 'detach', unchecked: uncheckedStatement('a two-phase commit') };
    if (is(first, 'begin') && is(second, 'not')) return this.#call('a compound statement');
    if (is(first, 'begin', 'start')) return { type: 'begin' };
    if (is(first, 'commit', 'end')) return { type: 'commit' };
    if (is(first, 'rollback', 'abort'))
      return after(tokens, 'to').length > 0 ? { type: 'rollback-to', savepoint: savepoint() } : { type: 'rollback' };
    if (is(first, 'savepoint')) return { type: 'savepoint', savepoint: savepoint() };
    if (is(first, 'release')) return { type: 'release', savepoint: savepoint() };
    if (is(first, 'call')) return this.#call(`the procedure ${leadingName(tokens.slice(1))}`);
    if (is(first, 'do') && this.dialect === 'postgres') return this.#call('a do block');
    if (is(first, 'create', 'alter', 'drop', 'truncate', 'rename', 'grant', 'revoke')) return this.#ddl(tokens);
    if (is(first, 'lock') && this.dialect !== 'postgres') return { type: 'ddl' };
    if (is(first, 'set') && is(second, 'statement')) return this.#query(after(tokens, 'for'));
    if (is(first, 'unlock') || (is(first, 'set') && tokens.some((token) => is(token, 'autocommit'))))
      return { type: 'conditional-commit' };
    if (is(first, 'explain', 'analyze') && tokens.some((token) => is(token, 'analyze')))
      return after(tokens, ...changeVerbs).length > 0
        ? { type: 'other', unchecked: uncheckedStatement('a write under explain analyze') }
        : { type: 'other' };
    if (is(first, 'prepare') && this.dialect === 'postgres')
      remember(this.prepared, second?.text ?? '', this.#query(after(tokens, 'as')));
    if (!is(first, 'execute')) return this.#query(tokens);
    const values = splitList(tokens.slice(3, -1)).map((value) => value.map(({ text }) => text).join(' '));
    return { ...(this.prepared.get(second?.text ?? '') ?? unknownStatement), arguments: values };
  }

  #query(tokens: Tokens): StatementPlan {
    const [first] = tokens;
    if (is(first, 'with')) return (first?.depth ?? 0) > withDepthMax ? unknownStatement : this.#with(tokens);
    const isImport = is(first, 'copy', 'load') && after(tokens, 'from', 'infile').length > 0;
    if (isImport || is(first, ...changeVerbs)) return this.#change(tokens);
    const name = is(first, 'select', 'values', 'do', '(') ? storedFunctionIn(tokens, this.dialect) : undefined;
    if (name !== undefined) return { ...this.#call(`the function ${name}`), type: 'other' };
    return is(first, 'select') && this.dialect === 'postgres' ? this.#select(tokens) : { type: 'other' };
  }

  /** In PostgreSQL, `select … into` creates a table. */
  #select(tokens: Tokens): StatementPlan {
    const at = indexOf(tokens, 'into');
    if (at === tokens.length || is(tokens[at - 1], 'as')) return { type: 'other' };
    const [kind, ...rest] = tokens.slice(at + 1).filter((token) => !is(token, 'local', 'global', 'table'));
    if (!is(kind, 'temp', 'temporary') || is(rest[0], 'from', '.'))
      return { type: 'ddl', unchecked: uncheckedStatement('the statement select into') };
    remember(this.#temporaryTables, this.#context.name(leadingName(rest) ?? ''), true);
    return { type: 'other' };
  }

  #change(tokens: Tokens): StatementPlan {
    const change = planChange(tokens, this.#context);
    if (change === null) return { type: 'change', unchecked: uncheckedStatement('a write to joined tables') };
    return this.#temporaryTables.has(change.fields.target) ? { type: 'change' } : { type: 'change', change };
  }

  #with(tokens: Tokens): StatementPlan {
    const start = indexOf(tokens, 'select', ...changeVerbs);
    const main = this.#query(tokens.slice(start));
    const parts = splitList(tokens.slice(0, start)).map((part) =>
      this.#query(after(after(part, 'as'), '(').slice(0, -1)),
    );
    const changes = parts.flatMap(({ change }) => change ?? []);
    const table = changes.find(({ rows }) => rows === null)?.fields.target;
    const { change } = main;
    return {
      ...main,
      ...(change && picksRows(change.fields.verb, tokens) && { change: asRelative(change) }),
      nested: changes.filter(({ rows }) => rows !== null),
      unchecked:
        table !== undefined
          ? { ...uncheckedStatement(`a write to ${table} in a with clause`), table }
          : [main, ...parts].find(({ unchecked }) => unchecked)?.unchecked,
    };
  }

  #ddl(tokens: Tokens): StatementPlan {
    const rest = after(tokens, 'table').filter((token) => !is(token, 'if', 'not', 'exists'));
    const table = this.#context.name(leadingName(rest) ?? '');
    if (table !== '' && before(tokens, 'table').some((token) => is(token, 'temp', 'temporary')))
      remember(this.#temporaryTables, table, true);
    if (!this.#temporaryTables.has(table))
      return { type: 'ddl', unchecked: uncheckedStatement(`the statement ${tokens[0]?.text}`) };
    if (is(tokens[0], 'drop')) this.#temporaryTables.delete(table);
    return { type: 'other' };
  }

  #call(what: string): StatementPlan {
    return { type: 'call', unchecked: { reason: 'procedure', what: this.#context.name(what), remedy: expectRemedy } };
  }
}

/** A statement that picks its rows changes more when it is repeated, whatever `||` does. */
function asRelative({ fields: { ambiguity: _, ...fields }, ...change }: ChangePlan): ChangePlan {
  return { ...change, fields: { ...fields, isRelative: true } };
}

function uncheckedStatement(what: string): Unchecked {
  return { reason: 'statement', what, remedy: expectRemedy };
}
