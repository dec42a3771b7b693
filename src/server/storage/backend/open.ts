/** Opens the member's database: the file, the engine that writes it, and the lock that keeps other processes out. */
import { basename, dirname, join } from 'node:path';
import type { Clock, Disk } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { defaultPageSize } from '../bolt/db.ts';
import { createDatabase, readMeta } from '../bolt/file.ts';
import { removeSumsLog } from '../bolt/sums-log.ts';
import { openSums } from '../bolt/sums-open.ts';
import type { LockError, Release } from '../directory-lock.ts';
import { type Backend, bucketNames, type TimedAction } from './backend.ts';
import { StorageEngine } from './engine.ts';
import { BackendHost } from './host.ts';

export interface BackendOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** The path of the file, etcd's `member/snap/db`. Its directory must exist. */
  readonly path: string;
  /** A large commit awaits this between its steps, so that the member can do other work. Default: it does not pause. */
  readonly turn?: () => Promise<void>;
  /** --backend-batch-interval. Default, also for 0: 100 ms. */
  readonly batchIntervalMs?: number;
  /** --backend-batch-limit, in puts and deletes. Default, also for 0: 10,000. */
  readonly batchLimit?: number;
  /** The most uncommitted bytes before the backend is full. Default 64 MiB: about a second of puts at full load. */
  readonly pendingBytesMax?: number;
  /** The size of the page cache for reads. Default 64 MiB. Commits have another 16 MiB. */
  readonly cacheBytesMax?: number;
  /** bbolt's InitialMmapSize, which determines how the file grows. Default 10 GiB, as in etcd. */
  readonly initialMapBytes?: number;
  /**
   * Where the checksums of the file's pages are kept, see `pageSumsPath`. Default, also for null: there are none, and pages are not
   * checked.
   */
  readonly sumsPath?: string | null;
  /** Called when checksums that were kept are discarded or can no longer be written. */
  readonly onSums?: (news: SumsNews) => void;
  /** Called at the end of each measured action. */
  readonly onTimed?: (action: TimedAction, tookMs: number) => void;
  /** The page size of a new file. Default 4096. */
  readonly pageSize?: number;
  /** Keeps other processes from opening the file, like etcd's own lock. Default: no lock, for disks that only this process uses. */
  readonly lock?: (path: string) => Promise<Result<Release, LockError>>;
}

export type SumsNews =
  /** Another program has written to the database, or power was lost. The pages are assumed to be sound as they are now. */
  | { readonly type: 'discarded'; readonly path: string }
  /**
   * The checksums cannot be written any more. Pages are still checked until the member ends, and are assumed to be sound at its next start.
   */
  | { readonly type: 'lost'; readonly path: string; readonly reason: string };

/**
 * Returns the path of the checksums for a database. They lie beside the folder of etcd's `db`, because etcd warns of unknown files in that
 * folder and in the data directory itself.
 */
export function pageSumsPath(databasePath: string): string {
  return join(dirname(dirname(databasePath)), `${basename(databasePath)}.sums`);
}

const defaults = {
  batchIntervalMs: 100,
  batchLimit: 10_000,
  pendingBytesMax: 64 * 1024 * 1024,
  cacheBytesMax: 64 * 1024 * 1024,
  initialMapBytes: 10 * 1024 * 1024 * 1024,
};

/**
 * Opens the file, or creates one. Resolves as soon as it can be read. Meanwhile the engine walks through the whole file and creates
 * missing buckets. The error names the file and the problem: it is locked, it is not a database, or the operating system's error. Problems
 * that only the walk finds are reported by `onFailed`, and by `commit`, which waits for the walk.
 */
export async function openBackend(options: BackendOptions): Promise<Result<Backend, string>> {
  const opened: (() => Promise<void>)[] = [];
  try {
    // As in bbolt, an empty file counts as missing.
    if ((await sizeOf(options.disk, options.path)) === 0) await create(options);
    const { clock, path, pendingBytesMax = defaults.pendingBytesMax, onTimed: timed = () => undefined } = options;
    const batchIntervalMs = options.batchIntervalMs || defaults.batchIntervalMs;
    const batchLimit = options.batchLimit || defaults.batchLimit;
    const engine = await openEngine(options, opened);
    return ok(new BackendHost({ clock, path, batchIntervalMs, batchLimit, pendingBytesMax, timed }, engine));
  } catch (error) {
    for (const close of opened.reverse()) await close().catch(() => undefined);
    return err(error instanceof Error ? error.message : String(error));
  }
}

/** Adds to `opened` what must be closed if this or a later step fails. */
async function openEngine(options: BackendOptions, opened: (() => Promise<void>)[]): Promise<StorageEngine> {
  const { disk, path, sumsPath = null, onSums, turn = () => Promise.resolve() } = options;
  const { initialMapBytes = defaults.initialMapBytes, cacheBytesMax = defaults.cacheBytesMax } = options;
  const lock = (file: string) => takeLock(file, options.lock);
  const unlock = await lock(path);
  opened.push(unlock);
  const file = await disk.open(path, 'readWrite');
  opened.push(() => file.close());
  const meta = await readMeta(file, path);
  const kept = sumsPath === null ? null : await openSums(disk, sumsPath, file, meta);
  if (sumsPath !== null && kept?.isForeign) onSums?.({ type: 'discarded', path: sumsPath });
  const onSumsLost = ({ message }: Error) => onSums?.({ type: 'lost', path: sumsPath ?? '', reason: message });
  return new StorageEngine(
    { disk, path, initialMapBytes, turn, cacheBytesMax, sumsPath, onSumsLost, lock },
    { file, unlock, meta, sums: kept?.sums ?? null, sumsEnd: kept?.end ?? null },
  );
}

/** Resolves to 0 if there is no such file. */
async function sizeOf(disk: Disk, path: string): Promise<number> {
  if (!(await disk.exists(path))) return 0;
  const file = await disk.open(path, 'read');
  const bytes = await file.size();
  await file.close();
  return bytes;
}

/** The file has its buckets from the start, because etcd's tools fail on one that is left without them. */
async function create({ disk, path, pageSize, sumsPath = null }: BackendOptions): Promise<void> {
  if (sumsPath !== null) await removeSumsLog(disk, sumsPath);
  await createDatabase(disk, path, pageSize ?? defaultPageSize, bucketNames);
}

async function takeLock(path: string, lock: BackendOptions['lock']): Promise<Release> {
  if (lock === undefined) return async () => undefined;
  const locked = await lock(path);
  if (locked.ok) return locked.value;
  throw new Error(
    locked.error.type === 'held'
      ? `the database ${path} is in use by another process, perhaps another etcd: stop it first`
      : locked.error.message,
  );
}
