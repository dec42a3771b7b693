/** Records the writes of one connection in the ledger's trace, with the reader for its protocol. */
import { HpackError } from '../../server/http2/hpack-decoder.ts';
import type { CallRecord } from '../model/call.ts';
import type { Unchecked } from '../model/write.ts';
import type { OpenExchange } from '../protocols/http/exchange.ts';
import { isHttp1 } from '../protocols/http/http1-messages.ts';
import { Http1Reader } from '../protocols/http/http1-writes.ts';
import { isHttp2 } from '../protocols/http/http2-decoder.ts';
import { Http2Reader } from '../protocols/http/http2-writes.ts';
import { openExchange } from '../protocols/http/requests.ts';
import { isMongo } from '../protocols/mongo.ts';
import { isMysql } from '../protocols/mysql/packets.ts';
import { MysqlReader } from '../protocols/mysql/writes.ts';
import { isPostgres } from '../protocols/postgres/messages.ts';
import type { OptionalTls } from '../protocols/postgres/optional-tls.ts';
import { PostgresReader } from '../protocols/postgres/writes.ts';
import { isRedis, RedisReader } from '../protocols/redis/writes.ts';
import { SmtpReader } from '../protocols/smtp.ts';
import { isTlsRecord } from '../protocols/turn-decoder.ts';
import type { WriteContext } from '../protocols/write-context.ts';
import {
  type CallLog,
  encrypted,
  expectRemedy,
  UnreadableError,
  unreadableDatabase,
  type WriteReader,
} from '../protocols/write-reader.ts';
import type { CallLedger } from './ledger.ts';

const greetingBytesMax = 1_024;
/** How long a connection whose response is lost stays open for the rest of that response. */
const outcomeWaitMs = 500;

export class WriteRecorder {
  readonly tls: OptionalTls;
  readonly #ledger: CallLedger;
  readonly #context: WriteContext;
  #reader: WriteReader | null = null;
  /** Why the rest of the connection cannot be read. */
  #unreadable: Unchecked | null = null;
  /** What the server has sent before the caller. */
  #greeting = Buffer.alloc(0);
  #call: CallLog = { add() {}, retract() {}, awaitOutcome: () => () => {} };
  #awaitedOutcomes = 0;
  #onSettled: (() => void) | null = null;

  constructor(ledger: CallLedger, context: WriteContext, tls: OptionalTls) {
    this.#ledger = ledger;
    this.#context = context;
    this.tls = tls;
  }

  /** The next bytes from the caller belong to this call. */
  begin(call: CallRecord): void {
    this.#call = {
      add: (writes) => this.#ledger.writesOf(call)?.add(writes),
      retract: (unchecked) => this.#ledger.writesOf(call)?.retract(unchecked),
      awaitOutcome: () => {
        const settle = this.#ledger.writesOf(call)?.awaitOutcome();
        this.#awaitedOutcomes++;
        return () => {
          settle?.();
          if (--this.#awaitedOutcomes === 0) this.#onSettled?.();
        };
      },
    };
    if (this.tls.isDeclined) this.#call.add({ isTlsDeclined: true });
    if (this.#unreadable !== null) this.#call.add({ unchecked: [this.#unreadable] });
  }

  /** Reads bytes that the server will receive. */
  up(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.#read(() => {
      this.#reader ??= readerFor(chunk, this.#greeting, this.#context);
      this.#reader.up(chunk, this.#call);
    });
  }

  /** Reads bytes from the server, even if the caller will not receive them. */
  down(chunk: Buffer): void {
    this.tls.down(chunk);
    this.#read(() => {
      if (this.#reader !== null) this.#reader.down(chunk);
      else if (this.#greeting.length < greetingBytesMax) this.#greeting = Buffer.concat([this.#greeting, chunk]);
    });
  }

  /** Resolves when no write awaits its response, or after a timeout. Returns null if none does now. */
  untilSettled(): Promise<void> | null {
    if (this.#awaitedOutcomes === 0 || this.#unreadable !== null) return null;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, outcomeWaitMs);
      this.#onSettled = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #read(read: () => void): void {
    if (this.#unreadable !== null) return;
    try {
      read();
    } catch (error) {
      const failure = error instanceof RangeError || error instanceof HpackError ? new UnreadableError() : error;
      if (!(failure instanceof UnreadableError)) throw error;
      this.#reader = null;
      this.#unreadable = failure.unchecked;
      this.#call.add({ unchecked: [failure.unchecked] });
    }
  }
}

function readerFor(chunk: Buffer, greeting: Buffer, context: WriteContext): WriteReader {
  const open: OpenExchange = (headers, call) => openExchange(headers, call, context);
  if (isMysql(greeting)) return new MysqlReader(context, greeting);
  if (isHttp2(chunk)) {
    const reader = new Http2Reader(open);
    reader.down(greeting);
    return reader;
  }
  if (/^(?:ehlo|helo)\s/i.test(chunk.toString('latin1', 0, 5))) return new SmtpReader(context);
  if (isTlsRecord(chunk, 0)) throw encrypted('connect without TLS for the test');
  if (isMongo(chunk)) throw unreadableDatabase('protocol', 'MongoDB', expectRemedy);
  if (isPostgres(chunk)) return new PostgresReader(context);
  if (isHttp1(chunk)) return new Http1Reader(open);
  if (greeting.length === 0 && isRedis(chunk)) return new RedisReader(context);
  throw new UnreadableError();
}
