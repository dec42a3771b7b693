/** Opens the member's database: the file, the engine that writes it, and the lock that keeps other processes out. */
import { basename, dirname, join } from 'node:path';
import type { Clock, Disk } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { defaultPageSize } from '../bolt/db.ts';
import { createDatabase, readMeta } from '../bolt/file.ts';
import { removeSumsLog } from '../bolt/sums-log.ts';
import { openSums } from '../bolt/sums-open.ts';
import type { LockError, Release } from '../directory-lock.ts';
import { DiskFaults } from '../disk-faults.ts';
import { type Backend, bucketNames, type TimedAction } from './backend.ts';
import { CommittedView } from './committed-view.ts';
import { BackendHost } from './host.ts';
import { type Defer, InProcessLink } from './in-process-link.ts';
import type { EngineLink } from './messages.ts';
import { MovingLink } from './moving-link.ts';
import { SharedFile } from './shared-file.ts';
import { WorkerLink } from './worker-link.ts';

export interface BackendOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** The path of the file, etcd's `member/snap/db`. Its directory must exist. */
  readonly path: string;
  /**
   * The script of a worker thread, to which the engine moves when there is much to write; see `bundledWorkerScript`. It uses Node's file
   * system. Default, also for null: the engine stays in this thread.
   */
  readonly workerScript?: string | null;
  /** Controls faults of the thread's disk (DiskFaults.shared). */
  readonly diskFaults?: SharedArrayBuffer;
  /** --unsafe-no-fsync for the thread's disk. Default: false. */
  readonly isUnsynced?: boolean;
  /** Decides when a reply of an engine in this thread arrives. Default: in a microtask. */
  readonly defer?: Defer;
  /** --backend-batch-interval. Default, also for 0: 100 ms. */
  readonly batchIntervalMs?: number;
  /** --backend-batch-limit, in puts and deletes. Default, also for 0: 10,000. */
  readonly batchLimit?: number;
  /** The most uncommitted bytes before the backend is full. Default 64 MiB: about a second of puts at full load. */
  readonly pendingBytesMax?: number;
  /** The size of the page cache for reads. Default 64 MiB. The engine has another 16 MiB. */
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
 * Opens the file, or creates one. Resolves as soon as it can be read. Meanwhile the engine starts, walks through the whole file and creates
 * missing buckets. The error names the file and the problem: it is locked, it is not a database, or the operating system's error. Problems
 * that only the walk finds are reported by `onFailed`, and by `commit`, which waits for the walk.
 */
export async function openBackend(options: BackendOptions): Promise<Result<Backend, string>> {
  const opened: (() => Promise<void>)[] = [];
  try {
    const bytes = await sizeOf(options.disk, options.path);
    const link = linkFor(options, bytes);
    opened.push(() => link.end());
    // As in bbolt, an empty file counts as missing. A member of a new cluster has no time for the engine until there is a leader.
    if (bytes === 0) await create(options);
    else link.start();
    return ok(await openThrough(link, options, opened));
  } catch (error) {
    for (const close of opened.reverse()) await close().catch(() => undefined);
    return err(error instanceof Error ? error.message : String(error));
  }
}

function linkFor(options: BackendOptions, fileBytes: number): EngineLink {
  const { disk, workerScript = null, defer = queueMicrotask, diskFaults: faults = null, isUnsynced = false } = options;
  if (workerScript === null) return new InProcessLink(disk, defer);
  const places = {
    here: () => new InProcessLink(faults === null ? disk : new DiskFaults(faults).wrap(disk), defer),
    thread: () => new WorkerLink(workerScript, { faults, isUnsynced }),
  };
  return new MovingLink(places, fileBytes);
}

async function openThrough(
  link: EngineLink,
  options: BackendOptions,
  opened: (() => Promise<void>)[],
): Promise<BackendHost> {
  const { disk, clock, path, initialMapBytes = defaults.initialMapBytes, sumsPath = null, onSums } = options;
  const timed = options.onTimed ?? (() => undefined);
  const { lock } = options;
  const unlock = await takeLock(path, lock);
  opened.push(unlock);
  const file = await disk.open(path, 'read');
  opened.push(() => file.close());
  const meta = await readMeta(file, path);
  const size = meta.highWater * meta.pageSize;
  const cacheBytesMax = options.cacheBytesMax ?? defaults.cacheBytesMax;
  const kept = sumsPath === null ? null : await openSums(disk, sumsPath, file, meta);
  if (sumsPath !== null && kept?.isForeign) onSums?.({ type: 'discarded', path: sumsPath });
  const state = { meta, size, inUse: size };
  const view = new CommittedView(path, new SharedFile(file), state, cacheBytesMax, kept?.sums ?? null);
  const batchIntervalMs = options.batchIntervalMs || defaults.batchIntervalMs;
  const batchLimit = options.batchLimit || defaults.batchLimit;
  const sumsLost = (reason: string) => onSums?.({ type: 'lost', path: sumsPath ?? '', reason });
  const { pendingBytesMax = defaults.pendingBytesMax } = options;
  const batches = { batchIntervalMs, batchLimit, pendingBytesMax };
  const lockAnother = lock === undefined ? null : (another: string) => takeLock(another, lock);
  const hostOptions = { disk, clock, path, ...batches, cacheBytesMax, lock: lockAnother, sumsLost, timed };
  const host = new BackendHost(hostOptions, link, view, unlock);
  const sums =
    sumsPath === null || kept === null ? null : { path: sumsPath, buffers: kept.sums.buffersFrom(0), end: kept.end };
  link.send({ type: 'open', options: { path, initialMapBytes, sums, isLocked: lock !== undefined } });
  return host;
}

/** Resolves to 0 if there is no such file. */
async function sizeOf(disk: Disk, path: string): Promise<number> {
  if (!(await disk.exists(path))) return 0;
  const file = await disk.open(path, 'read');
  const bytes = await file.size();
  await file.close();
  return bytes;
}

/** An engine without a script creates the buckets at once. Any other starts later, and etcd's tools fail on a file that is left without them. */
async function create({ disk, path, pageSize, sumsPath = null, workerScript = null }: BackendOptions): Promise<void> {
  if (sumsPath !== null) await removeSumsLog(disk, sumsPath);
  await createDatabase(disk, path, pageSize ?? defaultPageSize, workerScript === null ? [] : bucketNames);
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
