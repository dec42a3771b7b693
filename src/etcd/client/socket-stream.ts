import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/**
 * Returns a stream that reads and writes a socket, and destroys the socket when it is destroyed. The caller handles the
 * socket's errors.
 *
 * Node's HTTP/2 takes over the native handle of a socket. With TLS, it then hangs without any event if a write is the
 * first to notice a reset. A plain stream has no handle to take over.
 */
export function socketStream(socket: Socket): Duplex {
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => socket.resume(),
    // One TLS record for all pending frames.
    writev: (chunks, done) => socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), () => done()),
    final: (done) => socket.end(() => done()),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.setNoDelay();
  socket.on('data', (chunk: Buffer) => stream.push(chunk) || socket.pause());
  socket.on('close', () => stream.push(null));
  return stream;
}
