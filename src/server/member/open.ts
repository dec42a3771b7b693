/**
 * Opens the data that a member left on disk, or creates them for a new member. Afterwards the member has a WAL and a database, the entries
 * of the WAL are known, and the state in the database is loaded into memory.
 */

import { dirname } from 'node:path';
import type { Disk } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Snapshot } from '../../etcd/proto/raftpb.ts';
import { decodeWalMetadata, encodeWalMetadata } from '../cluster/bootstrap.ts';
import { membersAhead } from '../cluster/conf-state.ts';
import { formatId } from '../cluster/ids.ts';
import { type LoggedMembers, loggedMembers } from '../cluster/logged-members.ts';
import type { MemberRecord } from '../cluster/member.ts';
import { membershipErrorText } from '../cluster/membership.ts';
import { standaloneLog } from '../cluster/standalone.ts';
import { firstV2ClientRequest, v2KeysProblem } from '../cluster/v2-requests.ts';
import { decodeV2Store, hasV2UserData } from '../cluster/v2-store.ts';
import type { EtcdConfig } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import type { Backend } from '../storage/backend/backend.ts';
import { readConfState, readMark } from '../storage/schema/meta.ts';
import {
  adoptSnapshotDatabase,
  removeCutOffFiles,
  removeSnapshotDatabases,
  snapshotDatabasePath,
} from '../storage/snapshot/snapshot-databases.ts';
import { loadNewestSnapshot } from '../storage/snapshot/snapshot-files.ts';
import { validSnapshots } from '../storage/wal/read.ts';
import { Wal, type WalOptions, walExists } from '../storage/wal/wal.ts';
import type { OpenedLog } from './consensus/opened-log.ts';
import { storedState } from './consensus/raft-config.ts';
import { foundOrJoin } from './found-or-join.ts';
import type { OpenedMember } from './opened-member.ts';
import { databasePath, walFolder } from './paths.ts';
import type { BootstrapPeers } from './peers.ts';
import { coverShortLog } from './short-log.ts';
import { databaseSizes, logPromotions, logQuota, logRestored } from './state/log-lines.ts';
import { MemberState } from './state/state.ts';
import { versionProblem } from './upkeep/storage-version.ts';

export interface MemberDisk {
  /** The disk that holds the WAL. */
  readonly disk: Disk;
  /** Opens the database at a path. The path's directory must exist. */
  openDatabase(path: string): Promise<Result<Backend, string>>;
  /** Resolves in the next turn of the event loop. */
  turn(): Promise<void>;
}

/**
 * Opens or creates a member's log and state. The error is a text for the log, worded as etcd's where etcd has one. On an error everything
 * is closed again.
 */
export async function openMember(
  config: EtcdConfig,
  from: MemberDisk,
  logger: Logger,
  walOptions: WalOptions,
  peers: BootstrapPeers,
): Promise<Result<OpenedMember, string>> {
  const path = databasePath(config);
  await from.disk.makeDirectory(dirname(path));
  const opening = from.openDatabase(path);
  // The database's lock shows whether etcd itself is running here. An existing log is not touched before that is known.
  if (await walExists(from.disk, walFolder(config))) {
    const locked = await opening;
    if (!locked.ok) return locked;
  }
  // This throws if a member that is an object is stopped while it waits for its peers. Its process lives on.
  const log = await openLog(config, from.disk, logger, walOptions, peers).catch(async (error: unknown) => {
    const opened = await opening;
    if (opened.ok) await opened.value.close();
    throw error;
  });
  const database = await opening;
  if (!log.ok || !database.ok) {
    if (log.ok) await log.value.wal.close();
    if (database.ok) await database.value.close();
    return log.ok ? err(database.ok ? '' : database.error) : log;
  }
  const current = await currentDatabase(from, path, log.value.snapshot, database.value, logger);
  if (!current.ok) {
    await log.value.wal.close();
    return current;
  }
  const restored = await restoreState(config, from, log.value, current.value, logger);
  const whole =
    restored.ok && config.forceNewCluster && log.value.restarted
      ? await standAlone(restored.value, log.value.hardState.commit, config, logger)
      : restored;
  if (whole.ok) return whole;
  await log.value.wal.close();
  await current.value.close();
  return err(restored.ok ? whole.error : `cannot start from database ${path}: ${whole.error}`);
}

/**
 * Returns the database that belongs to the log. If the current one ends before the newest snapshot, the database that came with that
 * snapshot replaces it: a crash during the installation leaves this state. On an error nothing is left open.
 */
async function currentDatabase(
  from: MemberDisk,
  path: string,
  snapshot: Snapshot | null,
  database: Backend,
  logger: Logger,
): Promise<Result<Backend, string>> {
  const mark = readMark(database);
  if (snapshot === null || mark.index >= snapshot.metadata.index) {
    for (const name of await removeSnapshotDatabases(from.disk, dirname(path), mark.index))
      logger.info('found orphaned .snap.db file; deleting', { path: name });
    return ok(database);
  }
  const { index } = snapshot.metadata;
  await database.close();
  const arrived = snapshotDatabasePath(dirname(path), index);
  if (!(await from.disk.exists(arrived))) {
    const problem = "failed to find database snapshot file (snap: snapshot file doesn't exist)";
    return err(`${problem}: ${path} ends before the snapshot at index ${index}, and ${arrived} is missing`);
  }
  logger.info('Recovering from snapshot backend', { path: arrived });
  await adoptSnapshotDatabase(from.disk, dirname(path), index, path);
  return from.openDatabase(path);
}

