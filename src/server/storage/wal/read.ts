/** Reads a WAL without changing it, for a starting member and for tools. */
import type { Disk } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Entry, HardState } from '../../../etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../etcd/proto/walpb.ts';
import { unreadable, type WalError } from './errors.ts';
import { segmentsAmong, segmentsFrom } from './layout.ts';
import { type LogPosition, LogReader } from './log-reader.ts';
import { chunkBytesDefault, type LogEnd, scanSegments } from './scan.ts';
import type { RecordVisitor } from './segment-reader.ts';

export interface LogContents {
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  readonly entries: Entry[];
}

/** Returns whether the directory contains a segment. A missing directory contains none. Rejects if it cannot be read for another reason. */
export async function walExists(disk: Disk, directory: string): Promise<boolean> {
  if (!(await disk.exists(directory))) return false;
  return (await disk.list(directory)).some((name) => name.endsWith('.wal'));
}

/** Reads the log after `from` and changes nothing. A torn tail is ignored, but stays on disk. */
export async function readLog(
  disk: Disk,
  directory: string,
  from: LogPosition,
): Promise<Result<LogContents, WalError>> {
  const reader = new LogReader(from);
  const scanned = await scanLog(disk, directory, from.index, reader.visit);
  return scanned.ok ? contents(reader, directory, from) : scanned;
}

/**
 * Returns the snapshots whose .snap files may be used: those that the log records at or below its last commit index. A .snap file is
 * written before its record, so a file without a record may come from an unfinished save (etcd ValidSnapshotEntries).
 */
export async function validSnapshots(disk: Disk, directory: string): Promise<Result<WalSnapshot[], WalError>> {
  const oldest = await oldestIndex(disk, directory);
  if (!oldest.ok) return oldest;
  const reader = new LogReader(null);
  const scanned = await scanLog(disk, directory, oldest.value, reader.visit);
  if (!scanned.ok) return scanned;
  return ok(reader.snapshots.filter((snapshot) => snapshot.index <= reader.hardState.commit));
}

/** Visits each record of the segments with everything after `index`, in chunks. Never throws because of what is on disk. */
export async function scanLog(
  disk: Disk,
  directory: string,
  index: number,
  visit: RecordVisitor,
  chunkBytes = chunkBytesDefault,
): Promise<Result<LogEnd, WalError>> {
  try {
    const segments = segmentsFrom(directory, segmentsAmong(await disk.list(directory)), index);
    return segments.ok ? await scanSegments(disk, directory, segments.value, { chunkBytes }, visit) : segments;
  } catch (error) {
    return err(unreadable(directory, error));
  }
}

/** Returns what the reader collected, or an error if the log is not complete. */
export function contents(reader: LogReader, directory: string, from: LogPosition): Result<LogContents, WalError> {
  if (!reader.continuesStart) {
    const message = `the WAL in ${directory} has no record of the snapshot at index ${from.index}, term ${from.term}`;
    return err({ type: 'snapshotNotFound', message });
  }
  if (reader.metadata === null) {
    return err({ type: 'notFound', message: `the WAL in ${directory} has no metadata record` });
  }
  return ok({ metadata: reader.metadata, hardState: reader.hardState, entries: reader.entries });
}

async function oldestIndex(disk: Disk, directory: string): Promise<Result<number, WalError>> {
  try {
    const oldest = segmentsAmong(await disk.list(directory))[0];
    if (oldest === undefined)
      return err({ type: 'notFound', message: `there is no WAL in ${directory}: no .wal files` });
    return ok(oldest.firstIndex);
  } catch (error) {
    return err(unreadable(directory, error));
  }
}
