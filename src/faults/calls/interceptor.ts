/** Finds the calls on one connection of the relay, and carries out the effects of the rules that hit them. */

import { timerMsMax } from '../../base/ports.ts';
import type { CallHead, CallRecord, CallRule } from '../model/call.ts';
import { isHold } from '../model/call.ts';
import type { Direction } from '../model/link-backend.ts';
import type { CallDecoder, Command, CommandReader, Mark } from '../protocols/decoder.ts';
import { Http1Decoder } from '../protocols/http/http1-decoder.ts';
import { isHttp1 } from '../protocols/http/http1-messages.ts';
import { Http2Decoder, isHttp2 } from '../protocols/http/http2-decoder.ts';
import { sslRefusal } from '../protocols/postgres/optional-tls.ts';
import { commandReaderFor } from '../protocols/recognize.ts';
import { TurnDecoder } from '../protocols/turn-decoder.ts';
import type { CallLedger } from './ledger.ts';
import type { WriteRecorder } from './recorder.ts';

/** What an interceptor can do to its connection. Each operation takes effect after the bytes passed so far. */
export interface Wire {
  pass(direction: Direction, bytes: Buffer): void;
  /** Holds later bytes until the returned function is called. */
  block(direction: Direction): () => void;
  /** Resets both sides. */
  reset(direction: Direction): void;
  /** Closes both directions gracefully. */
  end(): void;
}

export interface CallHooks {
  readonly ledger: CallLedger;
  /** Resolves when the fault that the rule sets off, if any, has taken effect. Never rejects. */
  onHit(rule: CallRule, caller: string): Promise<unknown>;
  /** Called when the last effect of a rule is over. */
  onSpent(rule: CallRule): void;
}

/** The first request on a TLS 1.3 connection waits this long, so that session tickets arrive before it is sent. */
const ticketWaitMs = 30;

export class CallInterceptor {
  readonly #ends: Pick<CallRecord, 'caller' | 'server' | 'connection'>;
  readonly #wire: Wire;
  readonly #hooks: CallHooks;
  readonly #recorder: WriteRecorder | undefined;
  #decoder: CallDecoder | null = null;
  #commandReader: CommandReader | null = null;
  /** The server's first chunk, until the caller has sent. */
  #greeting: Buffer | null = null;
  /** The start of a response head, which is withheld because a rule may replace the response. */
  readonly #partialHead: Buffer[] = [];
  readonly #records = new WeakMap<CallHead, CallRecord>();
  #previous: string | null = null;
  #lastDirection: Direction | null = null;
  #hasCallerSent = false;
  #awaitsTickets = false;
  readonly #isDiscarding = { up: false, down: false };
  /** A response of the relay that waits for those to earlier, pipelined requests. */
  #response: { readonly call: CallHead; readonly bytes: Buffer } | null = null;
  /** The functions that end each delay, with the id of its rule. */
  readonly #delays = new Map<() => void, number>();

  constructor(
    { caller, server }: Pick<CallRecord, 'caller' | 'server'>,
    wire: Wire,
    hooks: CallHooks,
    recorder?: WriteRecorder,
  ) {
    this.#ends = { caller, server, connection: hooks.ledger.nextConnection() };
    this.#wire = wire;
    this.#hooks = hooks;
    this.#recorder = recorder;
  }

