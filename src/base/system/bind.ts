/** Asks the kernel whether an address can be bound. Only the kernel knows which addresses exclude each other. */
import { createServer } from 'node:net';
import { errnoCode } from '../go/errno.ts';

/** Listens for a moment. Resolves to the code of the error, or to null if there is none. */
export function bindError(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error) => resolve(errnoCode(error) ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}
