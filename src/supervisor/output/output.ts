/**
 * The queue for everything that the supervisor writes. It is ordered and bounded. Its writes never block the event loop, so a terminal held
 * with Ctrl-S or a reader that sleeps cannot stop the supervisor from supervising. What is too much for memory goes to a file, so that the
 * processes are not slowed down either.
 */
import { prefixLines } from './line-format.ts';
import { LinePrefixer } from './prefix-lines.ts';
import type { Spill } from './spill.ts';
import { type BlockPool, blockBytes, TextBlocks } from './text-blocks.ts';

/** When the queue grows beyond this, producers are asked to pause … */
const queueBytesHigh = 8 * 1024 * 1024;
/** … and when it has shrunk to this, to go on. */
const queueBytesLow = 2 * 1024 * 1024;
/** The most that is kept in memory. More goes to the spill, if there is one. */
const memoryBytesMax = 4 * 1024 * 1024;
/** How much is taken back from the spill at once. */
const spillTakeBytes = 1024 * 1024;
/** The most buffers that are handed to the kernel at once. */
const batchBuffersMax = 512;
/** If this much is waiting, it is written at once. */
const gatherBytes = 512 * 1024;

/** Starts to write all of `buffers`. Calls `done` once, after the last byte or with the error that prevents it. */
export type Send = (buffers: readonly Buffer[], done: (error: Error | null) => void) => void;

export class Output {
  /** Called with true when the queue passes its high mark, and with false when it has shrunk to the low one. */
  onCongestion: (congested: boolean) => void = () => {};
  /** How many lines at the end of a block are of any use, or null for all. Whoever writes may leave out the others. */
  linesWanted: number | null = null;
  /** Called once when the reader is gone (EPIPE) or writing fails for good. Later writes are dropped. */
  onClosed: (error: Error) => void = () => {};

  readonly #send: Send;
  readonly #spill: Spill | null;
  readonly #gatherMs: number;
  /** Newer than the queue. */
  readonly #text: TextBlocks;
  /** Made when it is needed. Null if it cannot be made. */
  #prefixer: LinePrefixer | null | undefined;
  /** Newer than everything in the spill. It is filled only when the spill takes no more. */
  #late: Buffer[] = [];
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #sendingBytes = 0;
  #congested = false;
  #failed = false;
  #gathering = false;
  #idle: (() => void)[] = [];
  #sends = 0;

  /**
   * Waits up to `gatherMs` for more to write at once; with 0, until the end of the turn of the event loop. Its memory comes from `pool`.
   */
  constructor(send: Send, spill: Spill | null, gatherMs = 0, pool?: BlockPool) {
    this.#send = send;
    this.#text = new TextBlocks(pool);
    this.#spill = spill;
    this.#gatherMs = gatherMs;
  }