/** Defragments the database if its free pages reach --bootstrap-defrag-threshold-megabytes. Rejects if that fails. */
async function defragmentAtStart(config: EtcdConfig, database: Backend, logger: Logger): Promise<void> {
  const { bootstrapDefragThresholdMegabytes: megabytes } = config;
  if (megabytes === 0) return;
  const thresholdBytes = megabytes * 1024 * 1024;
  // Until the whole file has been checked, all of its pages count as in use.
  await database.commit();
  if (database.size() - database.inUse() >= thresholdBytes) {
    await database.defragment();
    return;
  }
  logger.info('Skipping defragmentation', {
    ...databaseSizes(database),
    'experimental-bootstrap-defrag-threshold-bytes': thresholdBytes,
  });
}

async function restoreState(
  config: EtcdConfig,
  from: MemberDisk,
  log: OpenedLog,
  backend: Backend,
  logger: Logger,
): Promise<Result<OpenedMember, string>> {
  const state = new MemberState(backend, log.clusterId, log.memberId, config);
  try {
    await defragmentAtStart(config, backend, logger);
    await state.restore(
      backend,
      () => from.turn(),
      membersAt(backend, log),
      () => membersIn(log.snapshot),
    );
  } catch (error) {
    return err(error instanceof Error ? error.message : String(error));
  }
  logQuota(logger, config.quotaBackendBytes);
  const { index, term } = state.applied;
  logPromotions(logger, state, log);
  if (index > 0) logRestored(logger, state);
  if (index === 0) return ok({ ...log, state });
  const tooOld = versionProblem(state);
  if (tooOld !== null) return err(tooOld);
  const start = log.snapshot?.metadata ?? { index: 0, term: 0 };
  const logTerm = index === start.index ? start.term : log.entries[index - start.index - 1]?.term;
  if (logTerm === undefined) {
    const directory = dirname(databasePath(config));
    const covered = await coverShortLog(from.disk, directory, walFolder(config), { ...log, state }, logger);
    if (covered.ok || !config.forceNewCluster) return covered;
    return err(`adjusted commit index is ahead of the last WAL entry: ${covered.error}`);
  }
  if (term !== 0 && logTerm !== term) {
    return err(`it holds the state after entry ${index} of term ${term}, which is of term ${logTerm} in the log`);
  }
  // Only committed entries are applied. But the log records the commit index late, or not at all before a crash.
  const hardState = { ...log.hardState, commit: Math.max(log.hardState.commit, index) };
  return ok({ ...log, hardState, state });
}

/** Returns the members that a snapshot lists, or none if it cannot be read. */
function membersIn(snapshot: Snapshot | null): readonly MemberRecord[] {
  const stored = snapshot === null || snapshot.data === null ? null : decodeV2Store(snapshot.data);
  return stored?.ok === true ? stored.value.members : [];
}

/** Returns the members that the log names up to the last entry of the database. If the log ends before it, later additions are included. */
function membersAt(database: Backend, { snapshot, entries }: OpenedLog): LoggedMembers {
  const applied = readMark(database).index;
  const { index: start, confState } = snapshot?.metadata ?? { index: 0, confState: null };
  const logged = loggedMembers(
    confState,
    entries.filter(({ index }) => index <= applied),
  );
  return applied > start + entries.length ? membersAhead(logged, readConfState(database)) : logged;
}

async function openLog(
  config: EtcdConfig,
  disk: Disk,
  logger: Logger,
  walOptions: WalOptions,
  peers: BootstrapPeers,
): Promise<Result<OpenedLog, string>> {
  const folder = walFolder(config);
  if (await walExists(disk, folder)) {
    return reopen(config, disk, logger, walOptions);
  }
  return begin(config, disk, logger, folder, walOptions, peers);
}

async function reopen(
  config: EtcdConfig,
  disk: Disk,
  logger: Logger,
  options: WalOptions,
): Promise<Result<OpenedLog, string>> {
  const [folder, snapshotFolder] = [walFolder(config), dirname(databasePath(config))];
  await removeCutOffFiles(disk, snapshotFolder);
  const snapshot = await newestSnapshot(config, disk, logger);
  if (!snapshot.ok) return snapshot;
  const { index, term } = snapshot.value?.metadata ?? { index: 0, term: 0 };
  const opened = await Wal.open(disk, folder, { index, term }, options);
  if (!opened.ok) return err(opened.error.message);
  const { wal, metadata, hardState, entries, repaired } = opened.value;
  // The database may be past such an entry, and has nothing of it.
  const ofV2Client = firstV2ClientRequest(entries);
  if (ofV2Client !== null) {
    await wal.close();
    return err(v2KeysProblem(ofV2Client, config.release));
  }
  if (repaired !== null) logger.warn('repaired the WAL', { repair: repaired });
  return ok({
    ...decodeWalMetadata(metadata),
    wal,
    hardState,
    entries,
    snapshot: snapshot.value,
    restarted: true,
    joining: [],
  });
}

