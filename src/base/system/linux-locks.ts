/**
 * Locks on Linux, all of which end with their process.
 *
 * Node has no flock(2). But such a lock belongs to the open file description, not to the process that requested it. `flock -x -n 3` runs
 * once with our descriptor as its descriptor 3, and leaves the lock with us when it exits. Without flock(1), names in the abstract namespace
 * of sockets stand in for the lock. Only clusterctl's own programs heed them, and only within one network namespace.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, open } from 'node:fs/promises';
import { createServer } from 'node:net';
import { errnoCode } from '../go/errno.ts';
import type { LockMode, Release } from './api.ts';
import { readProc } from './proc.ts';

/** All programs of a machine must lock in the same way, whatever their PATH. */
const usualFolders = '/usr/bin:/bin';
/** The exit code of flock(1), without any output, if -n finds the lock taken. */
const exitHeld = 1;

/** Works as `System.lock`. `flock` is the program of util-linux or busybox. It takes a few milliseconds. */
export async function lock(path: string, mode: LockMode, flock = 'flock'): Promise<Release | null> {
  const file = await open(path, 'r');
  let release: Release | null = null;
  try {
    const outcome = await runFlock(flock, file.fd, mode);
    if (outcome === 'locked') release = () => file.close();
    else if (outcome === 'missing') release = await lockByName(file, mode);
    return release;
  } finally {
    if (release === null) await file.close();
  }
}

function runFlock(flock: string, descriptor: number, mode: LockMode): Promise<'locked' | 'held' | 'missing'> {
  return new Promise((resolve, reject) => {
    const child = spawn(flock, [mode === 'shared' ? '-s' : '-x', '-n', '3'], {
      env: { PATH: [process.env['PATH'], usualFolders].filter(Boolean).join(':') },
      stdio: ['ignore', 'ignore', 'pipe', descriptor],
    });
    let complaint = '';
    child.stderr?.on('data', (text: Buffer) => {
      complaint += text.toString('utf8');
    });
    child.on('error', (error) => {
      if (errnoCode(error) === 'ENOENT' || errnoCode(error) === 'EACCES') resolve('missing');
      else reject(error);
    });
    child.on('close', (code, signal) => {
      if (code === 0) resolve('locked');
      else if (code === exitHeld && complaint === '') resolve('held');
      else if (code === null) reject(new Error(`${flock} was ended by ${signal}`));
      else reject(new Error(`${flock} exited with ${code}: ${complaint.trim()}`));
    });
  });
}

/**
 * Each holder first takes a name, and then looks for the names of others. So of two that exclude each other, at least one sees the other.
 * The file stays open, because its number must not go to another file.
 */
async function lockByName(file: FileHandle, mode: LockMode): Promise<Release | null> {
  const { dev, ino } = await file.stat({ bigint: true });
  const nameOf = (kind: LockMode) => `clusterctl-lock-${dev}-${ino}-${kind}`;
  const release = await claimName(nameOf(mode) + (mode === 'shared' ? Math.random() : ''));
  if (release === null) return null;
  const rival = `@${nameOf(mode === 'shared' ? 'exclusive' : 'shared')}`;
  if (readProc('net/unix')?.includes(rival) !== true && !isFlocked(dev, ino, mode))
    return () => release().finally(() => file.close());
  await release();
  return null;
}

/** Whether a program that has flock(2), such as real etcd, holds a lock that is in the way. */
function isFlocked(device: bigint, inode: bigint, mode: LockMode): boolean {
  const [major, minor] = [(device >> 8n) & 0xfffn, (device & 0xffn) | ((device >> 12n) & 0xfff00n)];
  const file = `0*${major.toString(16)}:0*${minor.toString(16)}:${inode}`;
  const line = new RegExp(`^\\d+: FLOCK +\\w+ +${mode === 'shared' ? 'WRITE' : '\\w+'} +\\S+ ${file} `, 'm');
  return line.test(readProc('locks') ?? '');
}

/** Takes a name in the abstract namespace of sockets. Resolves to null if some process has it already. */
export async function claimName(name: string): Promise<Release | null> {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(`\0${name}`), 'listening');
    return () => new Promise((resolve) => server.close(() => resolve()));
  } catch (error) {
    if (errnoCode(error) === 'EADDRINUSE') return null;
    throw error;
  }
}
