/** Reads the mails that an SMTP server accepts (RFC 5321), with pipelining and BDAT (RFC 3030). Pure. */

import type { Write } from '../model/write.ts';
import type { WriteContext } from './write-context.ts';
import { type CallLog, encrypted, enqueue, type WriteReader } from './write-reader.ts';

/** Gets the status code of the response. */
type Request = (code: number) => void;

const startMailInput = 354;
const lineCharsMax = 4_096;

export class SmtpReader implements WriteReader {
  readonly #context: WriteContext;
  readonly #pending: Request[] = [];
  readonly #partialLine = { up: '', down: '' };
  #mail: Pick<Write, 'key' | 'actionIds'> = {};
  #isInData = false;
  #chunk: { remainingBytes: number; readonly isLast: boolean } | null = null;

  constructor(context: WriteContext) {
    this.#context = context;
  }

  up(bytes: Buffer, call: CallLog): void {
    for (let start = 0; start < bytes.length;) {
      if (this.#chunk === null) start = this.#readLine('up', bytes, start, (line) => this.#request(line, call));
      if (this.#chunk === null) continue;
      const skipped = Math.min(this.#chunk.remainingBytes, bytes.length - start);
      start += skipped;
      this.#chunk.remainingBytes -= skipped;
      if (this.#chunk.remainingBytes > 0) continue;
      enqueue(this.#pending, this.#chunk.isLast ? this.#submission(call) : () => {});
      this.#chunk = null;
    }
  }

  down(bytes: Buffer): void {
    const respond = (line: string) => {
      if (/^\d{3}(?!-)/.test(line)) this.#pending.shift()?.(Number(line.slice(0, 3)));
    };
    for (let start = 0; start < bytes.length;) start = this.#readLine('down', bytes, start, respond);
  }

  /** Returns the offset of the next line. */
  #readLine(direction: 'up' | 'down', bytes: Buffer, start: number, onLine: (line: string) => void): number {
    const end = bytes.indexOf('\n', start) + 1;
    const line = (this.#partialLine[direction] + bytes.toString('latin1', start, end || bytes.length)).slice(
      0,
      lineCharsMax,
    );
    this.#partialLine[direction] = end === 0 ? line : '';
    if (end > 0) onLine(line.replace(/\r?\n$/, ''));
    return end || bytes.length;
  }

  #request(line: string, call: CallLog): void {
    this.#mail = { ...this.#mail, ...this.#context.actionIdsIn([line], this.#mail.actionIds) };
    if (this.#isInData) {
      this.#isInData = line !== '.';
      if (!this.#isInData) enqueue(this.#pending, this.#submission(call));
      return;
    }
    if (/^mail /i.test(line)) this.#mail = {};
    if (/^rcpt /i.test(line)) this.#mail = { ...this.#mail, key: this.#context.digest([this.#mail.key ?? '', line]) };
    const [, size, last] = /^bdat (\d{1,10})( last)?/i.exec(line) ?? [];
    const startsTls = /^starttls/i.test(line);
    if (size !== undefined) this.#chunk = { remainingBytes: Number(size), isLast: last !== undefined };
    else
      enqueue(this.#pending, (code) => {
        if (startsTls && code < 300) throw encrypted('turn STARTTLS off for the test');
        this.#isInData = code === startMailInput;
      });
  }

  #submission(call: CallLog): Request {
    const writes: readonly Write[] = [{ store: 'mail', target: 'mail', verb: 'send', count: 1, ...this.#mail }];
    const settle = call.awaitOutcome();
    return (code) => {
      if (code < 300) call.add({ executed: writes, committed: writes });
      settle();
    };
  }
}
