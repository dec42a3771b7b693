/** Reads writes from the protocol of MySQL and MariaDB: queries, batches and prepared statements. Pure. */
import type { Unchecked } from '../../model/write.ts';
import { remember } from '../remember.ts';
import { Cursor } from '../sql/cursor.ts';
import { type Statement, StatementParser, type StatementPlan, unknownStatement } from '../sql/statement.ts';
import { refuse, Transaction } from '../sql/transaction.ts';
import type { WriteContext } from '../write-context.ts';
import { type CallLog, enqueue, inspectedBytesMax, unreadableDatabase, type WriteReader } from '../write-reader.ts';
import { capability, capabilityOffsets, command, headerBytes, lastStatementId, packetReader } from './packets.ts';
import { afterAttributes, type ParameterState, readParameters } from './parameters.ts';
import { type ResponseShape, ResultReader, responseHeadBytes, type Success, serverStatus, shapeOf } from './results.ts';
import { withInsertion, writtenRows } from './rows.ts';

const syntaxError = 1064;
/** A changed snapshot, a full lock table and a deadlock. Other errors undo only their statement. */
const rollbackErrors = [1020, 1206, 1213];

export const incompleteRollback: Unchecked = {
  reason: 'outcome',
  what: 'a rollback in a table without transactions',
  remedy: 'use InnoDB',
};

interface Prepared extends ParameterState {
  readonly plan: StatementPlan;
}

interface Request {
  readonly call: CallLog;
  readonly shape: ResponseShape;
  /** Those without a result so far. */
  readonly statements?: Statement[];
  readonly prepared?: Prepared;
  readonly settle?: (() => void) | undefined;
}

export class MysqlReader implements WriteReader {
  readonly #requests = packetReader(inspectedBytesMax);
  readonly #responses = packetReader(responseHeadBytes);
  readonly #results = new ResultReader();
  readonly #context: WriteContext;
  readonly #parser: StatementParser;
  readonly #transaction: Transaction;
  readonly #prepared = new Map<number, Prepared>();
  readonly #pending: Request[] = [];
  /** Those of the server, and from the login on those of both sides. */
  #capabilities: number;
  #state: 'login' | 'commands' | 'file' = 'login';

  constructor(context: WriteContext, greeting: Buffer) {
    this.#context = context;
    this.#parser = new StatementParser('mysql', context);
    this.#transaction = new Transaction(context);
    const [lower, upper] = capabilityOffsets(greeting);
    this.#capabilities = greeting.readUInt16LE(lower) | (greeting.readUInt16LE(upper) << 16);
  }

