/** Reads writes from version 3 of PostgreSQL's protocol: simple and extended queries, pipelines and COPY. Pure. */

import { FrameReader, type MeasureFrame } from '../frame-reader.ts';
import { remember } from '../remember.ts';
import { binaryTimestamp, nullParameter } from '../sql/change.ts';
import { Cursor } from '../sql/cursor.ts';
import { type Statement, StatementParser, unknownStatement } from '../sql/statement.ts';
import { refuse, Transaction } from '../sql/transaction.ts';
import type { WriteContext } from '../write-context.ts';
import {
  type CallLog,
  enqueue,
  inspectedBytesMax,
  UnreadableError,
  unreadableDatabase,
  type WriteReader,
} from '../write-reader.ts';
import { headerBytes, messageAt, negotiationVersion } from './messages.ts';

interface Portal {
  statement: Statement;
}

type Request = { readonly call: CallLog } & (
  | { readonly type: 'execute'; readonly portal: Portal; readonly rowsMax: number }
  /** A Query, or a message such as Sync that has no statements. Its response ends with ReadyForQuery. */
  | { readonly type: 'query'; readonly statements: Statement[]; readonly settle: (() => void) | null }
);

const shortBytes = 256;
const nullLength = 0xffff_ffff;
/** Microseconds since 2000, for about the years 2020 to 2050. The types of parameters are not always sent. */
const plausibleTimestamps = { from: 630_000_000_000_000n, to: 1_580_000_000_000_000n } as const;

export class PostgresReader implements WriteReader {
  readonly #requests = new FrameReader(measure('\0QPBESF', inspectedBytesMax));
  readonly #responses = new FrameReader(measure('CIsEGZ', shortBytes));
  readonly #parser: StatementParser;
  readonly #transaction: Transaction;
  readonly #portals = new Map<string, Portal>();
  readonly #pending: Request[] = [];
  /** The next byte from the server says whether it accepts encryption. */
  #isNegotiating = false;
  /** Whether an Execute since the last Sync may commit. */
  #mayCommit = false;
  /** Whether an error has come since the last ReadyForQuery. */
  #hasFailed = false;

  constructor(context: WriteContext) {
    this.#parser = new StatementParser('postgres', context);
    this.#transaction = new Transaction(context);
  }

  up(chunk: Buffer, call: CallLog): void {
    const parser = this.#parser;
    for (const { head } of this.#requests.read(chunk)) {
      const [type, body] = [head.toString('latin1', 0, 1), new Cursor(head, headerBytes)];
      if (type === '\0' && head.readUInt16BE(4) === negotiationVersion) this.#isNegotiating = true;
      else if (type === 'P')
        remember(parser.prepared, body.cString(), parser.parse(body.cString())[0] ?? { type: 'other' });
      else if (type === 'B') {
        const [portal, plan] = [body.cString(), parser.prepared.get(body.cString()) ?? unknownStatement];
        const rest = body.bytes(body.remaining);
        remember(this.#portals, portal, { statement: parser.bind(plan, () => parametersOf(new Cursor(rest, 0))) });
      } else if (type === 'E') {
        // A portal without a Bind is a cursor, which only reads.
        const portal = this.#portals.get(body.cString()) ?? { statement: { type: 'other' } };
        this.#announce([portal.statement], call);
        enqueue(this.#pending, { type: 'execute', call, portal, rowsMax: body.uintBE(4) });
      } else {
        if (type === 'F') call.add({ unchecked: [{ reason: 'procedure', what: 'a large object' }] });
        const statements = type === 'Q' ? parser.parse(body.cString()).map((plan) => parser.bind(plan)) : [];
        this.#announce(statements, call);
        enqueue(this.#pending, {
          type: 'query',
          call,
          statements,
          settle: this.#mayCommit ? call.awaitOutcome() : null,
        });
        this.#mayCommit = false;
      }
    }
  }

  down(chunk: Buffer): void {
    const start = this.#isNegotiating ? 1 : 0;
    if (this.#isNegotiating && chunk.toString('latin1', 0, 1) !== 'N')
      throw unreadableDatabase('tls', 'PostgreSQL with TLS', 'connect with sslmode=disable');
    this.#isNegotiating = false;
    for (const { head } of this.#responses.read(chunk.subarray(start))) {
      const [type, text] = [head.toString('latin1', 0, 1), new Cursor(head, headerBytes).cString()];
      const [request, next] = this.#pending;
      if (request === undefined) continue;
      if (type === 'E') this.#hasFailed = true;
      else if (type === 'Z') this.#ready(text === 'I');
      else if (request.type === 'query') {
        if (type === 'C') this.#complete(request.statements.shift(), text, request.call);
      } else if (type !== 'G') {
        this.#pending.shift();
        if (type === 'C') this.#complete(request.portal.statement, text, request.call);
        if (type === 's') this.#suspend(request.portal, request.rowsMax, request.call);
      } else if (next?.type === 'query') {
        // The server ignores a Sync during COPY FROM, and the caller sends another one after the data.
        this.#pending.splice(1, 1);
        this.#mayCommit = next.settle !== null;
        next.settle?.();
      }
    }
  }

  #announce(statements: readonly Statement[], call: CallLog): void {
    for (const { unchecked } of statements) if (unchecked) call.add({ unchecked: [unchecked] });
    this.#mayCommit ||= this.#transaction.mayCommit(statements, this.#pending.length > 0);
  }

  /** `statement` is undefined if it lies beyond the inspected part of its query. */
  #complete(statement: Statement | undefined, tag: string, call: CallLog): void {
    if (tag === 'COMMIT') this.#transaction.commit(call);
    // The `commit` of a failed transaction has this tag too.
    else if (tag === 'ROLLBACK' && statement?.type !== 'rollback-to') this.#transaction.rollBack(call);
    else if (statement !== undefined) this.#transaction.apply(statement, Number(/ (\d+)$/.exec(tag)?.[1] ?? 0), call);
    if (statement === undefined && tag !== 'COMMIT') call.add({ unchecked: [unknownStatement.unchecked] });
  }

