/** Changes the files of a member that is down, as crashes and bad disks do. Everything rejects with the OS error. */
import { existsSync } from 'node:fs';
import { constants, copyFile, mkdir, open, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { type Change, takenAway, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { isProtected, lengthBytes, recordAt, tornRecord, type WalRecord } from './wal-records.ts';

/**
 * What can be wrong with the data of a member: a record in the log, the first pages of the database, the newest
 * snapshot file, or all.
 */
export const damages = ['wal', 'database', 'snapshot', 'wipe'] as const;
export type Damage = (typeof damages)[number];

/**
 * Fails if the member keeps its write-ahead log outside its data folder, as with `--wal-dir`. Faults change only the
 * data folder, so the member would replay all that it is supposed to have lost.
 */
export function checkWalInDataDir(name: string, dataDir: string): Result<void, string> {
  const member = join(dataDir, 'member');
  const isElsewhere = existsSync(join(member, 'snap', 'db')) && !existsSync(join(member, 'wal'));
  return isElsewhere
    ? err(`${name} has no write-ahead log in ${dataDir}, and faults change no other folder: start it without --wal-dir`)
    : ok(undefined);
}

/**
 * Leaves a record at the end of the log of which only the first sector was written. Nothing that was complete is lost.
 */
export async function tearWal(dataDir: string): Promise<Result<void, string>> {
  const path = await newest(join(dataDir, 'member', 'wal'), '.wal');
  if (path === null) return err('the member has no write-ahead log yet: start it once first');
  const { end } = await recordsIn(path);
  const file = await open(path, 'r+');
  try {
    await file.write(tornRecord(end), 0, null, end);
    await file.datasync();
  } finally {
    await file.close();
  }
  return ok(undefined);
}

/** Damages the data so that they can be put back, see fault-notes.ts. */
export async function damage(dataDir: string, what: Damage): Promise<Result<void, string>> {
  const planned = await changesFor(dataDir, what);
  if (!planned.ok) return planned;
  writeFaultNote(dataDir, { type: 'damaged', changes: planned.value });
  for (const change of planned.value) {
    if (change.type === 'moved') {
      await mkdir(takenAway(dataDir), { recursive: true, mode: 0o700 });
      await rename(change.from, change.to);
      if (change.damagedAt === undefined) continue;
      await copyFile(change.to, change.from, constants.COPYFILE_FICLONE);
      await invert(change.from, change.damagedAt, await bytesAt(change.to, change.damagedAt, 1));
    } else await invert(change.file, change.position, Buffer.from(change.before, 'base64'));
  }
  return ok(undefined);
}

async function changesFor(dataDir: string, what: Damage): Promise<Result<readonly Change[], string>> {
  const member = join(dataDir, 'member');
  switch (what) {
    case 'wal': {
      const path = await newest(join(member, 'wal'), '.wal');
      const record = path === null ? null : (await recordsIn(path)).middle;
      if (path === null || record === null) return err('the write-ahead log has no records yet: write a key first');
      // The member may cut off the log, so it gets a copy.
      return ok([{ type: 'moved', from: path, to: join(takenAway(dataDir), 'wal'), damagedAt: record.last }]);
    }
    case 'database': {
      const path = join(member, 'snap', 'db');
      const pageBytes = (await bytesAt(path, metaAt + pageSizeAt, 4)).readUInt32LE(0);
      return ok([await overwritten(path, metaAt, 8), await overwritten(path, pageBytes + metaAt, 8)]);
    }
    case 'snapshot': {
      const path = await newest(join(member, 'snap'), '.snap');
      return path === null
        ? err('the member has no snapshot file yet: etcd writes one after --snapshot-count entries')
        : ok([{ type: 'moved', from: path, to: join(takenAway(dataDir), 'snapshot') }]);
    }
    case 'wipe':
      return ok([{ type: 'moved', from: member, to: join(takenAway(dataDir), 'member') }]);
  }
}

/**
 * The position of a meta in its page, and that of the page size in a meta (bbolt). The first two pages have one each.
 */
const metaAt = 16;
const pageSizeAt = 8;

async function overwritten(file: string, position: number, bytes: number): Promise<Change> {
  return { type: 'overwritten', file, position, before: (await bytesAt(file, position, bytes)).toString('base64') };
}

async function bytesAt(path: string, position: number, bytes: number): Promise<Buffer> {
  await using file = await open(path, 'r');
  const buffer = Buffer.alloc(bytes);
  await file.read(buffer, 0, bytes, position);
  return buffer;
}

async function invert(path: string, position: number, before: Buffer): Promise<void> {
  await using file = await open(path, 'r+');
  await file.write(
    before.map((octet) => octet ^ 0xff),
    0,
    null,
    position,
  );
}

/** Returns the path of the last file with this ending, by name. Null if there is none. */
async function newest(folder: string, ending: string): Promise<string | null> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(ending)).sort();
  const last = names.at(-1);
  return last === undefined ? null : join(folder, last);
}

const chunkBytes = 1024 * 1024;

/** Finds the end of the records in a segment, and one of the middle that can be damaged. */
async function recordsIn(path: string): Promise<{ readonly end: number; readonly middle: WalRecord | null }> {
  const file = await open(path, 'r');
  const found: WalRecord[] = [];
  const chunk = Buffer.alloc(chunkBytes);
  let [from, count, at] = [0, 0, 0];
  try {
    for (;;) {
      if (at + lengthBytes > from + count) {
        from = at;
        count = (await file.read(chunk, 0, chunkBytes, from)).bytesRead;
        if (count < lengthBytes) break;
      }
      const record = recordAt(chunk.subarray(at - from), at);
      if (record === null) break;
      if (isProtected(record)) found.push(record);
      at = record.end;
    }
  } finally {
    await file.close();
  }
  return { end: at, middle: found[Math.floor(found.length / 2)] ?? null };
}
