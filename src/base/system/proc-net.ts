/** Reads the tables of sockets in /proc/net. An unreadable table counts as empty. */

import { createReadStream, realpathSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import { tryOr } from '../try-or.ts';
import type { Listener } from './api.ts';
import { filesOf, readPieces, readProc } from './proc.ts';

/** The kernel's numbers for the states of TCP sockets. */
const socketStates = { established: '01', connecting: '02', listening: '0A' } as const;
const retransmissionTimer = '01:';
/**
 * A workload leaves tens of thousands of sockets in TIME_WAIT, and no listener follows the first: Linux lists the
 * listeners first. Sandboxes that imitate it may not, but they omit those sockets.
 */
const timeWaitRow = /:\w{4} 06 /;
/** To fill a read that is longer than a row, the kernel may walk its whole hash table, which takes milliseconds. */
const tcpRowBytes = 150;

interface InetSocket {
  /** What a descriptor of the socket refers to, such as `socket:[42]`. */
  readonly file: string;
  /** The host and the port, in the kernel's notation. */
  readonly local: string;
  readonly remote: string;
  readonly localPort: number;
  readonly remotePort: number;
  /** Whether a segment of it is unacknowledged after a retransmission, so that it waits for the next. */
  readonly isRetransmitting: boolean;
}

/** Returns the TCP sockets of this machine, or those that are in a state. Takes some milliseconds. */
export function tcpSockets(state?: keyof typeof socketStates): InetSocket[] {
  return inetSockets('tcp', state && socketStates[state]);
}

export function udpSockets(): InetSocket[] {
  return inetSockets('udp');
}

/** Returns the ports that have a TCP listener. It reads no further than it must, and nothing if `ports` is empty. */
export function listeningAmong(ports: readonly number[], read = readPieces): number[] {
  const missing = new Set(ports);
  for (const table of ['net/tcp', 'net/tcp6']) {
    if (missing.size === 0) break;
    let unterminated = '';
    read(table, tcpRowBytes, (piece) => {
      const rows = (unterminated + piece).split('\n');
      unterminated = rows.pop() ?? '';
      for (const { localPort } of parseRows(rows, socketStates.listening)) missing.delete(localPort);
      return missing.size === 0 || rows.some((row) => timeWaitRow.test(row)) ? 'stop' : 'continue';
    });
  }
  return ports.filter((port) => !missing.has(port));
}

/** Resolves to null if /proc has no socket tables. */
export async function tcpListeners(): Promise<Listener[] | null> {
  const read = (name: string) => readListenerRows(name).catch(() => '');
  const tables = await Promise.all(['tcp', 'tcp6'].map(read));
  if (tables.every((table) => table === '')) return null;
  return tables
    .flatMap((table) => parseSockets(table, socketStates.listening))
    .map(({ file, local, localPort }) => ({ id: file, host: parseHost(local), port: localPort }));
}

/** Reads a TCP table up to its first socket in TIME_WAIT. */
async function readListenerRows(name: string): Promise<string> {
  let table = '';
  for await (const rows of createReadStream(`/proc/net/${name}`, { encoding: 'latin1' })) {
    table += rows;
    if (timeWaitRow.test(rows)) break;
  }
  return table;
}

/** The kernel prints an address as 32-bit words in the machine's byte order, such as `0100007F:1F90`. */
export function parseHost(local: string): string {
  const words = Uint32Array.from(local.match(/\w{8}/g) ?? [], (word) => Number.parseInt(word, 16));
  const mappedIpv4Prefix = /^0{20}ffff/;
  const hex = Buffer.from(words.buffer).toString('hex').replace(mappedIpv4Prefix, '');
  if (/^0+$/.test(hex)) return '*';
  if (hex.length === 8) return Buffer.from(hex, 'hex').join('.');
  return new SocketAddress({ family: 'ipv6', address: hex.replace(/.{4}(?!$)/g, '$&:') }).address;
}

function inetSockets(protocol: string, state?: string): InetSocket[] {
  return [`net/${protocol}`, `net/${protocol}6`].flatMap((table) => parseSockets(readProc(table) ?? '', state));
}

function parseSockets(table: string, state?: string): InetSocket[] {
  return parseRows(table.split('\n').slice(1, -1), state);
}

function parseRows(rows: readonly string[], state?: string): InetSocket[] {
  const portOf = (address: string) => Number.parseInt(address.slice(-4), 16);
  return rows
    .filter((line) => state === undefined || line.includes(` ${state} `))
    .flatMap((line) => {
      const [, local = '', remote = '', found, , timer = '', retransmissions = '', , , inode] = line
        .trim()
        .split(/\s+/);
      if (state !== undefined && found !== state) return [];
      const isRetransmitting = timer.startsWith(retransmissionTimer) && /[^0]/.test(retransmissions);
      return {
        file: `socket:[${inode}]`,
        remote,
        local,
        localPort: portOf(local),
        remotePort: portOf(remote),
        isRetransmitting,
      };
    });
}

/** Returns where these processes have bound unix sockets: real paths, and abstract names after an `@`. */
export function unixPathsOf(pids: readonly number[]): Set<string> {
  const owners = new Map(pids.flatMap((pid) => filesOf(pid).map((file) => [file, pid])));
  const table = Buffer.from(readProc('net/unix') ?? '', 'latin1').toString();
  const paths = [...table.matchAll(/^(?:\S+ +){6}(\d+) (.+)$/gm)].flatMap(([, inode, path = '']) => {
    const pid = owners.get(`socket:[${inode}]`);
    if (pid === undefined) return [];
    // The table shows each NUL as an @, also those with which some programs fill the name.
    if (path.startsWith('@')) return path.replace(/@+$/, '');
    return tryOr(() => realpathSync.native(path.startsWith('/') ? path : `/proc/${pid}/cwd/${path}`), path);
  });
  return new Set(paths);
}