/**
 * Makes the member the only one of its cluster, whatever other members there were. The entries in its database were committed, even if the
 * log's commit index, `walCommit`, is lower.
 */
async function standAlone(
  opened: OpenedMember,
  walCommit: number,
  config: EtcdConfig,
  logger: Logger,
): Promise<Result<OpenedMember, string>> {
  const { state, snapshot, entries, hardState } = opened;
  const { confState } = storedState(opened, state);
  const before = { applied: state.applied.index, confState, membership: state.membership };
  const planned = standaloneLog(before, snapshot?.metadata.index ?? 0, entries, hardState);
  if (!planned.ok) {
    const restore = `restore a copy of ${databasePath(config)} with: etcdutl snapshot restore --skip-hash-check`;
    return err(
      `cannot make this member the only one (${membershipErrorText[planned.error]}). To keep its data, ${restore}`,
    );
  }
  const alone = planned.value;
  if (alone.discarded > 0) {
    logger.info('discarding uncommitted WAL entries', {
      'entry-index': hardState.commit + 1,
      'commit-index-from-wal': walCommit,
      'number-of-discarded-entries': alone.discarded,
    });
  }
  const problem = await new Promise<Error | null>((done) => opened.wal.save(alone.hardState, alone.added, true, done));
  if (problem !== null) return err(`cannot write ${walFolder(config)}: ${problem.message}`);
  logger.info('forcing restart member', {
    'cluster-id': formatId(opened.clusterId),
    'local-member-id': formatId(opened.memberId),
    'wal-commit-index': walCommit,
    'commit-index': alone.hardState.commit,
  });
  return ok({ ...opened, entries: alone.entries, hardState: alone.hardState });
}

/** Returns the newest snapshot, or null if there is none. The log is then read from its beginning. */
async function newestSnapshot(
  config: EtcdConfig,
  disk: Disk,
  logger: Logger,
): Promise<Result<Snapshot | null, string>> {
  const [folder, snapshotFolder] = [walFolder(config), dirname(databasePath(config))];
  const { startsWithoutSnapFile } = config.release;
  if (!startsWithoutSnapFile && !(await disk.list(snapshotFolder)).some((name) => name.endsWith('.snap')))
    return ok(null);
  const known = await validSnapshots(disk, folder);
  if (!known.ok) return err(known.error.message);
  const loaded = await loadNewestSnapshot(disk, snapshotFolder, ({ metadata }) =>
    known.value.some(({ index, term }) => index === metadata.index && term === metadata.term),
  );
  for (const { path, reason } of loaded.broken) logger.warn('renamed a broken snapshot file', { path, error: reason });
  const { snapshot } = loaded;
  // The record of index 0 has no configuration, and neither have those of 3.4.
  const { index = 0, term = 0, confState = null } = known.value.at(-1) ?? {};
  if (startsWithoutSnapFile && confState !== null && index > (snapshot?.metadata.index ?? 0)) {
    logger.info('constructed a snapshot from WAL record', { 'snapshot-index': index });
    return ok({ data: null, metadata: { index, term, confState } });
  }
  if (snapshot === null) return ok(null);
  if (snapshot.data !== null && hasV2UserData(snapshot.data))
    return err('detected disallowed custom content in v2store for stage --v2-deprecation=write-only');
  logger.info('loaded snapshot', { 'snapshot-index': snapshot.metadata.index });
  return ok(snapshot);
}

/** Creates the log of a member that has none. */
async function begin(
  config: EtcdConfig,
  disk: Disk,
  logger: Logger,
  folder: string,
  options: WalOptions,
  peers: BootstrapPeers,
): Promise<Result<OpenedLog, string>> {
  const begun = await foundOrJoin(config, logger, peers);
  if (!begun.ok) return begun;
  const { memberId, clusterId, entries, hardState, joining } = begun.value;
  await syncDataDirectory(disk, config.dataDir);
  const metadata = encodeWalMetadata({ memberId, clusterId });
  try {
    // A founder that found an empty log at its next start would wait for a leader.
    const wal = await Wal.create(disk, folder, metadata, options, { hardState, entries });
    return ok({ memberId, clusterId, wal, hardState, entries, snapshot: null, restarted: false, joining });
  } catch (error) {
    return err(`cannot write ${folder}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/**
 * Makes a new data directory durable. The directory is an entry of its parent, so the parent is synced, too. A process that may write but
 * not read the parent cannot sync it. It relies on the file system, which usually writes such entries in order.
 */
async function syncDataDirectory(disk: Disk, dataDir: string): Promise<void> {
  await disk.syncDirectory(dataDir);
  await disk.syncDirectory(dirname(dataDir)).catch(() => undefined);
}
