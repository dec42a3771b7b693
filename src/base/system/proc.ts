/** Reads proc(5). An unreadable file counts as empty, since its process may have exited or belong to another user. */

import {
  closeSync,
  constants,
  createReadStream,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { SocketAddress } from 'node:net';
import { errnoCode } from '../go/errno.ts';
import { tryOr } from '../try-or.ts';
import type { Listener, PipeEnd, ProcessStatus } from './api.ts';

/** Linux reports CPU time in hundredths of a second, whatever its clock. */
const ticksPerSecond = 100;
/** See "Group-stop" in ptrace(2). */
const ptraceEventStop = 128;
const sigtrap = 5;
/** The kernel's numbers for the states of TCP sockets. */
const socketStates = { established: '01', connecting: '02', listening: '0A' } as const;
/** The permissions of a descriptor's link show how its file was opened. */
const linkAccess: Readonly<Record<number, PipeEnd['access']>> = {
  [constants.S_IRUSR]: 'read',
  [constants.S_IWUSR]: 'write',
};
/** Shells use no higher descriptor, whereas a server may have thousands. */
const shellDescriptorMax = 255;

interface InetSocket {
  /** What a descriptor of the socket refers to, such as `socket:[42]`. */
  readonly file: string;
  /** The host and the port, in the kernel's notation. */
  readonly local: string;
  readonly remote: string;
  readonly localPort: number;
  readonly remotePort: number;
}

/** Returns a file below /proc, in which each character is a byte, or null if it cannot be read. */
export function readProc(path: string): string | null {
  return tryOr(() => readFileSync(`/proc/${path}`, 'latin1'), null);
}

/** Returns the entries of a folder below /proc that are numbers. */
export function numbersIn(folder: string): number[] {
  return tryOr(() => readdirSync(`/proc/${folder}`).map(Number).filter(Number.isInteger), []);
}

export function openFile(pid: number, descriptor: number): string {
  return tryOr(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`), '');
}

/** Returns what the descriptors of a process refer to. */
export function filesOf(pid: number): string[] {
  return descriptorLinks(pid).map((link) => tryOr(() => readlinkSync(link), ''));
}

export function writableFilesOf(pid: number): string[] {
  // The permissions of a link show how the file was opened.
  return descriptorLinks(pid)
    .map((link) => tryOr(() => (lstatSync(link).mode & 0o200 ? readlinkSync(link) : ''), ''))
    .filter((file) => file.startsWith('/'));
}

export function pipesOf(pid: number): PipeEnd[] {
  const endOf = (descriptor: number): PipeEnd[] => {
    const link = `/proc/${pid}/fd/${descriptor}`;
    const file = statSync(link, { bigint: true });
    if (!file.isFIFO()) return [];
    const access = linkAccess[lstatSync(link).mode & 0o600] ?? null;
    return [{ descriptor, pipe: `pipe:[${file.dev}:${file.ino}]`, access }];
  };
  return numbersIn(`${pid}/fd`)
    .filter((descriptor) => descriptor <= shellDescriptorMax)
    .flatMap((descriptor) => tryOr(() => endOf(descriptor), []));
}

export function holdPipe(pid: number, descriptor: number): (() => void) | null {
  const held = tryOr(() => openSync(`/proc/${pid}/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK), null);
  return held === null ? null : () => closeSync(held);
}

function descriptorLinks(pid: number): string[] {
  const linksOf = (task: string) => numbersIn(`${task}/fd`).map((descriptor) => `/proc/${task}/fd/${descriptor}`);
  const links = linksOf(String(pid));
  return links.length > 0 ? links : linksOf(liveTaskOf(pid));
}

/** Returns the folder of another thread, if any. After `pthread_exit` in `main`, /proc/PID looks like a zombie. */
export function liveTaskOf(pid: number): string {
  const thread = numbersIn(`${pid}/task`).find((id) => id !== pid);
  return thread === undefined ? String(pid) : `${pid}/task/${thread}`;
}

/** Whether a process is alive, but the kernel denies access to it. */
export function isHidden(pid: number): boolean {
  try {
    readlinkSync(`/proc/${pid}/cwd`);
    return false;
  } catch (error) {
    return errnoCode(error) === 'EACCES' && parseStat(readProc(`${pid}/stat`) ?? '') !== null;
  }
}

/** Returns null for a process that has exited. */
export function readStatus(pid: number): ProcessStatus | null {
  const stat = readProc(`${pid}/stat`) ?? '';
  const status = parseStat(stat);
  if (status === null && Number(statFields(stat)(20)) > 1) {
    // Only the main thread has exited, so the state is that of another thread.
    const state = statFields(readProc(`${liveTaskOf(pid)}/stat`) ?? '')(3);
    return parseStat(stat.replace(/\) Z (?=[^)]*$)/, `) ${state} `));
  }
  if (status === null || statFields(stat)(3) !== 't') return status;
  // A traced process has the state `t` both in a pause and in a stopped call. Its thread's exit code tells which.
  const stopCode = Number(statFields(readProc(`${pid}/task/${pid}/stat`) ?? '')(52));
  return { ...status, isSuspended: stopCode >> 8 === ptraceEventStop && (stopCode & 0xff) !== sigtrap };
}

/** Returns the fields after the name by their numbers in proc(5). */
function statFields(text: string): (number: number) => string {
  // The second field is the name, in parentheses. It may itself contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return (number) => fields[number - 3] ?? '';
}

/** Parses /proc/PID/stat. Returns null for a zombie. Pure. */
export function parseStat(text: string): ProcessStatus | null {
  const field = statFields(text);
  if (['', 'Z', 'X'].includes(field(3))) return null;
  return {
    parentId: Number(field(4)),
    groupId: Number(field(5)),
    foregroundGroupId: Number(field(8)),
    isSuspended: field(3) === 'T',
    startedAt: field(22),
    cpuSeconds: (Number(field(14)) + Number(field(15))) / ticksPerSecond,
  };
}

/** Returns the TCP sockets of this machine, or those that are in a state. Takes some milliseconds. */
export function tcpSockets(state?: keyof typeof socketStates): InetSocket[] {
  return inetSockets('tcp', state && socketStates[state]);
}

export function udpSockets(): InetSocket[] {
  return inetSockets('udp');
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

/**
 * Reads a TCP table up to its first socket in TIME_WAIT, of which a workload leaves tens of thousands. Linux lists the
 * listeners first. Sandboxes that imitate it may not, but they omit those sockets.
 */
async function readListenerRows(name: string): Promise<string> {
  let table = '';
  for await (const rows of createReadStream(`/proc/net/${name}`, { encoding: 'latin1' })) {
    table += rows;
    if (/:\w{4} 06 /.test(rows)) break;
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
  const portOf = (address: string) => Number.parseInt(address.slice(-4), 16);
  return table
    .split('\n')
    .slice(1, -1)
    .filter((line) => state === undefined || line.includes(` ${state} `))
    .flatMap((line) => {
      const [, local = '', remote = '', found, , , , , , inode] = line.trim().split(/\s+/);
      if (state !== undefined && found !== state) return [];
      return { file: `socket:[${inode}]`, remote, local, localPort: portOf(local), remotePort: portOf(remote) };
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
