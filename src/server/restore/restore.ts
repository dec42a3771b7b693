/**
 * Makes the data directory of a member out of a snapshot that `etcdctl snapshot save` has written. The member then starts as if it had just
 * founded its cluster, with the keys of the snapshot. All members of a cluster must be made out of the same one.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chmod, copyFile, open, readdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errnoCode, errnoText, pathErrorText } from '../../base/go/errno.ts';
import { goQuote } from '../../base/go/quote.ts';
import { nodeClock } from '../../base/node-ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { bootstrapNewCluster, type NewCluster } from '../cluster/bootstrap.ts';
import { parseInitialCluster, parsePeerUrls } from '../cluster/peer-urls.ts';
import { databasePath, walFolder } from '../member/paths.ts';
import { resolveHostOverDns } from '../peer/resolve-host.ts';
import { isCorruption } from '../storage/bolt/errors.ts';
import { nodeDisk } from '../storage/node-disk.ts';
import { bumpProblem, type RestoreLog, writeMember } from './new-member.ts';

export interface RestoreOptions {
  /** The path of the snapshot. */
  readonly snapshot: string;
  /** Accepts a file without a hash, such as a copy of a member's database, and checks none. */
  readonly skipsHash: boolean;
  readonly dataDir: string;
  /** Empty means the usual place in `dataDir`. */
  readonly walDir: string;
  /** The name of the member. */
  readonly name: string;
  /** These three are what the members are going to be told when they start. */
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: string;
  /**
   * By how much the revision grows; 0 leaves it. Clients that saw later revisions than the snapshot has must not see them again with other
   * content. So everything before the new revision then counts as compacted.
   */
  readonly bump: number;
}

export interface RestoreProblem {
  /** What is wrong: the file of the snapshot, data that are there already, or what is said about the cluster. */
  readonly type: 'snapshot' | 'data' | 'cluster';
  /** In etcd's words. */
  readonly text: string;
}

/** Hears nothing. */
const silentLog: RestoreLog = { info() {}, warn() {} };

export async function restoreMember(
  options: RestoreOptions,
  log: RestoreLog = silentLog,
): Promise<Result<void, RestoreProblem>> {
  // The revision of the snapshot is known only when the data directory exists. Most mistakes are found without it.
  const tooMuch = bumpProblem(0, options.bump);
  if (tooMuch !== null) return err({ type: 'data', text: tooMuch });
  const cluster = await foundedCluster(options, log);
  if (!cluster.ok) return err({ type: 'cluster', text: cluster.error });
  const { snapshot, dataDir } = options;
  const [database, wal] = [databasePath(options), walFolder(options)];
  if (!(await isEmpty(dataDir)))
    return err({ type: 'data', text: `data-dir ${goQuote(dataDir)} not empty or could not be read` });
  // A member whose start was refused may have made this directory, and left it empty.
  if (!(await isEmpty(wal))) return err({ type: 'data', text: `wal-dir ${goQuote(wal)} exists` });

  const fields = { path: snapshot, 'wal-dir': wal, 'data-dir': dataDir, 'snap-dir': dirname(database) };
  log.info('restoring snapshot', fields);
  const bytes = await databaseBytes(snapshot, options.skipsHash);
  if (!bytes.ok) return err({ type: 'snapshot', text: bytes.error });
  try {
    await nodeDisk.makeDirectory(dirname(database));
    await copyDatabase(snapshot, database, bytes.value);
    const written = await writeMember(database, wal, cluster.value, options.bump, log);
    if (!written.ok) return err({ type: 'data', text: written.error });
  } catch (error) {
    if (isCorruption(error)) return err({ type: 'snapshot', text: error.message });
    if (errnoCode(error) === null) throw error;
    return err({ type: 'data', text: pathErrorText(error) });
  }
  log.info('restored snapshot', fields);
  return ok(undefined);
}

/** Checks the options as a member does that founds a cluster. */
async function foundedCluster(options: RestoreOptions, log: RestoreLog): Promise<Result<NewCluster, string>> {
  const advertised = parsePeerUrls(options.initialAdvertisePeerUrls.split(','));
  if (!advertised.ok) return advertised;
  const members = parseInitialCluster(options.initialCluster);
  if (!members.ok) return members;
  const config = {
    name: options.name,
    initialCluster: members.value,
    token: options.initialClusterToken,
    advertisePeerUrls: advertised.value,
    // The process may have nothing else to wait for between two tries, and must not end then.
    resolveHost: resolveHostOverDns(nodeClock, log),
  };
  const founded = await bootstrapNewCluster(config, async () => []);
  if (!founded.ok) return founded;
  if ('remotes' in founded.value) throw new Error('a cluster without running members cannot be joined');
  return ok(founded.value);
}

async function isEmpty(folder: string): Promise<boolean> {
  if (!(await nodeDisk.exists(folder))) return true;
  return readdir(folder).then(
    (names) => names.length === 0,
    () => false,
  );
}

/** The size of the SHA-256 that `etcdctl snapshot save` appends. */
const hashBytes = 32;
/** Databases consist of whole pages, so a file with a hash does not end at a multiple of this. */
const sectorBytes = 512;

/** Checks the hash at the end of a snapshot. Resolves to the size of the database before it. */
export async function databaseBytes(path: string, skipsHash: boolean): Promise<Result<number, string>> {
  try {
    const { size } = await stat(path);
    if (size < hashBytes) return err(`seek ${path}: invalid argument`);
    const hasHash = size % sectorBytes === hashBytes;
    if (skipsHash) return ok(hasHash ? size - hashBytes : size);
    if (!hasHash) return err('snapshot missing hash but --skip-hash-check=false');
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(path, { end: size - hashBytes - 1 })) hash.update(chunk as Buffer);
    const found = hash.digest();
    const expected = Buffer.alloc(hashBytes);
    const file = await open(path);
    await file.read(expected, 0, hashBytes, size - hashBytes).finally(() => file.close());
    if (found.equals(expected)) return ok(size - hashBytes);
    return err(`expected sha256 [${expected.join(' ')}], got [${found.join(' ')}]`);
  } catch (error) {
    if (errnoCode(error) === null) throw error;
    return err(`open ${path}: ${errnoText(error)}`);
  }
}

async function copyDatabase(from: string, to: string, bytes: number): Promise<void> {
  await copyFile(from, to);
  await chmod(to, 0o600);
  await using file = await open(to, 'r+');
  await file.truncate(bytes);
  await file.sync();
}