  push(direction: Direction, chunk: Buffer): void {
    if (direction === 'down') this.#recorder?.down(chunk);
    if (this.#isDiscarding[direction]) return;
    this.#decoder = this.#decoderFor(direction, chunk);
    const commands = this.#readCommands(direction, chunk);
    this.#lastDirection = direction;
    this.#hasCallerSent ||= direction === 'up';
    let start = 0;
    let recorded = 0;
    const isTicket = direction === 'down' && this.#awaitsTickets;
    for (const mark of this.#decoder === null || isTicket ? [] : this.#decoder[direction](chunk, commands)) {
      if (mark.type === 'request') {
        this.#recorder?.up(chunk.subarray(recorded, mark.offset));
        recorded = mark.offset;
      }
      const rule = mark.type === 'handshake' ? null : this.#count(mark);
      if (rule === null && mark.type !== 'handshake') continue;
      if (mark.offset > start) this.#pass(direction, chunk.subarray(start, mark.offset));
      start = mark.offset;
      if (mark.type === 'handshake') this.#awaitTickets();
      else if (rule !== null) void this.#hit(rule, mark.call, direction);
      if (this.#isDiscarding[direction]) return;
    }
    if (direction === 'up') this.#recorder?.up(chunk.subarray(recorded));
    const end = Math.max(start, chunk.length - (direction === 'down' ? this.#withheldBytes() : 0));
    if (start < end) this.#pass(direction, end - start === chunk.length ? chunk : chunk.subarray(start, end));
    if (end < chunk.length) this.#partialHead.push(chunk.subarray(end));
    this.#respondIfNext();
  }

  /** Call this when the caller has closed or reset the connection. */
  callerClosed(): void {
    this.endDelays();
    if (!this.#isDiscarding.down) this.#recorder?.tls.callerClosed();
  }

  #pass(direction: Direction, bytes: Buffer): void {
    const declinesTls = direction === 'up' ? this.#recorder?.tls.up(bytes) : null;
    if (declinesTls) {
      // The caller sends nothing until it has the response, so no bytes can overtake these.
      void declinesTls.then((declines) => (declines ? this.push('down', sslRefusal) : this.#wire.pass('up', bytes)));
      return;
    }
    const hasHead = direction === 'down' && this.#partialHead.length > 0;
    this.#wire.pass(direction, hasHead ? Buffer.concat([...this.#partialHead.splice(0), bytes]) : bytes);
  }

  #withheldBytes(): number {
    const bytes = this.#decoder?.partialHeadBytes ?? 0;
    return bytes > 0 && this.#hooks.ledger.replacesResponses(this.#ends.caller, this.#ends.server) ? bytes : 0;
  }

  #readCommands(direction: Direction, chunk: Buffer): readonly Command[] | undefined {
    if (direction === 'down') {
      if (this.#lastDirection === null) this.#greeting = chunk;
      this.#commandReader?.down?.(chunk);
      return undefined;
    }
    if (!this.#hasCallerSent) this.#commandReader = commandReaderFor(chunk, this.#greeting);
    this.#greeting = null;
    return this.#commandReader?.up(chunk, this.#decoder !== null);
  }

  /** Sends the late and held messages of one rule now, or those of all rules. */
  endDelays(ruleId?: number): void {
    for (const [end, id] of this.#delays) if (id === (ruleId ?? id)) end();
  }

  /** HTTP/2 compresses headers against earlier ones, so it cannot be joined later. The other decoders can. */
  #decoderFor(direction: Direction, chunk: Buffer): CallDecoder | null {
    const current = this.#decoder?.hasFailed ? null : this.#decoder;
    if (current instanceof Http2Decoder || this.#response !== null) return current;
    if (direction === 'up' && !this.#hasCallerSent && isHttp2(chunk)) return new Http2Decoder(() => this.#isCounted());
    if (!this.#isCounted()) return null;
    if (direction === 'down' || current instanceof Http1Decoder) return current;
    const isMidRequest = this.#lastDirection === 'up';
    return !isMidRequest && isHttp1(chunk)
      ? new Http1Decoder()
      : (current ?? new TurnDecoder(isMidRequest, () => this.#hooks.ledger.epoch));
  }

  #isCounted(): boolean {
    return this.#hooks.ledger.isCounted(this.#ends.caller, this.#ends.server);
  }

  #count(mark: Exclude<Mark, { type: 'handshake' }>): CallRule | null {
    const { call, type } = mark;
    const label = this.#hooks.ledger.hideCredentials(call.label);
    const record = this.#records.getOrInsertComputed(call, () => ({
      ...call,
      ...this.#ends,
      label,
      previous: this.#previous,
      responseBytes: null,
    }));
    if (type === 'response') record.responseBytes = mark.bytes;
    else if (!call.isMessage) this.#previous = label;
    const rule = this.#hooks.ledger.count(record, type);
    if (type === 'request') this.#recorder?.begin(record);
    return rule;
  }

  /** Acts on the connection before its first `await`, so no byte of the message has passed. */
  async #hit(rule: CallRule, call: CallHead, direction: Direction): Promise<void> {
    const { effect } = rule;
    const release = this.#wire.block(effect.type === 'status' ? 'down' : direction);
    let closing: Promise<void> | undefined;
    if (effect.type === 'status') {
      this.#isDiscarding.up = true;
      this.#response = { call, bytes: statusResponse(effect.status, effect.retryAfterSeconds) };
      this.#respondIfNext();
    } else if (effect.type === 'close' || effect.type === 'status-after') {
      this.#isDiscarding.up = true;
      this.#isDiscarding.down = true;
      if (effect.type === 'status-after') this.#wire.pass('down', statusResponse(effect.status, null));
      closing = this.#afterOutcome(() => this.#wire.end());
    } else if (effect.type === 'lose-request' || effect.type === 'lose-response' || effect.type === 'kill-caller') {
      this.#isDiscarding[direction] = true;
      closing = this.#afterOutcome(() => this.#wire.reset(direction));
    }
    const delay =
      effect.type === 'late' || isHold(effect)
        ? this.#delay(rule.id, 'delayMs' in effect ? effect.delayMs : timerMsMax)
        : null;
    await Promise.all([this.#hooks.onHit(rule, this.#ends.caller), delay, closing]);
    release();
    if (this.#hooks.ledger.finish(rule)) this.#hooks.onSpent(rule);
  }

  /** Calls `close` synchronously, unless the recorder needs more of a response to tell whether a write took effect. */
  async #afterOutcome(close: () => void): Promise<void> {
    const settled = this.#recorder?.untilSettled();
    if (settled) {
      this.#isDiscarding.up = true;
      await settled;
    }
    close();
  }

  #delay(ruleId: number, delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#delays.delete(end);
        resolve();
      };
      const timer = setTimeout(end, delayMs);
      this.#delays.set(end, ruleId);
    });
  }

  #respondIfNext(): void {
    if (this.#response === null || this.#decoder?.isNext?.(this.#response.call) === false) return;
    this.#isDiscarding.down = true;
    this.#wire.pass('down', this.#response.bytes);
    this.#wire.end();
  }

  #awaitTickets(): void {
    const release = this.#wire.block('up');
    this.#awaitsTickets = true;
    const endWait = () => {
      this.#awaitsTickets = false;
      release();
    };
    // After an event loop stall, the timer fires before tickets that have already arrived are read.
    setTimeout(() => setImmediate(endWait), ticketWaitMs);
  }
}

/** The connection is closed afterwards, because the server may have received the start of the request. */
function statusResponse(status: number, retryAfterSeconds: number | null): Buffer {
  const reason = process.getBuiltinModule('node:http').STATUS_CODES[status] ?? 'Error';
  const retryAfter = retryAfterSeconds === null ? '' : `Retry-After: ${retryAfterSeconds}\r\n`;
  return Buffer.from(`HTTP/1.1 ${status} ${reason}\r\n${retryAfter}Content-Length: 0\r\nConnection: close\r\n\r\n`);
}
