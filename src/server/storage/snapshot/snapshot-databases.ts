/**
 * Databases that arrived with snapshots, until they replace the member's own. They lie beside it as `<index>.snap.db`, with an index of 16
 * hex digits (etcd server/etcdserver/api/snap/db.go). Such a file is always complete.
 */
import { join } from 'node:path';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import type { Snapshot } from '../../../etcd/proto/raftpb.ts';
import { pageSumsPath } from '../backend/open.ts';
import { removeSumsLog } from '../bolt/sums-log.ts';
import { errorCode } from '../os-error.ts';

const suffix = '.snap.db';
const temporaryPrefix = 'tmp';

/** Returns the path of the database that belongs to the snapshot at an index. */
export function snapshotDatabasePath(directory: string, index: number): string {
  return join(directory, `${index.toString(16).padStart(16, '0')}${suffix}`);
}

/** A database that was stored, and the snapshot that it belongs to. */
export interface StoredDatabase {
  readonly bytes: number;
  readonly snapshot: Snapshot;
}

/**
 * Stores a database. Once the whole file is written, `identify` reads it and returns its snapshot. The database is durable when the promise
 * resolves. If `identify` or the disk fails, nothing is left of it and this rejects with that error.
 */
export async function saveSnapshotDatabase(
  disk: Disk,
  directory: string,
  database: AsyncIterable<Uint8Array>,
  identify: (path: string) => Promise<Snapshot>,
): Promise<StoredDatabase> {
  const { path: temporary, file } = await createTemporary(disk, directory);
  try {
    const bytes = await writeWhole(file, database);
    const snapshot = await identify(temporary);
    // An existing file of that name holds the same state.
    await disk.rename(temporary, snapshotDatabasePath(directory, snapshot.metadata.index));
    await disk.syncDirectory(directory);
    return { bytes, snapshot };
  } catch (error) {
    if (await disk.exists(temporary)) await disk.remove(temporary);
    throw error;
  }
}

/**
 * Creates a file that no other transfer uses. The index would not be a unique name: the leader may send the database again while the first
 * transfer is still under way, and so may its successor.
 */
async function createTemporary(disk: Disk, directory: string): Promise<{ path: string; file: DiskFile }> {
  for (let number = 0; ; number++) {
    const path = join(directory, `${temporaryPrefix}${number}`);
    try {
      return { path, file: await disk.open(path, 'create') };
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error;
    }
  }
}

/** Writes and syncs a new file, and closes it in any case. Returns its size in bytes. */
async function writeWhole(file: DiskFile, content: AsyncIterable<Uint8Array>): Promise<number> {
  let position = 0;
  try {
    for await (const chunk of content) {
      await file.writev([chunk], position);
      position += chunk.length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
  return position;
}

/**
 * Replaces the member's own database by a stored one. The page checksums of the old one are removed first. The change is durable when the
 * promise resolves.
 */
export async function adoptSnapshotDatabase(disk: Disk, directory: string, index: number, own: string): Promise<void> {
  await removeSumsLog(disk, pageSumsPath(own));
  await disk.rename(snapshotDatabasePath(directory, index), own);
  await disk.syncDirectory(directory);
}

/** Removes databases that no snapshot from `index` on needs. Resolves to their names. */
export async function removeSnapshotDatabases(disk: Disk, directory: string, index: number): Promise<string[]> {
  const removed: string[] = [];
  for (const name of await disk.list(directory)) {
    const digits = /^([0-9a-f]{16})\.snap\.db$/.exec(name)?.[1];
    if (digits === undefined || Number.parseInt(digits, 16) >= index) continue;
    await disk.remove(join(directory, name));
    removed.push(name);
  }
  return removed;
}

/**
 * Removes what a crash left: broken transfers, half-written .snap files, and real etcd's defragmentations (`db.tmp.<digits>`). For the
 * start, when nothing of this is in progress.
 */
export async function removeCutOffFiles(disk: Disk, directory: string): Promise<void> {
  for (const name of await disk.list(directory)) {
    if (/^tmp\d+$|^db\.tmp\.\d+$|\.snap\.tmp$/.test(name)) await disk.remove(join(directory, name));
  }
}
