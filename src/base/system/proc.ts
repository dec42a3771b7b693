/** Reads Linux's /proc (proc(5)). Processes may end at any moment or belong to other users, so what cannot be read counts as empty. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { ProcessStatus } from './api.ts';

/** Linux reports CPU time in hundredths of a second, whatever its clock. */
const ticksPerSecond = 100;
/** The kernel's numbers for the states of TCP sockets. */
const socketStates = { established: '01', listening: '0A' } as const;

interface TcpSocket {
  /** What a descriptor of the socket refers to, such as `socket:[42]`. */
  readonly file: string;
  readonly localPort: number;
  readonly remotePort: number;
}

/** Returns a file below /proc, in which each character is a byte, or null if it cannot be read. */
export function readProc(path: string): string | null {
  try {
    return readFileSync(`/proc/${path}`, 'latin1');
  } catch {
    return null;
  }
}

/** Returns the entries of a folder below /proc that are numbers. */
export function numbersIn(folder: string): number[] {
  try {
    return readdirSync(`/proc/${folder}`).map(Number).filter(Number.isInteger);
  } catch {
    return [];
  }
}

export function openFile(pid: number, descriptor: number): string {
  try {
    return readlinkSync(`/proc/${pid}/fd/${descriptor}`);
  } catch {
    return '';
  }
}

/** Parses /proc/PID/stat. Returns null for a zombie. Pure. */
export function parseStat(text: string): ProcessStatus | null {
  // The second field is the name, in parentheses. It may itself contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const field = (number: number) => fields[number - 3] ?? '';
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

/** Returns the sockets of this machine that are in a state. Takes about a millisecond. */
export function tcpSockets(state: keyof typeof socketStates): TcpSocket[] {
  const portOf = (address: string) => Number.parseInt(address.slice(-4), 16);
  return ['net/tcp', 'net/tcp6']
    .flatMap((table) => readProc(table)?.split('\n') ?? [])
    .flatMap((line) => {
      const [, local = '', remote = '', found, , , , , , inode] = line.trim().split(/\s+/);
      if (found !== socketStates[state]) return [];
      return { file: `socket:[${inode}]`, localPort: portOf(local), remotePort: portOf(remote) };
    });
}
