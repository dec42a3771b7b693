/** Splits one direction of a connection into frames, wherever its chunks end. Hot path: payloads are skipped. Pure. */

export interface FrameSize {
  readonly bytes: number;
  /** How many bytes from the start of the frame are of interest. A frame with 0 is not reported. */
  readonly headBytes: number;
}

/** Measures the frame that begins at `start`. After `invalid`, the rest of the connection is ignored. */
export type MeasureFrame = (bytes: Buffer, start: number) => FrameSize | 'incomplete' | 'invalid';

export interface Frame {
  /** As in `Mark`. */
  readonly offset: number;
  readonly bytes: number;
  readonly head: Buffer;
}

export class FrameReader {
  readonly #measure: MeasureFrame;
  /** The start of a frame whose head is incomplete. */
  #partial: Buffer | null = null;
  #bytesToSkip = 0;

  constructor(measure: MeasureFrame) {
    this.#measure = measure;
  }

  /** Returns the frames whose head ends in this chunk. */
  read(chunk: Buffer): readonly Frame[] {
    const bytes = this.#partial === null ? chunk : Buffer.concat([this.#partial, chunk]);
    const frames: Frame[] = [];
    let start = this.#bytesToSkip;
    while (start < bytes.length) {
      const size = this.#measure(bytes, start);
      if (size === 'invalid') start = Number.POSITIVE_INFINITY;
      if (typeof size === 'string') break;
      const headEnd = start + Math.min(size.bytes, size.headBytes);
      if (headEnd > bytes.length) break;
      const offset = Math.max(0, start - (bytes.length - chunk.length));
      if (headEnd > start) frames.push({ offset, bytes: size.bytes, head: bytes.subarray(start, headEnd) });
      start += size.bytes;
    }
    this.#partial = start < bytes.length ? bytes.subarray(start) : null;
    this.#bytesToSkip = Math.max(0, start - bytes.length);
    return frames;
  }
}
