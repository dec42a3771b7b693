/** Sends single requests, reads the beginning of a connection, and joins two connections. */
import { connect, type Socket } from 'node:net';
import type { Duplex, Transform } from 'node:stream';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';

export const socketOptions = { allowHalfOpen: true, noDelay: true } as const;

/** Its errors end it, which its readers notice. */
export function connectTo(target: Target): Socket {
  return connect({ ...target, ...socketOptions }).on('error', () => {});
}

/** Resolves to this many bytes of a paused stream, or without a size to all that has arrived. Rejects if the stream ends first. */
export async function readBytes(stream: Duplex, size?: number): Promise<Buffer> {
  for (;;) {
    const bytes: Buffer | null = size === 0 ? Buffer.alloc(0) : stream.read(size);
    if (bytes !== null && bytes.length >= (size ?? 0)) return bytes;
    if (bytes !== null || stream.readableEnded || stream.destroyed) throw new Error('the connection has ended');
    await new Promise<void>((resolve) => {
      const events = ['readable', 'end', 'close'];
      const wake = (): void => {
        for (const event of events) stream.off(event, wake);
        resolve();
      };
      for (const event of events) stream.on(event, wake);
    });
  }
}

/** Passes on the bytes and the ends of both directions. `filter` gets those of the client. */
export function splice(client: Duplex, server: Duplex, filter?: Transform): void {
  (filter === undefined ? client : client.pipe(filter.on('error', () => client.destroy()))).pipe(server).pipe(client);
  for (const [one, other] of [
    [client, server],
    [server, client],
  ] as const) {
    // What has been written still arrives, such as the error with which a server has ended the connection.
    const close = (): void => void other.end(() => other.destroy());
    if (one.destroyed) close();
    else one.once('close', () => (one === client && one.readableEnded ? undefined : close()));
  }
}

/** Resolves to the first bytes of the response in Latin-1. Empty if there are none. */
export async function firstResponse(target: Target, request: Buffer, signal: AbortSignal): Promise<string> {
  let response = '';
  await exchange(target, request, signal, (chunk) => {
    response = chunk.toString('latin1');
    return true;
  });
  return response;
}

/** Resolves when `take` has returned true or has thrown, or the connection has ended. */
export async function exchange(
  target: Target,
  request: Buffer,
  signal: AbortSignal,
  take: (chunk: Buffer) => boolean,
): Promise<void> {
  const socket = connect({ ...target, signal });
  socket.write(request);
  try {
    for await (const chunk of socket) if (take(chunk)) break;
  } catch {
    // The caller judges what has arrived.
  } finally {
    socket.destroy();
  }
}
