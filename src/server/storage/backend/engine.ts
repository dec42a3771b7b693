/**
 * Owns the open database file, and does all the work on it that takes more than one turn: commits, hashes and defragmentation. The file is
 * opened once, so none of this but a defragmentation needs its path or another descriptor.
 *
 * `prepare` comes first. It, `commit`, `defragment`, `leave` and `close` must run one at a time. Reads, snapshots and hashes need not wait.
 */
import { dirname } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { BoltDb, type BoltOptions } from '../bolt/db.ts';
import { CorruptDatabaseError } from '../bolt/errors.ts';
import type { Meta } from '../bolt/meta.ts';
import { PageSums } from '../bolt/page-sums.ts';
import { SumsKeeper } from '../bolt/sums-keeper.ts';
import { removeSumsLog, type SumsEnd } from '../bolt/sums-log.ts';
import type { Release } from '../directory-lock.ts';
import type { OpenSnapshot } from './backend.ts';
import { type Batch, commitBatches, createBuckets } from './commit.ts';
import { CommittedView, type FileState } from './committed-view.ts';
import { copyDatabase, removeLeftover, temporaryPath } from './defragment.ts';
import { fileSnapshot } from './file-snapshot.ts';
import { hashDatabase } from './hash.ts';
import { SharedFile } from './shared-file.ts';

/** The size of the page cache for commits. They change the ends of buckets again and again, and read other pages only once. */
const commitCacheBytesMax = 16 * 1024 * 1024;

export interface EngineOptions extends Required<Pick<BoltOptions, 'initialMapBytes' | 'turn'>> {
  readonly disk: Disk;
  readonly path: string;
  /** The size of the page cache of `view`. */
  readonly cacheBytesMax: number;
  /** The path of the log of page checksums. Null means that pages are not checked. */
  readonly sumsPath: string | null;
  /** Called if that log cannot be written any more. */
  onSumsLost(error: Error): void;
  /** Locks a file against other processes. Rejects if it cannot. */
  lock(path: string): Promise<Release>;
}

/** A database file that is locked and open for writing. */
export interface OpenFile {
  readonly file: DiskFile;
  readonly unlock: Release;
  readonly meta: Meta;
  readonly sums: PageSums | null;
  /** Where the log of checksums continues, or null if it must be started again. */
  readonly sumsEnd: SumsEnd | null;
}

export class StorageEngine {
  /** Called for each damaged page that is found, before the operation that found it fails. */
  onCorrupt: (error: CorruptDatabaseError) => void = () => undefined;
  readonly #options: EngineOptions;
  readonly #sumsEnd: SumsEnd | null;
  #view: CommittedView;
  #unlock: Release;
  #keeper: SumsKeeper | null;
  /** Null until `prepare` has read the whole file. */
  #walked: BoltDb | null = null;
  /** Whether another file has this one's name, or is about to. */
  #hasLeft = false;

  /** Takes over the file and its lock. */
  constructor(options: EngineOptions, { file, unlock, meta, sums, sumsEnd }: OpenFile) {
    const size = meta.highWater * meta.pageSize;
    this.#options = options;
    this.#sumsEnd = sumsEnd;
    this.#view = this.#viewOf(file, { meta, size, inUse: size }, sums);
    this.#unlock = unlock;
    this.#keeper = sums === null ? null : new SumsKeeper(sums, options.onSumsLost);
  }

  /** The state of the last commit. It moves on before the next commit begins, so its pages are never overwritten. */
  get view(): CommittedView {
    return this.#view;
  }

  get #db(): BoltDb {
    invariant(this.#walked !== null, 'the engine is prepared first');
    return this.#walked;
  }

