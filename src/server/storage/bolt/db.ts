/**
 * A bbolt database, as etcd uses it: buckets of sorted keys in one file. Pages are never overwritten while the state of the last commit
 * needs them. A commit writes changed pages elsewhere and syncs. Then it writes one of the two metas, which says where the tree now begins,
 * and syncs again. The list of free pages is kept only in memory, as etcd configures bbolt, and `open` rebuilds it.
 *
 * Only one process may have the file open, which a lock must ensure. A failed write or sync makes the database fail permanently.
 */
import { dirname } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import type { Work } from '../../../base/async/work.ts';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import { BoltUsageError, CorruptDatabaseError } from './errors.ts';
import { createDatabase, readMeta, readMetaPages, settle } from './file.ts';
import { FreePages, PageSet } from './free-pages.ts';
import { type FileSize, grown, mapBytesFor } from './growth.ts';
import { encodeMetaPage, type Meta } from './meta.ts';
import type { Span } from './node.ts';
import { PageWriter, type WrittenPage } from './page-writer.ts';
import { Pager } from './pager.ts';
import { ReadTx } from './read-tx.ts';
import type { SumsKeeper } from './sums-keeper.ts';
import { walkTree } from './walk.ts';
import { writePages } from './write-pages.ts';
import { type Committer, WriteTx } from './write-tx.ts';

export interface BoltOptions {
  /** The page size of a new file in bytes: a power of two, at least 1024. Default 4096. An existing file has its own. */
  readonly pageSize?: number;
  /** The size of the page cache in bytes. Default 64 MiB. */
  readonly cacheBytesMax?: number;
  /** bbolt's InitialMmapSize, which determines how the file grows. etcd uses 10 GiB. Default 0. */
  readonly initialMapBytes?: number;
  /** Checks the pages that are read, and records those that are written. Default: pages are not checked. */
  readonly sums?: SumsKeeper;
  /** Changes nothing. The file must exist, and no write transaction may begin. Default false. */
  readonly isReadOnly?: boolean;
  /** A large commit awaits this between its steps. Default: it does not pause. */
  readonly turn?: () => Promise<void>;
}

export const defaultPageSize = 4096;
const defaultCacheBytes = 64 * 1024 * 1024;

export class BoltDb {
  readonly #pager: Pager;
  readonly #free: FreePages;
  readonly #sums: SumsKeeper | null;
  readonly #turn: BoltOptions['turn'];
  /** Pages that the commit in progress has allocated. */
  #allocated: number[] = [];
  #meta: Meta;
  #fileSize: FileSize;
  /** The number of open read transactions, by the commit whose state they see. */
  readonly #readers = new Map<number, number>();
  #writing = false;
  #syncs = true;
  #committing: Promise<unknown> = Promise.resolve();
  #failure: Error | null = null;
  #closed = false;

  private constructor(pager: Pager, meta: Meta, free: FreePages, fileSize: FileSize, options: BoltOptions) {
    this.#sums = options.sums ?? null;
    this.#turn = options.turn;
    this.#pager = pager;
    this.#meta = meta;
    this.#free = free;
    this.#fileSize = fileSize;
  }

  /**
   * Opens the database in the file, or creates one that appears completely or not at all. The whole file is read once, to find the free
   * pages, which also checks it. Its content is durable when the promise resolves. Rejects with a CorruptDatabaseError that names the page,
   * or with the operating system's error.
   */
  static async open(disk: Disk, path: string, options: BoltOptions = {}): Promise<BoltDb> {
    const { isReadOnly = false, pageSize = defaultPageSize } = options;
    const file = isReadOnly ? await disk.open(path, 'read') : await openOrCreate(disk, path, pageSize);
    try {
      return await BoltDb.over(disk, path, file, options);
    } catch (error) {
      await file.close().catch(() => undefined);
      throw error;
    }
  }