  up(chunk: Buffer, call: CallLog): void {
    for (const { head } of this.#requests(chunk)) {
      const [sequence, body] = [head[headerBytes - 1], new Cursor(head, headerBytes)];
      if (this.#state === 'login') this.#logIn(body.uintLE(4), call);
      else if (this.#state === 'file') this.#readFile(body, call);
      else if (sequence === 0) {
        const request = this.#request(body.uintLE(1), body, call);
        if (request !== null) enqueue(this.#pending, request);
      }
    }
  }

  down(chunk: Buffer): void {
    for (const packet of this.#responses(chunk)) {
      const request = this.#pending[0];
      const result = this.#results.read(packet, request?.shape);
      if (result === null || request === undefined) continue;
      if (result.type === 'local-file') {
        this.#state = 'file';
        continue;
      }
      if (result.type === 'error') this.#fail(request, result.code);
      else if (result.type === 'prepared') {
        if (request.prepared) remember(this.#prepared, result.id, request.prepared);
      } else if (result.type !== 'done') {
        this.#succeed(request, result);
        if (result.status & serverStatus.moreResults) continue;
      } else if (request.statements) this.#transaction.rollBack(request.call);
      this.#pending.shift();
      request.settle?.();
    }
  }

  #logIn(capabilities: number, call: CallLog): void {
    this.#capabilities &= capabilities;
    if (this.#capabilities & capability.ssl)
      throw unreadableDatabase('tls', 'MySQL with TLS', 'turn TLS off in the driver, as with ssl-mode=DISABLED');
    if (this.#capabilities & (capability.compress | capability.zstd))
      throw unreadableDatabase('protocol', 'MySQL with compression', 'turn compression off in the driver');
    this.#results.hasEofPackets = (this.#capabilities & capability.deprecateEof) === 0;
    this.#state = 'commands';
    this.#pending.push({ call, shape: 'login' });
  }

  /** An empty packet ends the file. The result of `load data` is the response to that call. */
  #readFile(body: Cursor, call: CallLog): void {
    if (body.remaining > 0) return;
    this.#state = 'commands';
    if (this.#pending[0]) this.#pending[0] = { ...this.#pending[0], call };
  }

  /** Returns null for a command without a response. */
  #request(code: number, body: Cursor, call: CallLog): Request | null {
    switch (code) {
      case command.query:
        return this.#run(this.#query(body), call);
      case command.execute:
      case command.bulkExecute:
        return this.#run([this.#execution(body, code === command.bulkExecute)], call);
      case command.prepare: {
        const [plan = unknownStatement] = this.#parser.parse(body.text());
        const prepared = { plan, types: [], streamed: new Set<number>() };
        this.#prepared.set(lastStatementId, prepared);
        return { call, shape: 'prepared', prepared };
      }
      case command.sendLongData:
        this.#prepared.get(body.uintLE(4))?.streamed.add(body.uintLE(2));
        return null;
      case command.close:
        this.#prepared.delete(body.uintLE(4));
        return null;
      case command.changeUser:
      case command.resetConnection:
        return { call, shape: 'login', statements: [{ type: 'rollback' }] };
      default: {
        const shape = shapeOf(code);
        return shape === null ? null : { call, shape };
      }
    }
  }

  #query(body: Cursor): Statement[] {
    const sql = (this.#capabilities & capability.queryAttributes ? afterAttributes(body) : body).text();
    return this.#parser.parse(sql).map((plan) => this.#parser.bind(plan));
  }

  #execution(body: Cursor, isBulk: boolean): Statement {
    const prepared = this.#prepared.get(body.uintLE(4));
    if (prepared === undefined) return unknownStatement;
    const { parameterCount = 0 } = prepared.plan;
    return this.#parser.bind(prepared.plan, () => {
      // The rows of a bulk are compared as a whole.
      if (isBulk) return Array.from<string>({ length: parameterCount }).fill(this.#context.digest([body.text()]));
      const [_flags, _iterations] = [body.uintLE(1), body.uintLE(4)];
      const hasNames = parameterCount > 0 && (this.#capabilities & capability.queryAttributes) !== 0;
      return readParameters(body, hasNames ? body.lengthEncoded() : parameterCount, hasNames, prepared);
    });
  }

  #run(statements: Statement[], call: CallLog): Request {
    for (const { unchecked } of statements) if (unchecked) call.add({ unchecked: [unchecked] });
    const mayCommit = this.#transaction.mayCommit(statements, this.#pending.length > 0);
    return { call, shape: 'results', statements, settle: mayCommit ? call.awaitOutcome() : undefined };
  }

  #succeed({ call, statements }: Request, result: Success): void {
    // A procedure returns any number of result sets before its own result.
    if (statements === undefined || (statements[0]?.type === 'call' && result.type === 'rows')) return;
    const statement: Statement = statements.shift() ?? unknownStatement;
    if (statement === unknownStatement && result.rows > 0) call.add({ unchecked: [unknownStatement.unchecked] });
    if (statement.type === 'begin' || statement.type === 'ddl') this.#transaction.commit(call);
    if (statement.type.startsWith('rollback') && result.warnings > 0) call.add({ unchecked: [incompleteRollback] });
    const countsFoundRows = (this.#capabilities & capability.foundRows) !== 0;
    const answered = withInsertion(statement, result, countsFoundRows, this.#context);
    this.#transaction.apply(answered, writtenRows(statement, result), call);
    if (result.status & serverStatus.inTransaction) this.#transaction.join(call);
    else this.#transaction.commit(call);
    this.#parser.dialect = result.status & serverStatus.noBackslashEscapes ? 'mysql-verbatim' : 'mysql';
  }

  #fail({ call, statements = [] }: Request, code: number): void {
    const [statement] = statements;
    refuse(statements, call);
    if (code === syntaxError) return;
    if (statement?.type === 'ddl') this.#transaction.commit(call);
    else if (statement?.type === 'commit' || rollbackErrors.includes(code)) this.#transaction.rollBack(call);
  }
}