  /** A statement with `returning` has changed all of its rows by now, but each Execute counts only those it fetches. */
  #suspend(portal: Portal, fetchedRows: number, call: CallLog): void {
    const { change } = portal.statement;
    this.#transaction.apply(portal.statement, change?.rows ?? fetchedRows, call);
    portal.statement = { type: 'other', change: change?.rows === null ? change : undefined };
  }

  #ready(isIdle: boolean): void {
    // After an error, the server has skipped each Execute up to the Sync.
    const open = this.#pending.splice(0, this.#pending.findIndex(({ type }) => type === 'query') + 1);
    const request = open.at(-1);
    if (request?.type !== 'query') throw new UnreadableError();
    if (this.#hasFailed)
      for (const one of open) refuse(one.type === 'query' ? one.statements : [one.portal.statement], one.call);
    if (!isIdle) this.#transaction.join(request.call);
    else if (this.#hasFailed) this.#transaction.rollBack(request.call);
    else this.#transaction.commit(request.call);
    this.#hasFailed = false;
    request.settle?.();
  }
}

/** Reports the messages of these types. */
function measure(types: string, headBytes: number): MeasureFrame {
  return (bytes, start) => {
    const message = messageAt(bytes, start);
    if (message === 'invalid') throw new UnreadableError();
    if (message === 'incomplete') return message;
    return { bytes: message.bytes, headBytes: types.includes(message.type) ? headBytes : 0 };
  };
}

/** Reads a Bind from its format codes on. */
function parametersOf(body: Cursor): readonly string[] {
  const formats = Array.from({ length: body.uintBE(2) }, () => body.uintBE(2));
  const parameters: string[] = [];
  for (let count = body.uintBE(2); count > 0 && body.remaining >= 4; count--) {
    const [length, isBinary] = [body.uintBE(4), (formats[parameters.length] ?? formats[0]) === 1];
    if (length === nullLength) parameters.push(nullParameter);
    else parameters.push(isBinary ? binaryText(body.bytes(length)) : body.text(length));
  }
  return parameters;
}

/** Writes what may be an integer in decimal, so that the id of an action is found in it. */
function binaryText(bytes: Buffer): string {
  if (bytes.length === 4) return String(bytes.readInt32BE());
  if (bytes.length !== 8) return bytes.toString('latin1');
  const number = bytes.readBigInt64BE();
  return number > plausibleTimestamps.from && number < plausibleTimestamps.to ? binaryTimestamp : String(number);
}
