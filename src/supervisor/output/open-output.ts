/** Opens outputs to what the supervisor writes to: pipes, files and terminals. None of them can block the event loop. */
import { fstatSync, writev } from 'node:fs';
import { tmpdir } from 'node:os';
import { isatty } from 'node:tty';
import { nonBlockingTerminal } from './non-blocking-terminal.ts';
import { Output, type Send } from './output.ts';
import { Spill } from './spill.ts';
import type { BlockPool } from './text-blocks.ts';

/** The delay before the next try when a terminal takes nothing. */
const retryMs = 2;

/** Returns standard output. Pipes and sockets are written to through Node's stream, files and terminals by their descriptor. */
export function standardOutput(): Output {
  const stat = fstatSync(1);
  if (stat.isFile()) return fileOutput(1); // a disk is no slower than the one that the spill would use
  const spill = new Spill(tmpdir());
  if (stat.isFIFO() || stat.isSocket()) return new Output(sendToStream(process.stdout), spill);
  return new Output(sendToDescriptor(isatty(1) ? nonBlockingTerminal(1) : 1), spill);
}

/**
 * Returns an output to a regular file. `gatherMs` and `pool` are as for Output. Writing starts once `after` resolves; it must not reject.
 */
export function fileOutput(
  descriptor: number,
  gatherMs = 0,
  after: Promise<void> | null = null,
  pool?: BlockPool,
): Output {
  const send = sendToDescriptor(descriptor);
  return new Output(
    after === null ? send : (buffers, done) => void after.then(() => send(buffers, done)),
    null,
    gatherMs,
    pool,
  );
}

/** Returns a function that writes to the terminal on standard output. */
export function terminalSend(): Send {
  return sendToDescriptor(nonBlockingTerminal(1));
}

/** Returns standard error if it is a terminal, else null. To anything else Node's own writes do not block either. */
export function terminalErrors(): Output | null {
  return isatty(2) ? new Output(sendToDescriptor(nonBlockingTerminal(2)), null) : null;
}

/** Writes through a stream that Node drives by polling. */
function sendToStream(stream: NodeJS.WritableStream): Send {
  let fail: (error: Error | null) => void = () => {};
  stream.on('error', (error) => fail(error));
  return (buffers, done) => {
    let called = false;
    fail = (error) => {
      if (!called) done(error);
      called = true;
    };
    stream.write(Buffer.concat(buffers), (error) => fail(error ?? null));
  };
}

/** Writes on Node's thread pool. If the descriptor would block, it tries again a little later. */
function sendToDescriptor(descriptor: number): Send {
  return (buffers, done) => {
    const attempt = (rest: readonly Buffer[]) =>
      writev(descriptor, rest, null, (error, written) => {
        if (error?.code === 'EAGAIN') setTimeout(attempt, retryMs, rest);
        else if (error !== null) done(error);
        else {
          const left = after(rest, written);
          if (left.length === 0) done(null);
          else attempt(left);
        }
      });
    attempt(buffers);
  };
}

function after(buffers: readonly Buffer[], written: number): Buffer[] {
  let skip = written;
  const left: Buffer[] = [];
  for (const buffer of buffers) {
    if (skip < buffer.length) left.push(skip === 0 ? buffer : buffer.subarray(skip));
    skip = Math.max(0, skip - buffer.length);
  }
  return left;
}
