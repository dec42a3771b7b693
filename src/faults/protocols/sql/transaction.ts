/** The uncommitted writes and the savepoints of one SQL connection. Pure. */

import type { Digest, Write } from '../../model/write.ts';
import type { WriteContext } from '../write-context.ts';
import { type CallLog, enqueue } from '../write-reader.ts';
import { type Statement, unknownStatement } from './statement.ts';

/** MySQL commits before `begin` and DDL. */
const committingTypes: readonly Statement['type'][] = ['commit', 'conditional-commit', 'begin', 'ddl'];

export class Transaction {
  readonly #context: WriteContext;
  #writes: Write[] = [];
  #savepoints: { readonly name: Digest | undefined; readonly writeCount: number }[] = [];
  /** Null outside of an explicit transaction. */
  #id: number | null = null;
  #hasUnchecked = false;
  /** The unchecked statements that have succeeded outside of an explicit transaction, and are not committed yet. */
  #implicit: { readonly statement: Statement; readonly call: CallLog }[] = [];

  constructor(context: WriteContext) {
    this.#context = context;
  }

  /** Whether a request may make writes take effect. `isPipelined`: responses to earlier requests are outstanding. */
  mayCommit(statements: readonly Statement[], isPipelined: boolean): boolean {
    const writes = statements.some(({ change, nested = [] }) => change !== undefined || nested.length > 0);
    const commits = statements.some(({ type }) => committingTypes.includes(type));
    return commits ? writes || isPipelined || this.#writes.length > 0 : writes && (this.#id === null || isPipelined);
  }

  /** Marks the call as a part of an explicit transaction, which begins if none is open. */
  join(call: CallLog): void {
    this.#id ??= this.#context.nextTransaction();
    call.add({ transaction: this.#id });
  }

  /** Call this when a statement has succeeded. `rows` is the count in its response. */
  apply(statement: Statement, rows: number, call: CallLog): void {
    const { type, savepoint, change, nested = [], unchecked } = statement;
    if (unchecked !== undefined && this.#id === null) enqueue(this.#implicit, { statement, call });
    this.#hasUnchecked ||= unchecked !== undefined;
    const executed = [...nested, ...(change === undefined ? [] : [{ ...change, rows }])].flatMap(({ fields, rows }) =>
      rows ? { ...fields, count: rows } : [],
    );
    for (const write of executed) enqueue(this.#writes, write);
    if (executed.length > 0) call.add({ executed });
    if (type === 'begin') this.join(call);
    else if (type === 'commit') this.commit(call);
    else if (type === 'rollback') this.rollBack(call);
    else if (type === 'detach') this.#end(call);
    else if (type === 'savepoint') enqueue(this.#savepoints, { name: savepoint, writeCount: this.#writes.length });
    else if (type === 'release' || type === 'rollback-to') {
      const index = this.#savepoints.findLastIndex(({ name }) => name === savepoint);
      const found = this.#savepoints[index];
      this.#savepoints.length = Math.max(0, type === 'release' ? index : index + 1);
      // Without autocommit, MySQL accepts a savepoint before it reports a transaction. That one precedes all writes.
      if (type === 'rollback-to') this.#writes.length = found?.writeCount ?? 0;
    }
  }

  commit(call: CallLog): void {
    if (this.#writes.length > 0) call.add({ committed: this.#writes });
    if (this.#id !== null && this.#hasUnchecked) call.add({ commitsUnchecked: true });
    this.#end(call);
  }

  rollBack(call: CallLog): void {
    for (const undone of this.#implicit) refuse([undone.statement], undone.call);
    if (this.#id !== null || this.#writes.length > 0) call.add({ isRolledBack: true });
    this.#end(call);
  }

  #end(call: CallLog): void {
    if (this.#id !== null) this.join(call);
    this.#id = null;
    this.#hasUnchecked = false;
    this.#implicit = [];
    this.#writes = [];
    this.#savepoints = [];
  }
}

/**
 * Call this for the statements that the server has refused, skipped or undone. They have written nothing. A procedure may have
 * committed before its error, and a statement whose text is unknown may be one.
 */
export function refuse(statements: readonly Statement[], call: CallLog): void {
  for (const { unchecked } of statements)
    if (unchecked?.reason === 'statement' && unchecked !== unknownStatement.unchecked) call.retract(unchecked);
}
