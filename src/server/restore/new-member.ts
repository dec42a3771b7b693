/**
 * Turns the database of a snapshot into that of a member of another cluster, and writes the log that goes with it. Then the member starts as
 * if it had just founded its cluster (etcd etcdutl/snapshot/v3_snapshot.go).
 */
import { dirname } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { emptyConfState } from '../../etcd/proto/raftpb.ts';
import { encodeWalMetadata, type NewCluster } from '../cluster/bootstrap.ts';
import { confStateJson } from '../cluster/conf-state.ts';
import { formatId } from '../cluster/ids.ts';
import { memberJson } from '../cluster/member.ts';
import { encodeV2Store } from '../cluster/v2-store.ts';
import { systemClock } from '../http2/clock.ts';
import type { Logger } from '../log/logger.ts';
import { bucketKeyBytes, mainOf, restoredRevisionMax, writeBucketKey } from '../mvcc/revision.ts';
import type { Backend } from '../storage/backend/backend.ts';
import { openBackend } from '../storage/backend/open.ts';
import { BoltDb } from '../storage/bolt/db.ts';
import { lastKey } from '../storage/bolt/tree.ts';
import { lockFile } from '../storage/directory-lock.ts';
import { nodeDisk } from '../storage/node-disk.ts';
import { putMember } from '../storage/schema/cluster.ts';
import { putConfState, putScheduledCompaction } from '../storage/schema/meta.ts';
import { putPair } from '../storage/schema/pairs.ts';
import { saveSnapshotFile } from '../storage/snapshot/snapshot-files.ts';
import { Wal } from '../storage/wal/wal.ts';

/** Hears what is done. */
export type RestoreLog = Pick<Logger, 'info' | 'warn'>;

/** Returns why a revision cannot grow by `bump`, or null if it can. */
export function bumpProblem(revision: number, bump: number): string | null {
  if (revision + bump <= restoredRevisionMax) return null;
  const hint = 'It need only exceed the number of writes since the snapshot, such as 1000000000';
  return `--bump-revision is too large, because revisions end at 2^53. ${hint}`;
}

/** `path` is a copy of the snapshot's database. `bump` is by how much its revision grows. */
export async function writeMember(
  path: string,
  walFolder: string,
  cluster: NewCluster,
  bump: number,
  log: RestoreLog,
): Promise<Result<void, string>> {
  const revision = await forgetCluster(path);
  const opened = await openBackend({ disk: nodeDisk, clock: systemClock, path, lock: lockFile });
  if (!opened.ok) return opened;
  const database = opened.value;
  try {
    const problem = bumpProblem(revision, bump);
    if (problem !== null) return err(problem);
    if (bump > 0) bumpRevision(database, revision, bump, log);
    const confState = { ...emptyConfState, voters: cluster.members.map(({ id }) => id) };
    for (const member of cluster.members) putMember(database, formatId(member.id), memberJson(member));
    putConfState(database, confStateJson(confState));
    const { commit: index, term } = cluster.hardState;
    database.mark(index, term);
    await database.commit();
    return await writeLog(dirname(path), walFolder, cluster, { index, term, confState });
  } finally {
    await database.close();
  }
}

const buckets = { members: ['members', 'members_removed'], meta: 'meta', key: 'key' } as const;

/** Removes the members of the old cluster and the position in its log. Resolves to the revision of the last change. */
async function forgetCluster(path: string): Promise<number> {
  const db = await BoltDb.open(nodeDisk, path);
  try {
    const tx = db.beginWrite();
    for (const name of buckets.members) {
      await tx.createBucketIfMissing(Buffer.from(name));
      await tx.deleteBucket(Buffer.from(name));
      await tx.createBucket(Buffer.from(name));
    }
    const meta = await tx.createBucketIfMissing(Buffer.from(buckets.meta));
    for (const key of ['consistent_index', 'term']) meta.delete(Buffer.from(key));
    const last = await lastKey(await tx.createBucketIfMissing(Buffer.from(buckets.key)));
    const revision = last === null ? 0 : mainOf(last);
    await tx.commit();
    return revision;
  } finally {
    await db.close();
  }
}

function bumpRevision(database: Backend, latest: number, bump: number, log: RestoreLog): void {
  const revision = latest + bump;
  log.info('bumping latest revision', {
    'latest-revision': latest,
    'bump-amount': bump,
    'new-latest-revision': revision,
  });
  const key = new Uint8Array(bucketKeyBytes);
  writeBucketKey(key, revision, 0, false);
  putPair(database, 'key', key, new Uint8Array(0));
  log.info('marking revision compacted', { revision });
  putScheduledCompaction(database, revision);
}

interface LogStart {
  readonly index: number;
  readonly term: number;
  readonly confState: typeof emptyConfState;
}

/** Writes the first entries of the cluster, and a snapshot after them, which stands for the content of the database. */
async function writeLog(
  snapshotFolder: string,
  folder: string,
  cluster: NewCluster,
  start: LogStart,
): Promise<Result<void, string>> {
  const wal = await Wal.create(nodeDisk, folder, encodeWalMetadata(cluster));
  try {
    const problem = await new Promise<Error | null>((done) => wal.save(cluster.hardState, cluster.entries, true, done));
    if (problem !== null) return err(`cannot write ${folder}: ${problem.message}`);
    const data = encodeV2Store({ members: cluster.members, removed: [], version: null });
    await saveSnapshotFile(nodeDisk, snapshotFolder, { data, metadata: start });
    await wal.saveSnapshot(start);
    return ok(undefined);
  } finally {
    await wal.close();
  }
}
