/**
 * Collects puts and deletes of the batch that is being filled, as bytes in arenas that are never overwritten. What follows the last mark
 * stays when the rest is taken.
 *
 * Hot path: one call per put (bench/backend.ts).
 */
import { Writer } from '../../../etcd/proto/codec.ts';
import { opHeaderBytes, writeDeleteHeader, writePutHeader } from './ops.ts';

/** The size of the arenas. They are small in a member that has little to do. */
const arenaBytesMin = 64 * 1024;
const arenaBytesMax = 1024 * 1024;

export interface Ops {
  /** Whole operations, in order, see ops.ts. They are views of arenas. */
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
}

export class WriteBuffer {
  /** The number of operations that have not been taken. */
  count = 0;
  /** The size of the operations that have not been taken, in bytes. */
  bytes = 0;
  /** Full arenas, without the parts that were taken already. */
  #full: Uint8Array[] = [];
  #writer = new Writer(Buffer.alloc(0));
  /** The part of the current arena that is written but not taken: from `start` up to, but not including, `end`. */
  #start = 0;
  #end = 0;
  #arenaBytes = arenaBytesMin;
  readonly #marked = { count: 0, bytes: 0 };

  /** Reserves space for a put; see Backend.put. */
  put(bucket: number, keyBytes: number, valueBytes: number): Writer {
    const writer = this.#reserve(opHeaderBytes + keyBytes + valueBytes);
    writePutHeader(writer.bytes, writer.pos, bucket, keyBytes, valueBytes);
    writer.pos += opHeaderBytes;
    return writer;
  }

  delete(bucket: number, key: Uint8Array): void {
    const writer = this.#reserve(opHeaderBytes + key.length);
    writeDeleteHeader(writer.bytes, writer.pos, bucket, key.length);
    writer.bytes.set(key, writer.pos + opHeaderBytes);
  }

  /** Allows everything written so far to be taken. */
  mark(): void {
    this.#marked.count = this.count;
    this.#marked.bytes = this.bytes;
  }

  /** Whether anything was written after the last mark. */
  get hasTail(): boolean {
    return this.count > this.#marked.count;
  }

  /** The number of bytes written before the last mark. */
  get markedBytes(): number {
    return this.#marked.bytes;
  }

  /** Removes and returns what was written before the last mark. */
  take(): Ops {
    const { count, bytes } = this.#marked;
    const parts: Uint8Array[] = [];
    for (let left = bytes; left > 0;) {
      const part = (this.#full[0] ?? this.#writer.bytes.subarray(this.#start, this.#end)).subarray(0, left);
      parts.push(part);
      this.#drop(part.length);
      left -= part.length;
    }
    this.count -= count;
    this.bytes -= bytes;
    this.#marked.count = 0;
    this.#marked.bytes = 0;
    this.#arenaBytes = Math.min(arenaBytesMax, Math.max(arenaBytesMin, bytes));
    return { parts, bytes };
  }

  #drop(bytes: number): void {
    const [first] = this.#full;
    if (first === undefined) this.#start += bytes;
    else if (bytes < first.length) this.#full[0] = first.subarray(bytes);
    else this.#full.shift();
  }

  #reserve(size: number): Writer {
    if (this.#end + size > this.#writer.bytes.length) this.#nextArena(size);
    const writer = this.#writer;
    writer.pos = this.#end;
    this.#end += size;
    this.count++;
    this.bytes += size;
    return writer;
  }

  #nextArena(size: number): void {
    if (this.#end > this.#start) this.#full.push(this.#writer.bytes.subarray(this.#start, this.#end));
    this.#writer = new Writer(Buffer.allocUnsafeSlow(Math.max(this.#arenaBytes, size)));
    this.#arenaBytes = Math.min(arenaBytesMax, this.#arenaBytes * 2);
    this.#start = 0;
    this.#end = 0;
  }
}
