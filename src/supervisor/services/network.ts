/** Finds out where an address is, and whether it accepts connections. */
import { lookup } from 'node:dns/promises';
import { connect, type NetConnectOpts } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isSelfConnected } from '../../base/system/loopback.ts';
import { reasonOf } from '../../base/thrown.ts';
import type { Address } from '../participant.ts';
import { isLocalhost } from './connection-string.ts';

const connectTimeoutMs = 1_000;

/** Resolves to null if the server sends something, or keeps the connection for `keepMs`. */
export async function connectionError(target: NetConnectOpts, keepMs: number): Promise<string | null> {
  return (await probe(target, keepMs)).error;
}

export interface ProbeResult {
  /** Null if the server has sent something, or has kept the connection. */
  readonly error: string | null;
  readonly hasGreeted: boolean;
}

/** Connects, sends nothing, and disconnects after `keepMs` at most. `beforeClose` is called first, unless it has failed. */
export function probe(target: NetConnectOpts, keepMs: number, beforeClose = () => {}): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const socket = connect({ ...target, timeout: connectTimeoutMs });
    const finish = (error: string | null) => {
      if (error === null && !socket.destroyed) beforeClose();
      resolve({ error, hasGreeted: socket.bytesRead > 0 });
      socket.destroy();
    };
    socket.on('connect', () => (isSelfConnected(socket) ? finish('connection refused') : socket.setTimeout(keepMs)));
    // On a busy machine, the timer can fire before the events of the socket are read.
    socket.on('timeout', () => setImmediate(() => finish(socket.connecting ? 'connection timed out' : null)));
    socket.on('data', () => finish(null));
    socket.on('end', () => finish('connection closed by the server'));
    socket.on('error', (error) => finish(reasonOf(error instanceof AggregateError ? error.errors.at(-1) : error)));
  });
}

/** Resolves to the IP addresses of this machine that an address stands for. Empty if it is elsewhere or unknown. */
export async function localAddressesOf({ host, port }: Address): Promise<readonly Address[]> {
  if (isLocalhost(host)) return [{ host: '127.0.0.1', port }];
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.flatMap(({ address }) => (isOfThisMachine(address) ? { host: address, port } : []));
}

export function isOfThisMachine(ip: string): boolean {
  return (
    ip.startsWith('127.') ||
    Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === ip))
  );
}
