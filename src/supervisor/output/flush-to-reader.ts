/** Writes what is left for a reader that may be slow, such as a pager, or that may never read. */
import { Socket } from 'node:net';
import type { Output } from './output.ts';

/** Longer than anybody waits, and the longest that a timer takes. */
const foreverMs = 2 ** 31 - 1;

/**
 * Resolves when `output`, which writes to `stream`, has written everything, or when the reader has taken nothing for `timeoutMs`. It may
 * give up after half of that.
 */
export async function flushToReader(output: Output, stream: NodeJS.WritableStream, timeoutMs: number): Promise<void> {
  if (!(stream instanceof Socket)) {
    await output.flush(timeoutMs);
    return;
  }
  const { promise: stalled, resolve: giveUp } = Promise.withResolvers<void>();
  // Only Node knows when a part of a write has been taken. It looks at each interval, and compares with what it saw the last time.
  stream.setTimeout(timeoutMs / 2, giveUp);
  await Promise.race([output.flush(foreverMs), stalled]);
  stream.setTimeout(0, giveUp);
}
