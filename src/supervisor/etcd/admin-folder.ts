/**
 * Creates the folder for the admin sockets of a run's bundled members. It is private, beside the control sockets, and removed with the run.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ok, type Result } from '../../base/result.ts';
import { controlFolder } from '../control/path.ts';
import { giveUpOwnPath, ownerIn, takeOwnPath } from '../own-path.ts';
import { isAlive } from '../process/alive.ts';

/** The longest path of a socket: 103 bytes on macOS, 107 on Linux. */
const socketBytesMax = 103;
const suffix = '.admin';

export interface AdminFolder {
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
  return ok({ socketOf: (name) => socketIn(folder, name), restore: () => restore(folder), close });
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