  /** Reads the whole file, which checks it and finds its free pages, and creates missing buckets. */
  async prepare(): Promise<void> {
    const { disk, path, sumsPath } = this.#options;
    const { file } = this.#view.shared;
    await removeLeftover(disk, path);
    const db = await BoltDb.over(disk, path, file, this.#boltOptions(this.#keeper));
    this.#walked = db;
    // All pages have been read by now, so the checksums cover all of them.
    if (sumsPath !== null) {
      const identity = await file.identity();
      if (this.#sumsEnd === null) await this.#keeper?.begin(disk, sumsPath, identity, db.lastCommit());
      else await this.#keeper?.resume(disk, sumsPath, identity, this.#sumsEnd);
    }
    const written = await createBuckets(db);
    this.#view.moveTo(stateOf(db), written);
  }

  /** Commits batches in one transaction. `onVisible` is called at the moment from which `view` shows them. */
  async commit(batches: readonly Batch[], onVisible: () => void): Promise<void> {
    const written = await commitBatches(this.#db, batches, this.#options.turn);
    this.#view.moveTo(stateOf(this.#db), written);
    onVisible();
  }

  /** Takes a snapshot of the last commit. Its pages are not reused until it is released. */
  snapshot(onReleased: () => void): OpenSnapshot {
    const db = this.#db;
    const { shared, sums } = this.#view;
    const tx = db.beginRead();
    const checked = { used: db.usedPages(), sums, onCorrupt: this.#foundCorrupt };
    return fileSnapshot(this.#options.path, shared.use(), stateOf(db), checked, () => {
      tx.close();
      onReleased();
    });
  }

  /** Hashes the last commit. A defragmentation meanwhile leaves the old file open for that. */
  async hash(): Promise<number> {
    const shared = this.#view.shared.use();
    try {
      return await this.#db.read(hashDatabase);
    } catch (error) {
      if (error instanceof CorruptDatabaseError) this.onCorrupt(error);
      throw error;
    } finally {
      await shared.release();
    }
  }

  /**
   * Replaces the file by a copy without free pages, atomically. An error as the result means that nothing has changed. After a rejection,
   * nobody knows which of the files has the name, and nothing may be committed any more.
   */
  async defragment(): Promise<Result<void, unknown>> {
    const { disk, path, sumsPath, lock, onSumsLost } = this.#options;
    if (this.#hasLeft) return err(new Error(`a snapshot is replacing ${path}: defragment it afterwards`));
    const temporary = temporaryPath(path);
    const keeper = sumsPath === null ? null : new SumsKeeper(new PageSums(), onSumsLost);
    const { pageSize } = this.#db.lastCommit();
    let copy: BoltDb | null = null;
    let unlock: Release;
    try {
      copy = await BoltDb.open(disk, temporary, { ...this.#boltOptions(keeper), pageSize });
      await copyDatabase(this.#db, copy);
      // From its new name on, other processes could lock the copy first.
      unlock = await lock(temporary);
    } catch (error) {
      await copy?.close().catch(() => undefined);
      await removeLeftover(disk, path).catch(() => undefined);
      if (error instanceof CorruptDatabaseError) this.onCorrupt(error);
      return err(error);
    }
    const old = { shared: this.#view.shared, unlock: this.#unlock, keeper: this.#keeper };
    const { file } = copy.pages();
    // Both files have the same content, so reads may move to the copy before it has the name.
    this.#walked = copy;
    this.#view = this.#viewOf(file, stateOf(copy), keeper?.sums ?? null);
    this.#unlock = unlock;
    this.#keeper = keeper;
    try {
      await this.#dropSums(old.keeper);
      await disk.rename(temporary, path);
      await disk.syncDirectory(dirname(path));
    } finally {
      await old.shared.release();
      await old.unlock();
    }
    copy.renamed(path);
    if (sumsPath !== null) await keeper?.begin(disk, sumsPath, await file.identity(), copy.lastCommit());
    return ok(undefined);
  }

  /** See Backend.leaveFile. */
  leave(): Promise<void> {
    this.#hasLeft = true;
    return this.#dropSums(this.#keeper);
  }

  /** Releases the lock. The file stays open as long as a snapshot reads it. */
  async close(): Promise<void> {
    await this.#keeper?.close();
    await this.#view.shared.release();
    await this.#unlock();
  }

  /** Durably removes the log of checksums, before another file takes the name of the one that it describes. */
  async #dropSums(keeper: SumsKeeper | null): Promise<void> {
    const { disk, sumsPath } = this.#options;
    await keeper?.close();
    if (sumsPath !== null) await removeSumsLog(disk, sumsPath);
  }

  #viewOf(file: DiskFile, state: FileState, sums: PageSums | null): CommittedView {
    const { path, cacheBytesMax } = this.#options;
    const view = new CommittedView(path, new SharedFile(file), state, cacheBytesMax, sums);
    view.onCorrupt = this.#foundCorrupt;
    return view;
  }

  #boltOptions(keeper: SumsKeeper | null): BoltOptions {
    const { initialMapBytes, turn } = this.#options;
    return { cacheBytesMax: commitCacheBytesMax, initialMapBytes, turn, ...(keeper !== null && { sums: keeper }) };
  }

  readonly #foundCorrupt = (error: CorruptDatabaseError): void => this.onCorrupt(error);
}

function stateOf(db: BoltDb): FileState {
  const meta = db.lastCommit();
  // Pages that wait for a reader to end count as free. etcd, too, counts them after its next transaction has released them.
  const inUse = db.inUse() - db.freePages().pendingCount * meta.pageSize;
  return { meta, size: db.size(), inUse };
}
