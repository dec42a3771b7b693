/**
 * Reserves ports for generated clusters as long as their supervisor lives, even while a member is down. Otherwise the next cluster on the
 * machine would take them, and the member could not come back. A claim is a socket in Linux's abstract namespace: it disappears with its
 * process, however that ends, and only one process can have it. On other systems nothing is claimed.
 */

import { createServer, type Server } from 'node:net';
import { errnoCode } from '../../base/go/errno.ts';

const held = new Map<number, Server>();

/** Resolves to true if the port belongs to this process from now on, or if ports cannot be claimed here. False if it is claimed already. */
export function claimPort(port: number): Promise<boolean> {
  if (process.platform !== 'linux') return Promise.resolve(true);
  if (held.has(port)) return Promise.resolve(false);
  const server = createServer((socket) => socket.destroy());
  held.set(port, server);
  return new Promise((resolve) => {
    server.once('error', (error) => {
      const isTaken = errnoCode(error) === 'EADDRINUSE';
      if (isTaken) held.delete(port);
      resolve(!isTaken); // where there is no such namespace, nothing can be claimed
    });
    server.listen(`\0clusterctl-port-${port}`, () => resolve(true));
    server.unref();
  });
}

/** Gives up a claim of this process. Does nothing if there is none. Resolves when others can have the port. */
export async function releasePort(port: number): Promise<void> {
  const server = held.get(port);
  held.delete(port);
  if (server?.listening === true) await new Promise<void>((resolve) => server.close(() => resolve()));
}
