/** Reads the fields of a message in order. Numbers beyond its end throw `RangeError`, and texts are truncated. Pure. */
export class Cursor {
  readonly #bytes: Buffer;
  #offset: number;

  constructor(bytes: Buffer, offset: number) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get remaining(): number {
    return Math.max(0, this.#bytes.length - this.#offset);
  }

  bytes(length: number): Buffer {
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  text(length = this.remaining): string {
    return this.bytes(length).toString('latin1');
  }

  /** Reads a text that ends with NUL. */
  cString(): string {
    const end = this.#bytes.indexOf(0, this.#offset);
    const text = this.text(end < 0 ? this.remaining : end - this.#offset);
    this.#offset++;
    return text;
  }

  uintBE(length: number): number {
    return this.bytes(length).readUIntBE(0, length);
  }

  uintLE(length: number): number {
    return this.bytes(length).readUIntLE(0, length);
  }

  /** Reads a length-encoded integer of MySQL. Of 64 bits it returns the lower 48, which any count or length fits. */
  lengthEncoded(): number {
    const bytes = this.lengthEncodedBytes();
    return bytes.readUIntLE(0, Math.min(bytes.length, 6));
  }

  /** Returns all bytes of a length-encoded integer, with the lowest first. */
  lengthEncodedBytes(): Buffer {
    const first = this.bytes(1);
    const marker = first.readUInt8();
    if (marker < 0xfc) return first;
    const length = marker === 0xfe ? 8 : marker === 0xfc ? 2 : 3;
    if (this.remaining < length) throw new RangeError('truncated integer');
    return this.bytes(length);
  }
}
