/**
 * Collects the frames of one turn of the event loop in one HTTP/1.1 chunk, ready for a single socket write. Hot path: frames are encoded
 * directly into a slab, and large entry data is passed on by reference. A slab is never reused, so a pending write cannot change.
 */
import { invariant } from '../../base/assert.ts';
import { Writer } from '../../etcd/proto/codec.ts';

const slabBytes = 64 * 1024;
/** Data of at least this size is referenced. Copying it would cost more than another element of a vectored write. */
export const referencedBytesMin = 16 * 1024;

/** Eight hex digits and CRLF. The width is fixed, so that the length can be filled in last. */
const chunkHeaderBytes = 10;
const crlf = [0x0d, 0x0a] as const;
const hexDigits = Buffer.from('0123456789abcdef');

export class ChunkBuffer {
  #out = Writer.sized(0);
  #segmentStart = 0;
  #parts: Uint8Array[] = [];
  #partBytes = 0;
  /** The slab with the chunk's header, and where that is. Null while the chunk is empty. */
  #header: Buffer | null = null;
  #headerPos = 0;

  /** The size of what was collected so far in bytes, including the framing. */
  get length(): number {
    return this.#partBytes + this.#out.pos - this.#segmentStart;
  }

  isEmpty(): boolean {
    return this.#header === null;
  }

  /** Returns a writer with space for `size` bytes. All of them must be written before the next call to this object. */
  writer(size: number): Writer {
    if (this.#header === null) {
      this.#reserve(chunkHeaderBytes + size);
      this.#header = this.#out.bytes;
      this.#headerPos = this.#out.pos;
      this.#out.pos += chunkHeaderBytes;
    } else this.#reserve(size);
    return this.#out;
  }

  /** Appends bytes without copying them. They must never change. `writer` must have been called before. */
  reference(bytes: Uint8Array): void {
    this.#seal();
    this.#parts.push(bytes);
    this.#partBytes += bytes.length;
  }

  /** Returns the complete chunk, in parts. Afterwards this object is empty. */
  take(): readonly Uint8Array[] {
    const header = this.#header;
    invariant(header !== null, 'a chunk has a body');
    this.#reserve(crlf.length);
    this.#out.byte(crlf[0]);
    this.#out.byte(crlf[1]);
    this.#seal();
    const bodyBytes = this.#partBytes - chunkHeaderBytes - crlf.length;
    for (let i = 0; i < 8; i++) header[this.#headerPos + i] = hexDigits[(bodyBytes >>> (28 - 4 * i)) & 0xf] ?? 0;
    header.set(crlf, this.#headerPos + 8);
    const parts = this.#parts;
    this.#parts = [];
    this.#partBytes = 0;
    this.#header = null;
    return parts;
  }

  #reserve(size: number): void {
    if (this.#out.bytes.length - this.#out.pos >= size) return;
    this.#seal();
    this.#out = new Writer(Buffer.allocUnsafeSlow(Math.max(slabBytes, size)));
    this.#segmentStart = 0;
  }

  #seal(): void {
    const end = this.#out.pos;
    if (end === this.#segmentStart) return;
    this.#parts.push(this.#out.bytes.subarray(this.#segmentStart, end));
    this.#partBytes += end - this.#segmentStart;
    this.#segmentStart = end;
  }
}
