/**
 * The servers that already listened at the addresses of a ready check when its process started. They must not pass the
 * check in its place. A later listener counts whoever owns it, since a container's port belongs to Docker's daemon.
 */
import type { Listener } from '../../base/system/api.ts';
import { answers } from '../../base/system/bind.ts';
import { system } from '../../base/system/system.ts';
import type { Address } from '../participant.ts';

export interface PriorListener extends Address {
  /** The sockets that accepted connections to the address. Empty if the system does not show them. */
  readonly sockets: readonly Listener[];
}

export interface PriorServers {
  readonly listeners: readonly PriorListener[];
  /** Whether the process has taken over a running container, whose listeners they are. May read all processes. */
  isOwnContainer(): boolean;
}

/** Call this before the process starts. Never rejects. */
export async function findPriorListeners(addresses: readonly Address[]): Promise<readonly PriorListener[]> {
  const isTaken = await Promise.all(addresses.map(({ host, port }) => answers(host, port)));
  const taken = addresses.filter((_, index) => isTaken[index]);
  if (taken.length === 0) return [];
  const all = (await system.listeners())?.all ?? [];
  return taken.map(({ host, port }) => ({
    host,
    port,
    sockets: all.filter((socket) => socket.port === port && [host, '*'].includes(socket.host)),
  }));
}

/** Resolves to the prior listeners that have neither closed nor been superseded. */
export async function remainingListeners(priors: readonly PriorListener[]): Promise<readonly PriorListener[]> {
  const current = await findPriorListeners(priors);
  const known = new Set(priors.flatMap(({ sockets }) => sockets.map(({ id }) => id)));
  const added = current.flatMap(({ sockets }) => sockets).filter(({ id }) => !known.has(id));
  return priors.filter((prior) => {
    const now = current.find(({ host, port }) => host === prior.host && port === prior.port);
    return now !== undefined && !isSuperseded(now, added);
  });
}

/**
 * Whether a new socket takes the connections of every old one. It does at the same address. On macOS it also does
 * beside a wildcard socket, which is how servers share port 5000 with AirPlay.
 */
export function isSuperseded({ port, sockets }: PriorListener, added: readonly Listener[]): boolean {
  const hosts = added.filter((socket) => socket.port === port).map(({ host }) => host);
  return hosts.length > 0 && sockets.every(({ host }) => host === '*' || hosts.includes(host));
}
