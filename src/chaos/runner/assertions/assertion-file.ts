/**
 * Follows the file to which a program writes its assertions. The workers of a program share it, and some SDKs do not
 * append, so that workers overwrite each other's lines. The file is therefore read after every write, and read again
 * from the start when earlier bytes have changed. A FIFO would not work, because SDKs may truncate the file.
 */
import { closeSync, type FSWatcher, openSync, readSync, statSync, watch } from 'node:fs';
import { parseObject } from '../../../base/json/json-check.ts';
import { messageOf } from '../../../base/thrown.ts';
import { tryOr } from '../../../base/try-or.ts';
import { LineSplitter } from '../../../supervisor/output/line-splitter.ts';

const chunkBytes = 64 * 1024;
/** Changes are detected within this many bytes. An SDK writes only the first pass and failure of each assertion. */
const headBytesMax = 4 * 1024 * 1024;
/** Where one writer's bytes end and another's begin: at a hole after a truncation, or at the start of a record. */
const seam = /\0+|(?=\{\s*"antithesis_)/;

export interface AssertionListener {
  /** May receive a line more than once. */
  onLine(line: string): void;
  onError(message: string): void;
}

export class AssertionFile {
  readonly #path: string;
  readonly #listener: AssertionListener;
  /** Undefined until the file exists. Null if the system has no watch to spare. */
  #watcher: FSWatcher | null | undefined;
  #lines = new LineSplitter();
  #readBytes = 0;
  #head: Buffer = Buffer.alloc(0);
  /** What `#head` was before the last overwrite. */
  #overwritten = '';

  constructor(path: string, listener: AssertionListener) {
    this.#path = path;
    this.#listener = listener;
  }

  read(): void {
    try {
      const size = statSync(this.#path, { throwIfNoEntry: false })?.size;
      if (size === undefined) return;
      // The owner polls as well, so a failed watch only delays the reads.
      if (this.#watcher === undefined)
        this.#watcher = tryOr(
          () => watch(this.#path, { persistent: false }, () => this.read()).on('error', () => {}),
          null,
        );
      const descriptor = openSync(this.#path, 'r');
      try {
        this.#readChanges(descriptor, size);
      } finally {
        closeSync(descriptor);
      }
    } catch (error) {
      this.#listener.onError(messageOf(error));
    }
  }

  /** Reads the file for the last time. */
  close(): void {
    this.read();
    this.#watcher?.close();
    const rest = this.#lines.end()?.toString() ?? '';
    // A kill may have cut the last line short.
    if (parseObject(rest) !== null) this.#listener.onLine(rest);
  }

  #readChanges(descriptor: number, size: number): void {
    const head = readAt(descriptor, 0, Math.min(size + chunkBytes, headBytesMax));
    if (size < this.#readBytes || !head.subarray(0, this.#head.length).equals(this.#head)) {
      this.#overwritten = this.#head.toString();
      this.#lines = new LineSplitter();
      this.#readBytes = 0;
    }
    this.#head = head;
    this.#push(head.subarray(this.#readBytes));
    while (this.#readBytes >= headBytesMax && this.#readBytes < size) {
      const chunk = readAt(descriptor, this.#readBytes, chunkBytes);
      if (chunk.length === 0) return;
      this.#push(chunk);
    }
  }

  #push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    this.#readBytes += bytes.length;
    for (const line of this.#lines.push(bytes)?.toString().split('\n') ?? []) {
      const pieces = parseObject(line) === null ? line.split(seam) : [line];
      for (const piece of pieces) if (!this.#isRemnant(piece)) this.#listener.onLine(piece);
    }
  }

  /** Whether this is blank, or what is left of a line that was read before it was overwritten. */
  #isRemnant(piece: string): boolean {
    return parseObject(piece) === null && this.#overwritten.includes(piece.replace(/^\ufffd+|\ufffd+$/g, '').trim());
  }
}

function readAt(descriptor: number, position: number, length: number): Buffer {
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, readSync(descriptor, buffer, 0, length, position));
}
