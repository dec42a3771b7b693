/**
 * Reads a pseudo-terminal to its end. The library destroys a terminal 200 ms after its process exits, even with unread output, and has no
 * event before that. A supervisor that is stalled or under backpressure would lose the last lines, which usually have the error.
 */
import { readSync } from 'node:fs';
import { Socket } from 'node:net';
import type { IPty } from '@lydell/node-pty';
import { tryOr } from '../../base/try-or.ts';

/** More than a kernel buffers for a terminal. The limit only ends the reading from a surviving child that keeps writing. */
const unreadBytesMax = 1024 * 1024;
const readBytes = 64 * 1024;

/** Calls `listener` with all output before the exit is reported, at the end also while the terminal is paused. Each character is a byte. */
export function onAllOutput(pty: IPty, listener: (chunk: string) => void): void {
  // The declarations leave both out, and package.json pins the library's version.
  const socket = '_socket' in pty ? pty._socket : null;
  const descriptor = 'fd' in pty ? pty.fd : null;
  if (!(socket instanceof Socket) || typeof descriptor !== 'number')
    throw new Error('this version of @lydell/node-pty is not supported: install clusterctl again');
  pty.onData(listener);
  const destroy = socket.destroy.bind(socket);
  socket.destroy = (error) => {
    // Once it is closed, the descriptor may be that of another file.
    if (socket.destroyed) return socket;
    while (socket.readableLength > 0 && socket.read() !== null); // each read emits 'data'
    readUnread(descriptor, listener);
    return destroy(error);
  };
}

function readUnread(descriptor: number, listener: (chunk: string) => void): void {
  const buffer = Buffer.allocUnsafe(readBytes);
  for (let total = 0; total < unreadBytesMax;) {
    // The descriptor does not block: an empty terminal gives EAGAIN, or EIO after a hangup.
    const count = tryOr(() => readSync(descriptor, buffer), 0);
    if (count === 0) return;
    listener(buffer.toString('latin1', 0, count));
    total += count;
  }
}
