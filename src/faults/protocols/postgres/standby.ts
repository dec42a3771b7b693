/**
 * Makes one connection to a PostgreSQL primary behave like a connection to a hot standby. Pure.
 *
 * The StartupMessage gets `default_transaction_read_only=on`, so the server itself refuses writes, with the errors of a
 * standby. That setting is the session's default, which `RESET ALL` and `DISCARD ALL` return to, and the setting ends
 * with the session. The rest hides the differences between such a session and a standby: see `standby-sql.ts`.
 */
import { type FrameHandling, FrameRewriter, noBytes, restOfConnection } from '../frame-rewriter.ts';
import type { ReadOnlyFilter, ReadOnlyListener } from '../read-only-filter.ts';
import { inspectedBytesMax } from '../write-reader.ts';
import { headerBytes, isEncryptionRequest, messageAt, negotiationBytes } from './messages.ts';
import type { OptionalTls } from './optional-tls.ts';
import { readOnlyParameter, refusalIn, type StandbyError, standbySql } from './standby-sql.ts';

export interface StandbyHooks extends ReadOnlyListener {
  readonly tls: Pick<OptionalTls, 'up' | 'down'>;
  /**
   * The SSLRequest was withheld. Send the request on if `declines` resolves to false, and else pass `sslRefusal` to
   * `down`.
   */
  onSslRequest(request: Buffer, declines: Promise<boolean>): void;
  /** The server has accepted a request for encryption, so the filter no longer changes anything. */
  onEncrypted(): void;
}

/** The server refuses a longer StartupMessage. */
const startupBytesMax = 10_000;
/** A longer response passes unread. */
const responseBytesMax = 64 * 1024;
/** From this version on, the server reports the parameter that makes the session read-only. */
const firstReportingVersion = 14;
/** In these client encodings, the second byte of a character can be the byte of a backslash. */
const ambiguousEncoding = /^(?:SJIS|SHIFT_JIS_2004|BIG5|GBK|UHC|GB18030|JOHAB)$/;

