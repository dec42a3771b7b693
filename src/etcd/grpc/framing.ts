/**
 * Assembles gRPC's length-prefixed messages (one byte of flags, four of length, the message) from pieces of any size. Usually a message is
 * completely in one piece. The calls then read it directly, without this.
 */

export const prefixBytes = 5;

/** Returns the length in the prefix at `pos`. The caller must have checked that there are five bytes. */
export function declaredLength(bytes: Uint8Array, pos: number): number {
  return (
    (bytes[pos + 1] as number) * 2 ** 24 +
    (((bytes[pos + 2] as number) << 16) | ((bytes[pos + 3] as number) << 8) | (bytes[pos + 4] as number))
  );
}

/** Writes the prefix of a message. */
export function writePrefix(out: Uint8Array, pos: number, flags: number, length: number): void {
  out[pos] = flags;
  out[pos + 1] = length >>> 24;
  out[pos + 2] = length >>> 16;
  out[pos + 3] = length >>> 8;
  out[pos + 4] = length;
}

/** The result of `MessageAssembler.take`. */
export type Taken =
  /** All input was used, and no message is complete. */
  | { readonly type: 'more' }
  /** A complete message, which the caller then owns. */
  | { readonly type: 'message'; readonly flags: number; readonly message: Buffer }
  | { readonly type: 'tooLarge'; readonly length: number };

const needMore: Taken = { type: 'more' };
const firstBufferBytes = 4096;

/** Assembles the messages of one stream. Holds at most one unfinished message. */
export class MessageAssembler {
  readonly #messageBytesMax: number;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixed = 0;
  #flags = 0;
  #length = 0;
  #body: Buffer | null = null;
  #filled = 0;
  /** The position in the last input at which `take` continues. */
  pos = 0;

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  /** True between messages. If the stream ends here, nothing is lost. */
  get empty(): boolean {
    return this.#prefixed === 0;
  }

  /** The memory for the unfinished message, in bytes. */
  get heldBytes(): number {
    return this.#body === null ? 0 : this.#body.length;
  }

  /** Processes input from `this.pos` up to `end`, but stops when a message is complete. */
  take(bytes: Buffer, end: number): Taken {
    while (this.#prefixed < prefixBytes) {
      if (this.pos === end) return needMore;
      this.#prefix[this.#prefixed++] = bytes[this.pos++] as number;
      if (this.#prefixed < prefixBytes) continue;
      this.#flags = this.#prefix[0] as number;
      this.#length = declaredLength(this.#prefix, 0);
      if (this.#length > this.#messageBytesMax) return { type: 'tooLarge', length: this.#length };
    }
    const count = Math.min(end - this.pos, this.#length - this.#filled);
    const body = this.#room(count);
    bytes.copy(body, this.#filled, this.pos, this.pos + count);
    this.#filled += count;
    this.pos += count;
    if (this.#filled < this.#length) return needMore;
    this.#prefixed = 0;
    this.#filled = 0;
    this.#body = null;
    return { type: 'message', flags: this.#flags, message: body.subarray(0, this.#length) };
  }

  /** Provides the buffer. It grows with the data that has arrived, not with the size that a prefix claims. */
  #room(count: number): Buffer {
    const needed = this.#filled + count;
    if (this.#body !== null && needed <= this.#body.length) return this.#body;
    const size = Math.min(this.#length, Math.max(needed, 2 * this.#filled, firstBufferBytes));
    const grown = Buffer.allocUnsafeSlow(size);
    if (this.#body !== null) this.#body.copy(grown, 0, 0, this.#filled);
    this.#body = grown;
    return grown;
  }
}