  /** Does the same with a file that is open already. The file stays open if this rejects. */
  static async over(disk: Disk, path: string, file: DiskFile, options: BoltOptions): Promise<BoltDb> {
    const { isReadOnly = false, cacheBytesMax = defaultCacheBytes, initialMapBytes = 0 } = options;
    // The process that gave the file its name may have been killed before that was durable.
    if (!isReadOnly) await disk.syncDirectory(dirname(path));
    const meta = await readMeta(file, path);
    const metas = await readMetaPages(file, meta);
    const fileBytes = await file.size();
    const sums = options.sums?.sums ?? null;
    sums?.reserve(meta.highWater);
    const pager = new Pager(path, file, meta.pageSize, meta.highWater, cacheBytesMax, sums);
    const free = new FreePages(await usedPages(pager, meta), meta.highWater);
    if (!isReadOnly) await settle(file, metas);
    const mapBytes = mapBytesFor(Math.max(fileBytes, initialMapBytes));
    return new BoltDb(pager, meta, free, { fileBytes, mapBytes }, options);
  }

  /** Returns the size of a snapshot in bytes: all pages up to the last one in use. The file is larger, because it grows in steps. */
  size(): number {
    return this.#meta.highWater * this.#meta.pageSize;
  }

  /** Returns how many bytes of `size` are in use. */
  inUse(): number {
    return this.size() - this.#free.freeCount * this.#meta.pageSize;
  }

  lastCommit(): Meta {
    return this.#meta;
  }

  /** Returns a view of the last commit. Its pages are kept until it is closed, which may make the file grow. So close it soon. */
  beginRead(): ReadTx {
    this.#assertUsable();
    const { txid } = this.#meta;
    this.#readers.set(txid, (this.#readers.get(txid) ?? 0) + 1);
    return new ReadTx(this.#pager, this.#meta, () => {
      const left = (this.#readers.get(txid) ?? 0) - 1;
      if (left > 0) this.#readers.set(txid, left);
      else this.#readers.delete(txid);
    });
  }

  /** Runs `action` with a read transaction, and closes that afterwards. */
  async read<T>(action: (tx: ReadTx) => T | Promise<T>): Promise<T> {
    const tx = this.beginRead();
    try {
      return await action(tx);
    } finally {
      tx.close();
    }
  }