export class StandbyFilter implements ReadOnlyFilter {
  readonly #hooks: StandbyHooks;
  readonly #requests = new FrameRewriter((bytes, start) => this.#handleRequest(bytes, start));
  readonly #responses = new FrameRewriter((bytes, start) => this.#handleResponse(bytes, start));
  /** `negotiating`: the server's next byte says whether it accepts encryption. `passing`: the filter has given up. */
  #state: 'opening' | 'negotiating' | 'login' | 'read-only' | 'passing' = 'opening';
  /** The values that the server has reported for the parameters which matter here. */
  readonly #parameters = new Map<string, string | null>(
    [readOnlyParameter, 'server_version', 'standard_conforming_strings', 'client_encoding'].map((name) => [name, null]),
  );
  /** How many ReadyForQuery messages the server still owes. The first one ends the login. */
  #outstanding = 1;
  /** An Execute has been sent, and no request since then that gets a ReadyForQuery. */
  #isExecuting = false;

  constructor(hooks: StandbyHooks) {
    this.#hooks = hooks;
  }

  up(chunk: Buffer): Buffer {
    return this.#requests.push(chunk);
  }

  down(chunk: Buffer): Buffer {
    return this.#responses.push(chunk);
  }

  #handleRequest(bytes: Buffer, start: number): FrameHandling | 'incomplete' {
    if (this.#state === 'passing') return restOfConnection;
    const message = messageAt(bytes, start);
    if (message === 'incomplete') return message;
    if (message === 'invalid') return this.#giveUp();

    if (message.type === '\0') {
      const isValid = message.bytes >= negotiationBytes && message.bytes <= startupBytesMax;
      return isValid ? { bytes: message.bytes, rewrite: (frame) => this.#opening(frame) } : this.#giveUp();
    }
    const hasSql = 'QP'.includes(message.type) && message.bytes <= inspectedBytesMax;
    const knowsEscapes = this.#knowsEscapes();
    this.#noteRequest(message.type);
    return { bytes: message.bytes, rewrite: hasSql ? (frame) => withStandbySql(frame, knowsEscapes) : undefined };
  }

  #noteRequest(type: string): void {
    if (type === 'E') this.#isExecuting = true;
    // A Query, a Sync or a FunctionCall.
    if (!'QSF'.includes(type)) return;
    this.#outstanding++;
    this.#isExecuting = false;
  }

  /** For the messages before the login, which have no type. */
  #opening(frame: Buffer): Buffer {
    const declines = this.#hooks.tls.up(frame);
    if (isEncryptionRequest(frame)) {
      this.#state = 'negotiating';
      if (declines === null) return frame;
      this.#hooks.onSslRequest(frame, declines);
      return noBytes;
    }

    // A CancelRequest has another version. The parameters end with an empty name.
    const isStartup = frame.readUInt16BE(4) === 3 && frame.subarray(-2).equals(Buffer.alloc(2));
    this.#state = isStartup ? 'login' : 'passing';
    // Of two values for one parameter, the server takes the later value. The server applies `options` before both.
    return isStartup
      ? messageOf('', `${frame.toString('latin1', 4, frame.length - 1)}${readOnlyParameter}\0on\0\0`)
      : frame;
  }

  /**
   * Whether the server will read a backslash in the next request as the tokenizer does. Any statement can change the
   * two settings, and the server reports a change only with its ReadyForQuery.
   */
  #knowsEscapes(): boolean {
    if (this.#outstanding > 0 || this.#isExecuting) return false;
    const encoding = this.#parameters.get('client_encoding') ?? '';
    return this.#parameters.get('standard_conforming_strings') !== 'off' && !ambiguousEncoding.test(encoding);
  }

  #handleResponse(bytes: Buffer, start: number): FrameHandling | 'incomplete' {
    if (this.#state === 'passing') return restOfConnection;
    if (this.#state === 'negotiating') return this.#handleNegotiation(bytes.toString('latin1', start, start + 1));
    const message = messageAt(bytes, start);
    if (message === 'incomplete') return message;
    if (message === 'invalid') return this.#giveUp();

    if (message.type === 'Z') this.#outstanding--;
    const isRead =
      (this.#state === 'login' ? 'SERZ' : 'SE').includes(message.type) && message.bytes <= responseBytesMax;
    return { bytes: message.bytes, rewrite: isRead ? (frame) => this.#response(message.type, frame) : undefined };
  }

  #handleNegotiation(answer: string): FrameHandling {
    this.#state = answer === 'N' ? 'opening' : 'passing';
    if (answer === 'S' || answer === 'G') this.#hooks.onEncrypted();
    return { bytes: 1 };
  }

  #response(type: string, frame: Buffer): Buffer {
    if (this.#state === 'login') this.#hooks.tls.down(frame);
    if (type === 'S') return this.#parameterStatus(frame);
    if (type === 'E') return this.#error(frame);
    if (type === 'Z') this.#endLogin();
    return frame;
  }

  #parameterStatus(frame: Buffer): Buffer {
    const [name = '', value = ''] = frame.toString('latin1', headerBytes).split('\0', 2);
    if (this.#parameters.has(name)) this.#parameters.set(name, value);
    if (name === 'in_hot_standby') return messageOf('S', `${name}\0on\0`);
    if (name !== readOnlyParameter) return frame;
    if (value === 'off' && this.#state === 'read-only') this.#hooks.onObstacle('made-writable');
    return messageOf('S', `${name}\0off\0`);
  }

  /**
   * A connection pooler may drop the parameter. A pooler also shares its sessions with other clients, so no statement
   * may be changed then.
   */
  #endLogin(): void {
    const reported = this.#parameters.get(readOnlyParameter);
    const isOld = Number.parseInt(this.#parameters.get('server_version') ?? '', 10) < firstReportingVersion;
    const isReadOnly = reported === 'on' || (reported === null && isOld);
    this.#state = isReadOnly ? 'read-only' : 'passing';
    if (isReadOnly) this.#hooks.onReadOnly();
    else this.#hooks.onObstacle('parameter-not-taken');
  }

  #error(frame: Buffer): Buffer {
    const fields = new Map(
      frame
        .toString('utf8', headerBytes)
        .split('\0')
        .map((field) => [field.charAt(0), field.slice(1)]),
    );
    const [code = '', message = '', routine = ''] = ['C', 'M', 'R'].map((type) => fields.get(type));
    if (this.#state === 'login' && message.includes(readOnlyParameter)) this.#hooks.onObstacle('parameter-not-taken');
    // The message of a `RAISE` with the same code may contain data. The message of these routines names only the
    // command.
    if (code === '25006' && routine.startsWith('PreventCommand')) this.#noteError({ code, message });

    // The parameter does not exist, or has too many values.
    const refusal = code === '42704' || code === '22023' ? refusalIn(message) : undefined;
    if (refusal === undefined) return frame;
    this.#noteError(refusal);
    return messageOf('E', `SERROR\0VERROR\0C${refusal.code}\0M${refusal.message}\0\0`);
  }

  #noteError({ code, message }: StandbyError): void {
    this.#hooks.onError(`${message} (SQLSTATE ${code})`);
  }

  #giveUp(): FrameHandling {
    this.#state = 'passing';
    this.#hooks.onObstacle('unreadable');
    return restOfConnection;
  }
}

/** Unless `knowsEscapes`, a quote after a backslash may or may not end its literal, so such SQL stays as it is. */
function withStandbySql(frame: Buffer, knowsEscapes: boolean): Buffer {
  const [type, body] = [frame.toString('latin1', 0, 1), frame.toString('latin1', headerBytes)];
  // A Parse begins with the name of its statement.
  const start = type === 'P' ? body.indexOf('\0') + 1 : 0;
  const end = body.indexOf('\0', start);
  const sql = body.slice(start, end);
  if (end < 0 || (!knowsEscapes && sql.includes("\\'"))) return frame;
  const changed = standbySql(sql);
  return changed === sql ? frame : messageOf(type, body.slice(0, start) + changed + body.slice(end));
}

/** `body` is in Latin-1. `type` is empty for a StartupMessage. */
function messageOf(type: string, body: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(length.length + body.length);
  return Buffer.concat([Buffer.from(type, 'latin1'), length, Buffer.from(body, 'latin1')]);
}
