/**
 * Many key-values or keys in the form that a response needs: an encoded repeated field in a few large buffers. So a million of them need
 * neither a million objects nor another copy.
 */

import { Reader, sizeDelimited, Writer } from './codec.ts';

const firstPartBytes = 16 * 1024;
const partBytesMax = 1024 * 1024;

/** The tags of the fields with key-values in a RangeResponse and a DeleteRangeResponse. */
export const keyValueTag = { kvs: 0x12, prevKvs: 0x1a } as const;
export type KeyValueTag = (typeof keyValueTag)[keyof typeof keyValueTag];

export class PackedField {
  length = 0;
  /** The total size of all parts. */
  bytes = 0;
  readonly #tag: number;
  readonly #full: Uint8Array[] = [];
  #writer = Writer.sized(0);

  /** `tag` is the tag of a field of bytes or messages. It must be below 128. */
  constructor(tag: number) {
    this.#tag = tag;
  }

  /** Adds a copy of the bytes, or of the encoded message. */
  add(value: Uint8Array): void {
    const size = 1 + sizeDelimited(value.length);
    if (this.#writer.pos + size > this.#writer.bytes.length) this.#nextPart(size);
    this.#writer.byte(this.#tag);
    this.#writer.delimited(value);
    this.length++;
    this.bytes += size;
  }

  /** Returns the encoded parts, which must not be changed. `add` must not be called after this. */
  parts(): readonly Uint8Array[] {
    return [...this.#full, this.#writer.bytes.subarray(0, this.#writer.pos)];
  }

  /** Returns each value as a view. */
  unpack(): Uint8Array[] {
    const values: Uint8Array[] = [];
    for (const part of this.parts()) {
      const reader = new Reader(part);
      while (reader.more()) {
        reader.tag();
        values.push(reader.bytesView());
      }
    }
    return values;
  }

  #nextPart(size: number): void {
    const { bytes, pos } = this.#writer;
    if (pos > 0) this.#full.push(bytes.subarray(0, pos));
    const usual = Math.min(partBytesMax, Math.max(firstPartBytes, 2 * bytes.length));
    this.#writer = new Writer(Buffer.allocUnsafeSlow(Math.max(size, usual)));
  }
}
