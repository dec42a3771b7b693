/**
 * Cuts a stream of bytes into whole lines, whatever chunks it arrives in. Hot path: it works on blocks of many lines and copies only what
 * spans chunks. Pure but for Buffer.
 */

const newline = 0x0a;

/** A longer line is handed on in pieces of this size, so that a child without line ends cannot fill the memory. */
export const lineBytesMax = 16 * 1024 * 1024;

export class LineSplitter {
  readonly #maxBytes: number;
  readonly #headroom: number;
  /** The unterminated end of what has arrived so far, in order. It contains no newline. */
  #tail: Buffer[] = [];
  #tailBytes = 0;

  /** `headroom` is how many bytes of memory before each chunk are free to write to, which saves copying the chunk. */
  constructor(maxBytes = lineBytesMax, headroom = 0) {
    this.#maxBytes = maxBytes;
    this.#headroom = headroom;
  }

  /**
   * Returns the lines that `chunk` completes as one block, each with its newline, or null if it completes none. The block may be memory of
   * the chunk, so use it before that changes.
   */
  push(chunk: Buffer): Buffer | null {
    const last = chunk.lastIndexOf(newline);
    if (last < 0) {
      this.#keep(chunk);
      return this.#tailBytes >= this.#maxBytes ? this.#cutBetweenCharacters() : null;
    }
    const block = this.#afterTail(chunk, last + 1);
    this.#tail = [];
    this.#tailBytes = 0;
    if (last + 1 < chunk.length) this.#keep(chunk.subarray(last + 1));
    return block;
  }

  /** How many bytes have not got their newline yet. */
  get unfinishedBytes(): number {
    return this.#tailBytes;
  }

  /** Returns those bytes, beginning with the one at `from`. */
  unfinished(from: number): Buffer {
    let at = this.#tailBytes;
    let first = this.#tail.length;
    while (at > from && first > 0) at -= this.#tail[--first]?.length ?? 0;
    return Buffer.concat(this.#tail.slice(first)).subarray(from - at);
  }

  /** Call this at the end of the stream. Returns what never got its newline, with one added, or null if there is nothing. */
  end(): Buffer | null {
    return this.#tailBytes === 0 ? null : this.#cut();
  }

  #afterTail(chunk: Buffer, count: number): Buffer {
    const head = chunk.subarray(0, count);
    if (this.#tailBytes === 0) return head;
    if (this.#tailBytes > this.#headroom) return Buffer.concat([...this.#tail, head]);
    const block = Buffer.from(chunk.buffer, chunk.byteOffset - this.#tailBytes, this.#tailBytes + count);
    let at = 0;
    for (const piece of this.#tail) at += piece.copy(block, at);
    return block;
  }

  /** Keeps a copy, because the memory of the chunk is used again. */
  #keep(piece: Buffer): void {
    this.#tail.push(Buffer.from(piece));
    this.#tailBytes += piece.length;
  }

  /** Leaves the first bytes of an incomplete UTF-8 character for the next piece. */
  #cutBetweenCharacters(): Buffer {
    const all = Buffer.concat(this.#tail);
    const open = [0xc0, 0xe0, 0xf0].findIndex((leadMin, at) => (all.at(-1 - at) ?? 0) >= leadMin) + 1;
    this.#tail = [all.subarray(0, all.length - open)];
    const block = this.#cut();
    if (open > 0) this.#keep(all.subarray(-open));
    return block;
  }

  #cut(): Buffer {
    const block = Buffer.concat([...this.#tail, Buffer.of(newline)]);
    this.#tail = [];
    this.#tailBytes = 0;
    return block;
  }
}
