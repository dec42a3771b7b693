/** Asks the kernel whether an address is in use. Only the kernel knows which addresses exclude each other. */
import { connect, createServer } from 'node:net';
import { errnoCode } from '../go/errno.ts';
import { isSelfConnected } from './loopback.ts';
import { tcpListeners } from './proc-net.ts';

/** A local connection that is still pending after this time has met a full backlog, or in WSL a closed port. */
const connectMs = 1_000;

/** Listens for a moment. Resolves to the code of the error, or to null if there is none. */
export function bindError(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error) => resolve(errnoCode(error) ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}

/** Whether a server listens at an address of this machine. It gets a connection that is closed at once. */
export function answers(host: string, port: number): Promise<boolean> {
  if (!(port > 0 && port <= 65_535)) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: connectMs });
    const end = (isThere: boolean) => {
      socket.destroy();
      resolve(isThere);
    };
    socket.on('connect', () => end(!isSelfConnected(socket))).on('error', () => end(false));
    // After an event loop stall, the timer fires before a result that is already pending.
    socket.on('timeout', () => setImmediate(() => void mayListen(port).then(end)));
  });
}

async function mayListen(port: number): Promise<boolean> {
  return (await tcpListeners())?.some((listener) => listener.port === port) ?? true;
}
