/**
 * Replaces single frames in one direction of a connection, wherever its chunks end. All other frames pass at once and
 * unchanged, however large they are. Pure.
 */

export interface FrameHandling {
  /** The size of the frame. Infinity lets the rest of the connection pass. */
  readonly bytes: number;
  /** Bytes to insert before the frame. */
  readonly prefix?: Buffer;
  /** If present, the frame is withheld until it is complete, and replaced by the result. */
  readonly rewrite?: ((frame: Buffer) => Buffer) | undefined;
}

/**
 * Decides about the frame that begins at `start`. The function is called again with more bytes after `incomplete`, and
 * otherwise once for each frame. The function bounds the memory: it must limit both the frames that it withholds, and
 * how long it answers `incomplete`.
 */
export type HandleFrame = (bytes: Buffer, start: number) => FrameHandling | 'incomplete';

export const noBytes = Buffer.alloc(0);
export const restOfConnection: FrameHandling = { bytes: Number.POSITIVE_INFINITY };

export class FrameRewriter {
  readonly #handle: HandleFrame;
  /** The start of a frame about which `#handle` could not decide yet. */
  #undecided: Buffer = noBytes;
  #current: FrameHandling = { bytes: 0 };
  /** How many bytes of the current frame have not arrived yet. */
  #missingBytes = 0;
  readonly #withheld: Buffer[] = [];

  constructor(handle: HandleFrame) {
    this.#handle = handle;
  }

  /** Returns the bytes that can be sent now. There may be none. */
  push(chunk: Buffer): Buffer {
    const bytes = this.#undecided.length === 0 ? chunk : Buffer.concat([this.#undecided, chunk]);
    const parts: Buffer[] = [];
    let [unchangedFrom, at] = [0, 0];
    while (at < bytes.length) {
      if (this.#missingBytes === 0) {
        const handling = this.#handle(bytes, at);
        if (handling === 'incomplete') break;
        this.#current = handling;
        this.#missingBytes = handling.bytes;
        if (handling.prefix !== undefined) {
          parts.push(bytes.subarray(unchangedFrom, at), handling.prefix);
          unchangedFrom = at;
        }
      }

      const end = Math.min(bytes.length, at + this.#missingBytes);
      this.#missingBytes -= end - at;
      const { rewrite } = this.#current;
      if (rewrite !== undefined) {
        parts.push(bytes.subarray(unchangedFrom, at));
        unchangedFrom = end;
        this.#withheld.push(bytes.subarray(at, end));
        if (this.#missingBytes === 0) parts.push(rewrite(Buffer.concat(this.#withheld.splice(0))));
      }
      at = end;
    }

    this.#undecided = at === bytes.length ? noBytes : bytes.subarray(at);
    const rest = bytes.subarray(unchangedFrom, at);
    return parts.length === 0 ? rest : Buffer.concat([...parts, rest]);
  }
}
