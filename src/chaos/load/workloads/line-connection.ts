/** Executes the operations of a workload through a user's program: one JSON line in, one out. */
import type { Readable, Writable } from 'node:stream';
import { parseObject } from '../../../base/json/json-check.ts';
import { shortened } from '../../../base/text/shortened.ts';
import { shown } from '../../history/fields.ts';
import type { Request } from '../../history/workloads/history.ts';
import { answerBytesMax, type Connection, type Reply } from './plan.ts';

export interface ClientProgram {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves to a description of the exit, after the last output. */
  readonly ended: Promise<string>;
  kill(): Promise<void>;
}

/** The Antithesis SDK for Python prints this to stdout when it is imported. */
const sdkBanner = 'Assertion output will be sent to:';

export class LineConnection implements Connection {
  readonly #program: ClientProgram;
  /** Buffered output of an incomplete line. */
  #text = '';
  #answer: ((reply: Reply) => void) | null = null;
  /** The reply to every request once the program has exited or is out of sync. */
  #broken: Reply | null = null;

  constructor(program: ClientProgram) {
    this.#program = program;
    program.output.setEncoding('utf8').on('data', (text: string) => this.#read(text));
    void program.ended.then((reason) => this.#break({ type: 'exited', reason }));
  }

  ask({ type, ...fields }: Request): Promise<Reply> {
    return new Promise((resolve) => {
      if (this.#broken !== null) return resolve(this.#broken);
      this.#answer = resolve;
      this.#program.input.write(`${JSON.stringify({ op: type, ...fields })}\n`);
    });
  }

  close(): Promise<void> {
    return this.#program.kill();
  }

  #read(text: string): void {
    if (this.#broken !== null) return;
    this.#text += text;
    if (this.#text.length > answerBytesMax)
      this.#break({ type: 'malformed', reason: `the response is longer than ${answerBytesMax} bytes` });
    else if (text.includes('\n')) {
      const lines = this.#text.split('\n');
      this.#text = lines.pop() ?? '';
      for (const line of lines) if (line.trim() !== '' && !line.startsWith(sdkBanner)) this.#take(line);
    }
  }

  #take(line: string): void {
    if (this.#answer === null)
      this.#break({
        type: 'malformed',
        reason: `the client wrote ${shown(line)} without a request: write one line for each operation`,
      });
    else this.#answer(replyIn(line));
    this.#answer = null;
  }

  #break(reply: Reply): void {
    this.#broken ??= reply;
    this.#answer?.(this.#broken);
  }
}

function replyIn(line: string): Reply {
  const object = parseObject(line);
  if (object === null)
    return { type: 'malformed', reason: `expected a JSON object, not ${shown(line)}: write other output to stderr` };
  const { value, error, failed, ...rest } = object;
  const [other] = Object.keys(rest);
  if (other !== undefined)
    return { type: 'malformed', reason: `unknown response field ${shown(other)}: expected value, error or failed` };
  // The text of an exception may be empty, so that counts as an error too.
  const has = (name: string) => (object[name] ?? false) !== false;
  if (has('error')) return { type: 'error', reason: reasonIn(error) };
  return has('failed') ? { type: 'refused', reason: reasonIn(failed) } : { type: 'ok', value };
}

function reasonIn(field: unknown): string {
  return typeof field === 'string' && field !== '' ? shortened(field) : `the client reports ${shown(field)}`;
}