  /** Writes bytes that do not change any more. */
  write(bytes: Buffer): void {
    if (this.#failed) return;
    if (this.#takesMore()) {
      this.#seal();
      this.#queue.push(bytes);
    } else {
      if (this.#late.length === 0 && this.#spill?.append(bytes) === true) return;
      this.#late.push(bytes);
    }
    this.#added(bytes.length);
  }

  /** Writes a text whose characters are bytes. */
  writeLatin1(text: string): void {
    if (this.#failed) return;
    if (text.length > blockBytes || !this.#takesMore()) {
      this.write(Buffer.from(text, 'latin1'));
      return;
    }
    if (!this.#text.append(text)) {
      this.#seal();
      this.#text.append(text);
    }
    this.#added(text.length);
  }

  /** Writes a copy of bytes that may change afterwards. */
  writeCopy(bytes: Buffer): void {
    if (this.#failed) return;
    if (!this.#takesMore()) {
      this.write(Buffer.from(bytes));
      return;
    }
    for (let at = this.#text.copy(bytes, 0); at < bytes.length; at += this.#text.copy(bytes, at)) this.#seal();
    this.#added(bytes.length);
  }

  /** Writes whole lines, each after a prefix whose characters are bytes. `lines` may change afterwards. */
  writeLines(lines: Buffer, prefix: string): void {
    if (this.#prefixer === undefined) this.#prefixer = LinePrefixer.create();
    if (this.#prefixer?.prefix(lines, prefix, (piece) => this.writeCopy(piece)) === true) return;
    this.writeLatin1(prefixLines(lines, prefix));
  }

  /** Whether memory may take what comes next. */
  #takesMore(): boolean {
    if (this.#spill === null) return true;
    return this.#spill.bytes === 0 && this.#late.length === 0 && this.#queuedBytes < memoryBytesMax;
  }

  #seal(): void {
    const bytes = this.#text.take();
    if (bytes !== null) this.#queue.push(bytes);
  }

  #added(bytes: number): void {
    this.#queuedBytes += bytes;
    if (this.#sendingBytes === 0) {
      if (this.#queuedBytes >= gatherBytes) this.#next();
      else this.#gather();
    }
    if (!this.#congested && this.#queuedBytes > queueBytesHigh) {
      this.#congested = true;
      this.onCongestion(true);
    }
  }

  #gather(): void {
    if (this.#gathering) return;
    this.#gathering = true;
    const gathered = () => {
      this.#gathering = false;
      if (this.#sendingBytes === 0 && this.#queuedBytes > 0) this.#next();
    };
    if (this.#gatherMs === 0) setImmediate(gathered);
    else setTimeout(gathered, this.#gatherMs);
  }

  /** Resolves to true when everything is written or dropped, to false when nothing could be written for `timeoutMs`. */
  async flush(timeoutMs: number): Promise<boolean> {
    while (!this.#failed && (this.#hasMore() || this.#sendingBytes > 0)) {
      const before = this.#sends;
      if (this.#sendingBytes === 0) this.#next();
      if (this.#sends !== before) continue;
      await Promise.race([new Promise<void>((resolve) => this.#idle.push(resolve)), timeout(timeoutMs)]);
      if (this.#sends === before) return false;
    }
    return true;
  }

  #hasMore(): boolean {
    return this.#queuedBytes > this.#sendingBytes || (this.#spill !== null && this.#spill.bytes > 0);
  }

  #next(): void {
    this.#seal();
    if (this.#queue.length === 0) this.#refill();
    const batch = this.#queue.length <= batchBuffersMax ? this.#queue : this.#queue.slice(0, batchBuffersMax);
    this.#queue = batch === this.#queue ? [] : this.#queue.slice(batchBuffersMax);
    this.#sendingBytes = batch.reduce((sum, buffer) => sum + buffer.length, 0);
    this.#send(batch, (error) => this.#sent(batch, error));
  }

  #sent(batch: readonly Buffer[], error: Error | null): void {
    this.#sends++;
    for (const bytes of batch) this.#text.giveBack(bytes);
    this.#queuedBytes -= this.#sendingBytes;
    this.#sendingBytes = 0;
    if (error !== null && !this.#failed) {
      this.#failed = true;
      this.#queue = [];
      this.#text.take();
      this.#late = [];
      this.#queuedBytes = 0;
      this.onClosed(error);
    }
    if (this.#congested && this.#queuedBytes <= queueBytesLow) {
      this.#congested = false;
      this.onCongestion(false);
    }
    if (!this.#failed && this.#hasMore()) {
      if (this.#queuedBytes < gatherBytes && this.#takesMore()) this.#gather();
      else this.#next();
    }
    const waiting = this.#idle;
    this.#idle = [];
    for (const resolve of waiting) resolve();
  }

  /** Moves the oldest bytes that wait elsewhere into the queue. */
  #refill(): void {
    if (this.#spill !== null && this.#spill.bytes > 0) {
      const bytes = this.#spill.take(spillTakeBytes);
      this.#queue.push(bytes);
      this.#queuedBytes += bytes.length;
    } else {
      this.#queue = this.#late;
      this.#late = [];
    }
  }
}

function timeout(delayMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs).unref());
}
