/**
 * Reads the output of child processes into one piece of memory that all streams share. Nothing is allocated for a chunk, and what is in a
 * pipe comes in fewer, larger pieces (measured: half the CPU time of 'data' events). Whoever hears a chunk must be done with it when
 * returning.
 */
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';

/** Reading more at once gains nothing, because a pipe or a socket holds no more by default. */
const readBytes = 128 * 1024;
/** The memory before each chunk, for the beginning of its first line, which came with the chunk before. */
const headroomBytes = 64 * 1024;

export class StreamReader {
  readonly #memory = Buffer.allocUnsafeSlow(headroomBytes + readBytes);

  /**
   * Reads `stream` from now on. The returned stream takes its place: it can be paused, resumed and destroyed, and emits 'close'. `headroom`
   * is how many bytes of memory before each chunk may be written to.
   */
  read(stream: Readable, onData: (chunk: Buffer) => void): { readonly stream: Readable; readonly headroom: number } {
    const handle: unknown = '_handle' in stream ? stream._handle : null;
    if (!(stream instanceof Socket) || handle === null) {
      stream.on('data', onData);
      return { stream, headroom: 0 };
    }
    // The stream that Node makes for a child reads into new memory each time. To choose the memory, a second stream must be made of the
    // same handle. `handle` is what Node's own servers pass; its types leave it out.
    const options = {
      readable: true,
      writable: false,
      onread: {
        buffer: this.#memory.subarray(headroomBytes),
        callback: (count: number) => {
          onData(this.#memory.subarray(headroomBytes, headroomBytes + count));
          return true;
        },
      },
    };
    const reader = new Socket(Object.assign<typeof options, object>(options, { handle }));
    stream.on('error', () => {}); // Node looks at it once more when the process ends, and finds the handle closed
    reader.resume();
    return { stream: reader, headroom: headroomBytes };
  }
}
