/**
 * An exclusive lock on a directory, so that two members never write to the same data directory. It ends with the process, even after kill
 * -9.
 *
 * Node has no flock(2). But such a lock belongs to the open file description, not to the process that requested it. `flock -x -n 3` runs
 * once with our descriptor as its descriptor 3, and leaves the lock with us when it exits. Without flock(1), a file that names the process
 * and its start time is used instead.
 */
import { spawn } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { err, ok, type Result } from '../../base/result.ts';
import { errorCode } from './os-error.ts';

/** Releases the lock. Idempotent. */
export type Release = () => Promise<void>;

export type LockError =
  /** Another process, or this one, holds the lock. */
  | { readonly type: 'held'; readonly message: string }
  | { readonly type: 'failed'; readonly message: string; readonly cause: unknown };

export interface LockOptions {
  /** The flock(1) of util-linux or busybox. Default `flock`, found on the PATH. */
  readonly flockCommand?: string;
  /** Lets others in that do the same, as bbolt does for reading. Only for files. Default false. */
  readonly isShared?: boolean;
  /**
   * Waits for processes that only read the file, such as `etcdutl snapshot status`. Called once if that takes more than 10 s. Only for files.
   * Default, also for null: refuses at once.
   */
  readonly onLongWait?: (() => void) | null;
}

/** Locks an existing directory without waiting. This takes a few milliseconds, nearly all of them in another process. */
export async function lockDirectory(directory: string, options: LockOptions = {}): Promise<Result<Release, LockError>> {
  try {
    const locked = await lockDescriptor(directory, { ...options, isShared: false, onLongWait: null });
    return locked ?? (await lockByFile(directory));
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    return err({ type: 'failed', message: `cannot lock ${directory}: ${reason}`, cause });
  }
}

/**
 * Locks an existing file as bbolt does (flock(2)), so that neither etcd nor its tools can open it meanwhile. Without flock(1) the file is
 * not locked, and the lock of its directory must suffice.
 */
export async function lockFile(path: string, options: LockOptions = {}): Promise<Result<Release, LockError>> {
  try {
    return (await lockDescriptor(path, options)) ?? ok(async () => undefined);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    return err({ type: 'failed', message: `cannot lock ${path}: ${reason}`, cause });
  }
}

/** Returns null if there is no flock(1). */
async function lockDescriptor(
  path: string,
  { flockCommand = 'flock', isShared = false, onLongWait = null }: LockOptions,
): Promise<Result<Release, LockError> | null> {
  const handle = await fs.open(path, 'r');
  let kept = false;
  const isTaken = async (flag: '-s' | '-x'): Promise<boolean | null> => {
    const { code, complaint } = await runFlock(flockCommand, handle.fd, flag);
    if (code === null) return null;
    if (code === 0) return false;
    if (code === exitHeld && complaint === '') return true;
    throw new Error(`${flockCommand} exited with ${code}: ${complaint}`);
  };
  try {
    for (let waitedMs = 0; ; waitedMs += pauseMs) {
      const taken = await isTaken(isShared ? '-s' : '-x');
      if (taken === null) return null;
      if (!taken) {
        kept = true;
        return ok(once(() => handle.close()));
      }
      // Only readers share the lock, which keeps writers out until the next try.
      if (isShared || onLongWait === null || (await isTaken('-s')) !== false) return err(held(path, 'another process'));
      if (waitedMs === timeoutMs) onLongWait();
      await pause(pauseMs);
    }
  } finally {
    if (!kept) await handle.close();
  }
}

/** How often a file is tried again while others read it, and after what time that counts as long, as in etcd. */
const pauseMs = 100;
const timeoutMs = 10_000;

/** The exit code of flock(1), without any output, if -n finds the lock taken. */
const exitHeld = 1;

interface FlockExit {
  /** Null if the command does not exist. */
  readonly code: number | null;
  readonly complaint: string;
}

function runFlock(command: string, fd: number, flag: '-s' | '-x'): Promise<FlockExit> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, [flag, '-n', '3'], { stdio: ['ignore', 'ignore', 'pipe', fd] });
    let complaint = '';
    child.stderr?.on('data', (text: Buffer) => {
      complaint += text.toString('utf8');
    });
    child.on('error', (error) => {
      if (errorCode(error) === 'ENOENT' || errorCode(error) === 'EACCES') resolve({ code: null, complaint: '' });
      else reject(error);
    });
    child.on('close', (code, signal) => {
      if (code === null) reject(new Error(`${command} was ended by ${signal}`));
      else resolve({ code, complaint: complaint.trim() });
    });
  });
}

const lockFileName = 'clusterctl.lock';
/** Each attempt removes a lock whose process is gone. More than a few mean that other processes are doing the same. */
const attemptsMax = 3;

/** The fallback. A lock does not count if its process is gone or its process id now belongs to another process. */
async function lockByFile(directory: string): Promise<Result<Release, LockError>> {
  const path = join(directory, lockFileName);
  const own = `${process.pid} ${(await startTime(process.pid)) ?? ''}\n`;
  // The link appears with its whole content or not at all, so no process reads half of it.
  const draft = `${path}.${process.pid}`;
  await fs.writeFile(draft, own, { mode: 0o600 });
  try {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      if (await linked(draft, path)) return ok(once(() => fs.unlink(path)));
      const holder = await fs.readFile(path, 'utf8').catch(() => '');
      if (await isAlive(holder)) return err(held(directory, `process ${holder.split(' ')[0]}`));
      await removeStale(path, holder);
    }
  } finally {
    await fs.unlink(draft);
  }
  return err(held(directory, 'another process'));
}

async function linked(from: string, to: string): Promise<boolean> {
  try {
    await fs.link(from, to);
    return true;
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/**
 * Removes a lock whose process is gone. Another process may have done the same meanwhile and hold the lock by now. So the file is moved
 * aside first, checked, and put back if it is not the stale one.
 */
async function removeStale(path: string, stale: string): Promise<void> {
  const aside = `${path}.stale.${process.pid}`;
  try {
    await fs.rename(path, aside);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return;
    throw error;
  }
  const moved = await fs.readFile(aside, 'utf8');
  if (moved !== stale) await linked(aside, path);
  await fs.unlink(aside);
}

async function isAlive(holder: string): Promise<boolean> {
  const match = /^(\d+) (\d*)\n$/.exec(holder);
  if (match === null) return false;
  const pid = Number(match[1]);
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (errorCode(error) === 'ESRCH') return false;
  }
  const started = await startTime(pid);
  return started === null || match[2] === '' || started === match[2];
}

/** Returns when a process started, in clock ticks since boot (/proc/PID/stat, field 22), or null where that is unknown. */
async function startTime(pid: number): Promise<string | null> {
  const stat = await fs.readFile(`/proc/${pid}/stat`, 'utf8').catch(() => null);
  // The command name, field 2, is in parentheses and may itself contain spaces and parentheses.
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields?.[22 - 3] ?? null;
}

function held(directory: string, by: string): LockError {
  return { type: 'held', message: `${directory} is in use by ${by}: a directory belongs to one member at a time` };
}

function once(action: () => Promise<void>): Release {
  let released: Promise<void> | null = null;
  return () => {
    released ??= action();
    return released;
  };
}