  /** Begins a write transaction. Throws if another one is open: there can be only one at a time. */
  beginWrite(): WriteTx {
    this.#assertUsable();
    if (this.#writing) throw new BoltUsageError('a write transaction is open');
    this.#writing = true;
    this.#free.release([...this.#readers.keys()]);
    return new WriteTx(this.#pager, this.#meta, this.#committer);
  }

  /** Returns the pages that the state of the last commit uses, even while another commit is in progress. */
  usedPages(): PageSet {
    return this.#free.usedAt(this.#meta.txid, this.#meta.highWater, this.#allocated);
  }

  /** Returns the free pages. */
  freePages(): FreePages {
    return this.#free;
  }

  pages(): Pager {
    return this.#pager;
  }

  /** Makes commits not durable until `syncAgain`. For a file that is not needed after a crash. */
  suspendSync(): void {
    this.#syncs = false;
  }

  /** Resolves when all commits so far are durable. From now on, every commit is durable again. */
  async syncAgain(): Promise<void> {
    this.#syncs = true;
    await this.#pager.file.sync();
  }

  /** Returns the identity of the file, see DiskFile. */
  identity(): Promise<string> {
    return this.#pager.file.identity();
  }

  /** Records that the file was renamed. The open file stays the same. */
  renamed(path: string): void {
    this.#pager.path = path;
  }

  /** Closes the file when the commit in progress is done. Transactions that are still open fail from then on. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#committing.catch(() => undefined);
    await this.#sums?.close();
    await this.#pager.file.close();
  }

  #assertUsable(): void {
    if (this.#failure !== null) throw this.#failure;
    if (this.#closed) throw new BoltUsageError(`database ${this.#pager.path} is closed`);
  }

  readonly #committer: Committer = {
    commit: (discarded, write, rootSequence) => {
      this.#assertUsable();
      const committing = this.#commit(discarded, write, rootSequence);
      this.#committing = committing;
      return committing;
    },
    release: () => {
      this.#writing = false;
    },
  };

  async #commit(
    discarded: readonly Span[],
    write: (writer: PageWriter) => Work<number>,
    rootSequence: bigint,
  ): Promise<readonly Span[]> {
    try {
      const txid = this.#meta.txid + 1;
      const writer = new PageWriter(this.#writeTarget(txid), this.#meta.highWater);
      const root = await this.#inSteps(write(writer));
      this.#free.free([...writer.replaced, ...discarded, ...(await this.#writtenFreelist())], txid);
      const { pageSize } = this.#meta;
      const meta = { pageSize, root, rootSequence, freelist: null, highWater: writer.highWater, txid };
      invariant(meta.root < meta.highWater, 'the root is below the high-water mark');
      await this.#grow(meta);
      const runs = await writePages(this.#pager, writer.written, this.#turn);
      await this.#sums?.metaNext(meta);
      await this.#sync();
      await this.#pager.file.writev([encodeMetaPage(meta)], (txid % 2) * meta.pageSize);
      await this.#sync();
      this.#meta = meta;
      this.#allocated = [];
      this.#pager.highWater = meta.highWater;
      for (const { id, bytes } of writer.warm) this.#pager.remember(bytes, id);
      await this.#sums?.committed(meta);
      return runs;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#failure = new Error(`database ${this.#pager.path} failed: ${reason}`, { cause: error });
      throw this.#failure;
    }
  }

  async #inSteps<T>(work: Work<T>): Promise<T> {
    for (;;) {
      const step = work.next();
      if (step.done) return step.value;
      await this.#turn?.();
    }
  }

  #writeTarget(txid: number) {
    return {
      pageSize: this.#meta.pageSize,
      txid,
      hasReaders: this.#readers.size > 0,
      free: this.#free,
      onAllocate: (page: number) => {
        this.#pager.forget(page);
        this.#allocated.push(page);
      },
      onEncoded: (page: WrittenPage) => this.#sums?.pageWriting(page, this.#meta.pageSize),
    };
  }

  /** Returns the pages of a list of free pages that another program wrote. They are not needed after this commit. */
  async #writtenFreelist(): Promise<Span[]> {
    const { freelist } = this.#meta;
    return freelist === null ? [] : [await this.#pager.freelistSpan(freelist)];
  }

  async #sync(): Promise<void> {
    if (this.#syncs) await this.#pager.file.datasync();
  }

  async #grow(meta: Meta): Promise<void> {
    if (meta.highWater === this.#meta.highWater) return;
    const size = grown(this.#fileSize, meta.highWater, meta.pageSize);
    if (size.fileBytes > this.#fileSize.fileBytes) {
      await this.#pager.file.truncate(size.fileBytes);
      // bbolt does the same: some file systems had an fdatasync that did not save a length that only truncate had changed.
      if (this.#syncs) await this.#pager.file.sync();
    }
    this.#fileSize = size;
  }
}

async function openOrCreate(disk: Disk, path: string, pageSize: number): Promise<DiskFile> {
  if (await disk.exists(path)) {
    const file = await disk.open(path, 'readWrite');
    if ((await file.size()) > 0) return file;
    // Like bbolt, this treats an empty file as a new one.
    await file.close();
  }
  await createDatabase(disk, path, pageSize);
  return disk.open(path, 'readWrite');
}

async function usedPages(pager: Pager, meta: Meta): Promise<PageSet> {
  const used = new PageSet(meta.highWater);
  const use = ({ page, pages }: Span) => {
    for (let id = page; id < page + pages; id++) {
      if (used.has(id)) throw new CorruptDatabaseError(pager.path, id, 'it is referred to twice');
      used.add(id);
    }
  };
  if (meta.freelist !== null) use(await pager.freelistSpan(meta.freelist));
  await walkTree(pager, meta.root, {
    visit: (page) => {
      use({ page: page.id, pages: page.span });
      return true;
    },
    fault: (error) => {
      throw error;
    },
  });
  return used;
}
