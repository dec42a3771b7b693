/**
 * Creates the folder for the admin sockets of a run's bundled members. It is private, beside the control sockets, and removed with the run.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ok, type Result } from '../../base/result.ts';
import { controlFolder } from '../control/path.ts';
import { isAlive } from '../process/alive.ts';

/** The paths of this process. It may have several runs. */
const taken = new Set<string>();

/** The longest path of a socket: 103 bytes on macOS, 107 on Linux. */
const socketBytesMax = 103;
const suffix = '.admin';

export interface AdminFolder {
  readonly path: string;
  /** Returns the socket's path for the process of this name. It is short enough for the kernel and stays the same for the whole run. */
  socketOf(name: string): string;
  /** Makes the folder again if it is gone, as after a logout. Returns true if it did; the folder is empty then. Never throws. */
  restore(): boolean;
  /** Removes the folder with everything in it. */
  close(): void;
}

/** Creates a folder of this process, empty and with mode 0700, and removes those that earlier runs left. The error says what is wrong. */
export function openAdminFolder(): Result<AdminFolder, string> {
  const parent = controlFolder();
  if (!parent.ok) return parent;
  removeLeftOver(parent.value);
  const folder = takeOwnPath(parent.value, suffix);
  remove(folder);
  mkdirSync(folder, { mode: 0o700 });
  const close = () => {
    remove(folder);
    giveUpOwnPath(folder);
  };
  return ok({ path: folder, socketOf: (name) => socketIn(folder, name), restore: () => restore(folder), close });
}

function restore(folder: string): boolean {
  if (existsSync(folder) || !controlFolder().ok) return false;
  try {
    mkdirSync(folder, { mode: 0o700 });
    return true;
  } catch {
    return false; // the next poll tries again
  }
}

function socketIn(folder: string, name: string): string {
  const plain = join(folder, `${encodeURIComponent(name)}.sock`);
  if (Buffer.byteLength(plain) <= socketBytesMax) return plain;
  return join(folder, `${createHash('sha256').update(name).digest('hex').slice(0, 8)}.sock`);
}

function removeLeftOver(parent: string): void {
  for (const name of readdirSync(parent)) {
    const pid = ownerIn(name, suffix);
    if (pid !== null && !isAlive(pid)) remove(join(parent, name));
  }
}

function remove(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
}

/**
 * Paths are named after their process, so that a later one can remove them if that process was killed.
 * Returns a path such as `folder/42.admin` for process 42 and the suffix `.admin`. Nobody else gets it until it is given up.
 */
function takeOwnPath(folder: string, suffix: string): string {
  for (let number = 1; ; number++) {
    const path = join(folder, `${process.pid}${number === 1 ? '' : `.${number}`}${suffix}`);
    if (taken.has(path)) continue;
    taken.add(path);
    return path;
  }
}

function giveUpOwnPath(path: string): void {
  taken.delete(path);
}

/** Returns the id of the process that a file or folder of this name belongs to, or null if the name is none from `takeOwnPath`. */
function ownerIn(name: string, suffix: string): number | null {
  const [, pid] = /^(\d+)(?:\.\d+)?$/.exec(name.endsWith(suffix) ? name.slice(0, -suffix.length) : '') ?? [];
  return pid === undefined ? null : Number(pid);
}
