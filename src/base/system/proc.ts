/** Reads proc(5). An unreadable file counts as empty, since its process may have exited or belong to another user. */

import { closeSync, constants, lstatSync, openSync, readdirSync, readlinkSync, readSync, statSync } from 'node:fs';
import { errnoCode } from '../go/errno.ts';
import { tryOr } from '../try-or.ts';
import type { PipeEnd, ProcessStatus } from './api.ts';

/** Linux reports CPU time in hundredths of a second, whatever its clock. */
const ticksPerSecond = 100;
/** See "Group-stop" in ptrace(2). */
const ptraceEventStop = 128;
const sigtrap = 5;
/** The permissions of a descriptor's link show how its file was opened. */
const linkAccess: Readonly<Record<number, PipeEnd['access']>> = {
  [constants.S_IRUSR]: 'read',
  [constants.S_IWUSR]: 'write',
};
/** Shells use no higher descriptor, whereas a server may have thousands. */
const shellDescriptorMax = 255;
/** All reads share it. Files in /proc have no size, so `readFileSync` would allocate 64 KiB for each read. */
const readBuffer = Buffer.allocUnsafeSlow(16 * 1024);

/** Returns a file below /proc, in which each character is a byte, or null if it cannot be read. */
export function readProc(path: string): string | null {
  let text = '';
  const isRead = readPieces(path, readBuffer.length, (piece) => {
    text += piece;
    return 'continue';
  });
  return isRead ? text : null;
}

/** Passes a file below /proc to `onPiece`, in pieces of at most `pieceBytes`. Returns false if it cannot be read. */
export function readPieces(path: string, pieceBytes: number, onPiece: (piece: string) => 'continue' | 'stop'): boolean {
  const descriptor = tryOr(() => openSync(`/proc/${path}`, 'r'), null);
  if (descriptor === null) return false;
  try {
    for (;;) {
      const bytes = tryOr(() => readSync(descriptor, readBuffer, 0, pieceBytes, null), null);
      if (bytes === null) return false;
      if (bytes === 0 || onPiece(readBuffer.toString('latin1', 0, bytes)) === 'stop') return true;
    }
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the entries of a folder below /proc that are numbers. */
export function numbersIn(folder: string): number[] {
  return tryOr(() => readdirSync(`/proc/${folder}`).map(Number).filter(Number.isInteger), []);
}

/** See `ProcessTable.ids`. */
export function processIds(since?: readonly number[]): number[] {
  const ids = numbersIn('');
  return since === undefined ? ids : startedSince(ids, [process.pid, ...since], (pid) => readProc(`${pid}/stat`));
}

/**
 * Omits the processes that have started before all of `ancestors`, and so descend from none of them. A process stays
 * if its start is unknown. No start is remembered between calls, because a new process may get the id of an old one.
 */
export function startedSince(
  ids: readonly number[],
  ancestors: readonly number[],
  statOf: (pid: number) => string | null,
): number[] {
  const startOf = (pid: number): number => Number.parseInt(statFields(statOf(pid) ?? '')(22), 10);
  // An ancestor that has exited may have been of any age. That makes this NaN, and nothing is less than NaN.
  const firstStart = Math.min(...ancestors.map(startOf));
  return ids.filter((pid) => !(startOf(pid) < firstStart));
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
