/**
 * Repairs a log that ends before the state in the database. A crash can leave this if the leader sent a database that was ahead of the
 * snapshot that it named, and the member recorded the snapshot as it was named.
 *
 * Only committed entries are applied, so the database is as good as a snapshot from the leader. It is saved as a snapshot, and the log
 * continues after it.
 */

import type { Disk } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { Reader } from '../../etcd/proto/codec.ts';
import { raftEntry } from '../../etcd/proto/raftpb-tables.ts';
import { recordType } from '../../etcd/proto/walpb.ts';
import type { Logger } from '../log/logger.ts';
import { saveSnapshotFile } from '../storage/snapshot/snapshot-files.ts';
import type { LogPosition } from '../storage/wal/log-reader.ts';
import { scanLog } from '../storage/wal/read.ts';
import type { OpenedMember } from './opened-member.ts';
import { snapshotOf } from './state/database-snapshot.ts';

/**
 * Saves a snapshot of the database in `directory`, and makes the log begin with it. This is durable when the promise resolves; a crash
 * before that changes nothing. Fails, with a text that says what is wrong with the log, if the member made the log's snapshot itself: the
 * log had all entries then, and those that are missing now may have been acknowledged. Rejects if the disk fails.
 */
export async function coverShortLog(
  disk: Disk,
  directory: string,
  walDirectory: string,
  opened: OpenedMember,
  logger: Logger,
): Promise<Result<OpenedMember, string>> {
  const { state, wal, hardState } = opened;
  const { index, term } = state.applied;
  const start = opened.snapshot?.metadata ?? { index: 0, term: 0 };
  const end = start.index + opened.entries.length;
  const lastTerm = opened.entries.at(-1)?.term ?? start.term;
  if (index < end || term < lastTerm || !(await isFromLeader(disk, walDirectory, start)))
    return err(`it holds the state after entry ${index}, but the log ends with ${end}: WAL files may be missing`);
  logger.warn('the WAL is behind the database; continuing from the database index', {
    'log-index': end,
    'consistent-index': index,
  });
  const snapshot = snapshotOf(state.backend, state.confState);
  const known = { ...hardState, commit: index };
  await saveSnapshotFile(disk, directory, snapshot);
  await wal.saveSnapshot({ index, term, confState: snapshot.metadata.confState });
  const problem = await new Promise<Error | null>((done) => wal.save(known, [], true, done));
  if (problem !== null) throw problem;
  return ok({ ...opened, snapshot, entries: [], hardState: known });
}

/** Returns whether the snapshot came from a leader. If so, the log never had the entry that the snapshot ends with. */
async function isFromLeader(disk: Disk, walDirectory: string, { index, term }: LogPosition): Promise<boolean> {
  let hasEntry = false;
  const scanned = await scanLog(disk, walDirectory, index, ({ type, bytes, dataStart, dataEnd }) => {
    if (type !== recordType.entry) return null;
    const entry = raftEntry.decodeFrom(new Reader(bytes, dataStart, dataEnd));
    hasEntry ||= entry.index === index && entry.term === term;
    return null;
  });
  return index > 0 && scanned.ok && !hasEntry;
}
