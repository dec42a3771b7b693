/**
 * The body of a response, which is printed piece by piece, and only as fast as the client reads it. All long responses share a few
 * milliseconds in each turn of the event loop, however many there are.
 */
import type { JsonPrinter } from '../../etcd/proto/json-printer.ts';
import { queuedBytesMax } from '../grpc/stream-call.ts';
import type { Exchange } from './exchange.ts';

/** The number of characters after which all bodies wait for the next turn. Printing them takes a few milliseconds. */
const charsPerTurn = 128 * 1024;

/** Copying a text is at least this many times as fast as printing it. */
const copiesPerPrint = 16;

/** The bodies that have more to print and room for it, the longest waiting first. */
const waiting = new Set<JsonBody>();
let isPrinting = false;

/** A text in pieces. It returns the last one, and yields those before it. A number stands for work on that many bytes, with nothing to send. */
export type Pieces = Generator<Buffer | number, Buffer, undefined>;

/** Returns the text of a message between two others. */
export function* printedBetween(before: string, printer: JsonPrinter, after: string): Generator<Buffer, Buffer> {
  let piece = before + (printer.next() ?? '');
  while (!printer.isDone) {
    yield Buffer.from(piece);
    piece = printer.next() ?? '';
  }
  return Buffer.from(piece + after);
}

/** Returns the same text as one piece, which HTTP/1.1 sends as one chunk. It is still made step by step. */
export function* inOnePiece(pieces: Generator<Buffer, Buffer>): Pieces {
  const parts: Buffer[] = [];
  let step = pieces.next();
  for (; step.done !== true; step = pieces.next()) {
    parts.push(step.value);
    yield step.value.length;
  }
  if (parts.length === 0) return step.value;
  parts.push(step.value);
  const whole = Buffer.allocUnsafe(parts.reduce((sum, part) => sum + part.length, 0));
  let end = 0;
  for (const part of parts) {
    end += part.copy(whole, end);
    yield part.length / copiesPerPrint;
  }
  return whole;
}

interface Text {
  readonly pieces: Pieces;
  readonly bytes: number;
}

export class JsonBody {
  readonly #exchange: Exchange;
  readonly #printed: () => void;
  /** The texts that are not complete yet. */
  readonly #texts: Text[] = [];
  #unprintedBytes = 0;
  /** What follows the texts at the end of the response. Null until that is known. */
  #end: string | null = null;

  /** `printed` is called when a text is complete that had to wait. */
  constructor(exchange: Exchange, printed: () => void = () => {}) {
    this.#exchange = exchange;
    this.#printed = printed;
  }

  /** The number of bytes that were written and not sent yet. */
  get queuedBytes(): number {
    return this.#exchange.queuedBytes + this.#unprintedBytes;
  }

  /** Sends a text after those before it. Its first step is done at once if nothing waits. Until it is complete, it counts as `bytes`. */
  write(pieces: Pieces, bytes: number): void {
    this.#texts.push({ pieces, bytes });
    this.#unprintedBytes += bytes;
    if (this.#texts.length === 1) this.#print();
    this.drained();
  }

  /** Ends the response with a short text, or with '', after everything that was written. */
  end(text: string): void {
    this.#end = text;
    this.#endIfComplete();
  }

  /** Must be called when the exchange has room again. */
  drained(): void {
    if (this.#texts.length === 0 || this.#exchange.queuedBytes >= queuedBytesMax) return;
    waiting.add(this);
    if (!isPrinting) setImmediate(printWaiting);
    isPrinting = true;
  }

  /** Sends nothing more, because the client has gone. */
  drop(): void {
    this.#texts.length = 0;
    this.#unprintedBytes = 0;
  }

  /** Does the next step, if there is one. Returns the number of bytes that it has printed. */
  continue(): number {
    const texts = this.#texts.length;
    if (texts === 0) return 0;
    const chars = this.#print();
    this.drained();
    if (this.#texts.length === texts) return chars;
    if (this.#end === null) this.#printed();
    else this.#endIfComplete();
    return chars;
  }

  #endIfComplete(): void {
    if (this.#end === null || this.#texts.length > 0) return;
    if (this.#end !== '') this.#exchange.write(Buffer.from(this.#end));
    this.#exchange.end();
  }

  /** Does the next step, which must exist, and returns the number of bytes that it has printed. */
  #print(): number {
    const [{ pieces, bytes }] = this.#texts as [Text];
    const { value, done = false } = pieces.next();
    if (typeof value === 'number') return value;
    this.#exchange.write(value);
    if (done) {
      this.#texts.shift();
      this.#unprintedBytes -= bytes;
    }
    return value.length;
  }
}

function printWaiting(): void {
  let chars = 0;
  try {
    // Whoever has more to print is added again, at the end.
    for (const body of waiting) {
      waiting.delete(body);
      chars += body.continue();
      if (chars >= charsPerTurn) break;
    }
  } finally {
    // The other members of this process go on after a crash.
    isPrinting = waiting.size > 0;
    if (isPrinting) setImmediate(printWaiting);
  }
}
