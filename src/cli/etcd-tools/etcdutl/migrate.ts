/** `etcdutl migrate`: changes the database of a member that does not run, so that another version of etcd can open it. */

import { dirname } from 'node:path';
import { goQuote } from '../../../base/go/quote.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { decodeLoggedRequest } from '../../../etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../../etcd/proto/raftpb.ts';
import type { Release } from '../../../etcd/releases.ts';
import { isBefore, minorVersion, shortVersion } from '../../../server/cluster/versions.ts';
import { databasePath, walFolder } from '../../../server/member/paths.ts';
import type { Backend } from '../../../server/storage/backend/backend.ts';
import { nodeDisk } from '../../../server/storage/node-disk.ts';
import {
  deleteStorageVersion,
  putStorageVersion,
  readMark,
  readStorageVersion,
} from '../../../server/storage/schema/meta.ts';
import { loadNewestSnapshot } from '../../../server/storage/snapshot/snapshot-files.ts';
import { readLog, validSnapshots } from '../../../server/storage/wal/read.ts';
import { badArguments, exitCode, Failure } from '../cobra/failure.ts';
import { Log } from '../cobra/log.ts';
import type { Call } from '../cobra/program.ts';
import { fileFailure, openDatabase } from './files.ts';

/** The first version that a database records. */
const firstNoted = '3.6.0';
/** The version of a database that records none. */
const unnoted = '3.5.0';

type Folders = { readonly dataDir: string; readonly walDir: string };

export async function migrate({ parsed, host, release }: Call): Promise<void> {
  const target = targetVersion(String(parsed.values['target-version']));
  const folders = { dataDir: String(parsed.values['data-dir']), walDir: '' };
  const log = new Log(host, 'console', 'etcdutl/migrate.ts');
  const path = databasePath(folders);
  const database = await openDatabase(path);
  try {
    const current = currentVersion(database, log);
    if (current === target) {
      log.info('storage version up-to-date', { 'storage-version': shortVersion(current) });
      return;
    }
    const checked = await checkMigration(current, target, folders, release);
    if (!checked.ok) {
      if (parsed.values['force'] !== true) throw new Failure(exitCode.failed, checked.error);
      log.info('normal migrate failed, trying with force', { error: checked.error });
    }
    await setVersion(database, target).catch((error: unknown) => {
      throw fileFailure('write', path, error);
    });
    log.info('updated storage version', { 'new-storage-version': target });
  } finally {
    await database.close();
  }
}

function targetVersion(text: string): string {
  if (text.split('.').length !== 2)
    throw badArguments(`wrong target version format, expected "X.Y", got ${goQuote(text)}`);
  const version = minorVersion(`${text}.0`);
  if (version === null) {
    const wrong = text.split('.').find((part) => !/^\d+$/.test(part)) ?? text;
    throw badArguments(`failed to parse target version: strconv.ParseInt: parsing ${goQuote(wrong)}: invalid syntax`);
  }
  if (isBefore(version, unnoted))
    throw badArguments(`target version "${shortVersion(version)}" not supported. Minimal "3.5"`);
  return version;
}

function currentVersion(database: Backend, log: Log): string {
  const noted = readStorageVersion(database);
  if (noted !== null) return noted;
  if (readMark(database).term !== 0) return unnoted;
  log.error('failed to detect storage version. Please make sure you are using data dir from etcd v3.5 and older');
  throw new Failure(exitCode.failed, 'missing term information');
}

/** Checks that there is a way from one version to the other, and that the log allows it. */
async function checkMigration(
  current: string,
  target: string,
  folders: Folders,
  release: Release,
): Promise<Result<void, string>> {
  const noPlan = (reason: string) => err(`cannot create migration plan: ${reason}`);
  if (current[0] !== target[0]) return noPlan('changing major storage version is not supported');
  const unknown = [current, target].find((version) => isBefore(release.version, version));
  if (unknown !== undefined) return noPlan(`version "${unknown}" is not supported`);
  const needed = await logVersion(folders);
  if (!isBefore(target, current) || needed === null || !isBefore(target, needed)) return ok(undefined);
  return err(
    `cannot downgrade storage, WAL contains newer entries, as the target version (${target}) is lower than the version (${needed}) detected from WAL logs`,
  );
}

/** Returns the newest version that an entry in the log requires, or null if all suit any version. Reads only what follows the last snapshot. */
async function logVersion(folders: Folders): Promise<string | null> {
  const folder = walFolder(folders);
  const known = await validSnapshots(nodeDisk, folder);
  if (!known.ok) throw new Failure(exitCode.failed, `failed to get the latest snapshot: ${known.error.message}`);
  const { snapshot } = await loadNewestSnapshot(nodeDisk, dirname(databasePath(folders)), ({ metadata }) =>
    known.value.some(({ index, term }) => index === metadata.index && term === metadata.term),
  );
  const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  const log = await readLog(nodeDisk, folder, { index, term });
  if (!log.ok) throw new Failure(exitCode.failed, `failed to open wal: ${log.error.message}`);
  const versions = log.value.entries.flatMap(versionsOf);
  return versions.reduce<string | null>((most, one) => (most === null || isBefore(most, one) ? one : most), null);
}

/** Only the entry that tests of downgrades write needs a version above 3.5: that which it names, and 3.6, which introduced it. */
function versionsOf({ type, data }: Entry): readonly string[] {
  if (type !== entryType.normal || data === null || data.length === 0) return [];
  const { body } = decodeLoggedRequest(data);
  return body.type === 'downgradeVersionTest' ? [body.request.ver, firstNoted] : [];
}

async function setVersion(database: Backend, version: string): Promise<void> {
  if (isBefore(version, firstNoted)) deleteStorageVersion(database);
  else putStorageVersion(database, version);
  const { index, term } = readMark(database);
  database.mark(index, term);
  await database.commit();
}
