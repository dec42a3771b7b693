/**
 * Bytes that were received but not decoded yet. Hot path: a frame within one chunk is returned as a view. A frame that spans several chunks
 * is copied once, when it is complete.
 */
import { invariant } from '../../base/assert.ts';

export class ByteQueue {
  #chunks: Buffer[] = [];
  #head = 0;
  #headPos = 0;
  #size = 0;

  get length(): number {
    return this.#size;
  }

  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.#size += chunk.length;
  }

  /** Removes and returns the first `count` bytes, which must exist. The result must not be modified. */
  take(count: number): Buffer {
    invariant(count <= this.#size, 'only bytes that arrived are taken');
    this.#size -= count;
    const first = this.#chunks[this.#head];
    if (first !== undefined && this.#headPos + count <= first.length) {
      const view = first.subarray(this.#headPos, this.#headPos + count);
      this.#advance(first, count);
      return view;
    }
    const bytes = Buffer.allocUnsafe(count);
    for (let filled = 0; filled < count;) {
      const chunk = this.#chunks[this.#head];
      invariant(chunk !== undefined, 'the size is that of the chunks');
      const part = Math.min(count - filled, chunk.length - this.#headPos);
      chunk.copy(bytes, filled, this.#headPos, this.#headPos + part);
      filled += part;
      this.#advance(chunk, part);
    }
    return bytes;
  }

  /** Removes and returns a big-endian 64-bit length. Lengths that are above every limit become Infinity. Eight bytes must exist. */
  takeLength(): number {
    const length = this.takeNumber(8);
    return length > Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : length;
  }

  /** Removes the first `count` bytes, which must exist, and returns them as a big-endian number. It is exact below 2^53. */
  takeNumber(count: number): number {
    let bytes = this.#chunks[this.#head];
    let at = this.#headPos;
    if (bytes !== undefined && at + count <= bytes.length) {
      this.#size -= count;
      this.#advance(bytes, count);
    } else {
      bytes = this.take(count);
      at = 0;
    }
    let value = 0;
    for (const end = at + count; at < end; at++) value = value * 256 + (bytes[at] ?? 0);
    return value;
  }

  #advance(chunk: Buffer, count: number): void {
    this.#headPos += count;
    if (this.#headPos < chunk.length) return;
    this.#headPos = 0;
    this.#head++;
    if (this.#head === this.#chunks.length) {
      this.#chunks = [];
      this.#head = 0;
    } else if (this.#head >= 1_024) {
      this.#chunks = this.#chunks.slice(this.#head);
      this.#head = 0;
    }
  }
}
