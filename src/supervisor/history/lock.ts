/** Lets only one supervisor at a time write the log history of a source. In one file, the lines of two runs would read as those of one. */

import { unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { system } from '../../base/system/system.ts';
import { makeFolder } from '../make-folder.ts';
import { isAlive } from '../process/alive.ts';
import { createIfMissing, readIfThere, removeIfThere } from '../small-files.ts';

const lockName = 'writer';
/** Stands for a start time that the system has not told. */
const unknown = '-';

export type HistoryLock =
  | { readonly type: 'locked'; release(): void }
  /** Another process that is alive writes there. */
  | { readonly type: 'taken'; readonly pid: number };

/** Locks the folder, and creates it if it is missing. A lock whose process is gone does not count. Throws if it cannot lock the folder. */
export function lockHistory(folder: string): HistoryLock {
  makeFolder(folder, 0o700);
  const file = join(folder, lockName);
  const mine = `${process.pid} ${startOf(process.pid)}\n`;
  for (;;) {
    if (createIfMissing(file, mine, 0o600)) return { type: 'locked', release: () => removeIfThere(file) };
    const pid = livingOwner(file);
    if (pid !== null) return { type: 'taken', pid };
    removeStale(file);
  }
}

/** Removes a lock that does not count. Throws if it cannot, because the caller would find the same lock forever. */
function removeStale(file: string): void {
  try {
    unlinkSync(file);
  } catch (error) {
    if (errnoCode(error) !== 'ENOENT') throw error;
  }
}

function livingOwner(file: string): number | null {
  const [word = '', start = ''] = readIfThere(file).trim().split(' ');
  const pid = Number(word);
  if (!Number.isInteger(pid) || pid <= 0) return null;
  if (!isAlive(pid)) return null;
  const now = startOf(pid);
  return now === start || now === unknown || start === unknown ? pid : null;
}

/** Returns the start time of a process, which tells it from a later one with the same id. */
function startOf(pid: number): string {
  return system.status(pid)?.startedAt ?? unknown;
}
