/**
 * Stores the page checksums of a database in a log beside it, so that they are known after a restart. Every commit appends to the log
 * before its meta page is written, and again once that is durable. The log is never synced. If a power failure destroys part of it, or
 * another program changes the database, the log no longer agrees with the newest meta page, and is ignored (see
 * docs/internals/design/0008-page-checksums-beside-the-database.md).
 */
import { dirname } from 'node:path';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import type { PageSums } from './page-sums.ts';
import {
  type ChainedBytes,
  type CommitMark,
  encodeCommit,
  encodeDone,
  encodeHeader,
  encodeTable,
  type Replayed,
  replay,
} from './sums-format.ts';

/** The position at which a log is continued. */
export interface SumsEnd {
  readonly bytes: number;
  readonly chain: number;
  /** Whether the commit of the last record was durable although the log does not say so yet. */
  readonly isOpen: boolean;
}

/** What is known about a database file. */
export interface KnownDatabase {
  readonly pageSize: number;
  /** All pages in use are below this one. */
  readonly pages: number;
  /** DiskFile.identity */
  readonly identity: string;
  /** Identifies a durable state. */
  readonly mark: CommitMark;
  readonly sums: PageSums;
}

/** A log is replaced by a new one with a single table when it is twice as long as that table, but not below this size. */
const rewriteBytesMin = 256 * 1024;
/** The largest log that a file with this many pages can have. A larger one was not written by this program. */
const logBytesMax = (pages: number) => 64 * 1024 * 1024 + 64 * pages;

export class SumsLog {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #file: DiskFile;
  #at: number;
  #chain: number;

  private constructor(disk: Disk, path: string, file: DiskFile, at: number, chain: number) {
    this.#disk = disk;
    this.#path = path;
    this.#file = file;
    this.#at = at;
    this.#chain = chain;
  }

  /** Writes what is known about a database to a new log, which replaces the old one. */
  static async create(
    disk: Disk,
    path: string,
    { pageSize, pages, identity, mark, sums }: KnownDatabase,
  ): Promise<SumsLog> {
    const temporary = temporaryPath(path);
    if (await disk.exists(temporary)) await disk.remove(temporary);
    const file = await disk.open(temporary, 'create');
    try {
      const header = encodeHeader(pageSize, identity);
      const table = encodeTable(header.chain, mark, sums, pages);
      const done = encodeDone(table.chain);
      const pieces = [header.bytes, table.bytes, done.bytes];
      await file.writev(pieces, 0);
      await disk.rename(temporary, path);
      const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
      return new SumsLog(disk, path, file, bytes, done.chain);
    } catch (error) {
      await file.close().catch(() => undefined);
      throw error;
    }
  }

  /** Continues at the end of an earlier log. What follows there is overwritten. */
  static async resume(disk: Disk, path: string, end: SumsEnd): Promise<SumsLog> {
    const log = new SumsLog(disk, path, await disk.open(path, 'readWrite'), end.bytes, end.chain);
    if (end.isOpen) await log.done();
    return log;
  }

  /** Records a commit. Must be called when its pages are written, and before its meta page is. */
  commit(mark: CommitMark, sums: PageSums, pages: readonly number[]): Promise<void> {
    return this.#append(encodeCommit(this.#chain, mark, sums, pages));
  }

  /** Records that the commit is durable. */
  done(): Promise<void> {
    return this.#append(encodeDone(this.#chain));
  }

  /** Returns whether a table for this many pages would be much shorter. */
  isLong(pages: number): boolean {
    return this.#at > Math.max(rewriteBytesMin, 2 * 4 * pages);
  }

  /** Replaces this log by a shorter one, for a durable state. This log is closed, even if that fails. */
  async rewritten(known: KnownDatabase): Promise<SumsLog> {
    await this.close();
    return SumsLog.create(this.#disk, this.#path, known);
  }

  close(): Promise<void> {
    return this.#file.close().catch(() => undefined);
  }

  async #append({ bytes, chain }: ChainedBytes): Promise<void> {
    await this.#file.writev([bytes], this.#at);
    this.#at += bytes.length;
    this.#chain = chain;
  }
}

/** Fills `sums` from the log at `path`, which should belong to a file like this. Returns null if there is no sound log. */
export async function readSumsLog(
  disk: Disk,
  path: string,
  { pageSize, pages, identity, sums }: Omit<KnownDatabase, 'mark'>,
): Promise<Replayed | null> {
  if (!(await disk.exists(path))) return null;
  const file = await disk.open(path, 'read');
  try {
    const size = await file.size();
    if (size > logBytesMax(pages)) return null;
    const bytes = Buffer.alloc(size);
    await file.read(bytes, 0);
    return replay(bytes, pageSize, identity, sums);
  } finally {
    await file.close().catch(() => undefined);
  }
}

/**
 * Durably removes a log. This must happen before its database is replaced by another one, whose newest transaction may have the same
 * number.
 */
export async function removeSumsLog(disk: Disk, path: string): Promise<void> {
  for (const name of [path, temporaryPath(path)]) if (await disk.exists(name)) await disk.remove(name);
  // This is done even if there was no log: an earlier run may have removed it without getting as far as the sync.
  await disk.syncDirectory(dirname(path));
}

function temporaryPath(path: string): string {
  return `${path}.tmp`;
}
