/** Prepares the file of the next segment while the current one fills up, so that switching segments does not wait for it. */
import { join } from 'node:path';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import { ZeroAhead, type ZeroAheadLimits } from './zero-ahead.ts';

/** A file that still has its temporary name. */
interface CreatedFile {
  readonly path: string;
  readonly file: DiskFile;
}

/** Such a file with the full size of a segment. */
export interface PreparedSegment extends CreatedFile {
  readonly zeroAhead: ZeroAhead;
}

export class NextSegment {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #limits: ZeroAheadLimits;
  readonly #onSyncFailure: (error: unknown) => void;
  #count = 0;
  #created: Promise<CreatedFile> | null = null;
  #prepared: Promise<PreparedSegment> | null = null;

  constructor(disk: Disk, directory: string, limits: ZeroAheadLimits, onSyncFailure: (error: unknown) => void) {
    this.#disk = disk;
    this.#directory = directory;
    this.#limits = limits;
    this.#onSyncFailure = onSyncFailure;
  }

  /**
   * Creates the empty file, unless that was done. The log then has the descriptor that it will need, even if none is to spare by then.
   * Returns immediately. After a failure, `take` tries again.
   */
  reserve(): void {
    if (this.#created !== null) return;
    this.#created = this.#create();
    this.#created.catch(() => undefined);
  }

  /** Starts to give the file its size, in the same way. */
  prepare(): void {
    if (this.#prepared !== null) return;
    this.#created ??= this.#create();
    this.#prepared = this.#extend(this.#created);
    this.#prepared.catch(() => undefined);
  }

  /** Returns the prepared segment, which the caller then owns. Rejects if it cannot be created. */
  async take(): Promise<PreparedSegment> {
    this.prepare();
    const prepared = await this.#prepared?.catch(() => null);
    this.#created = null;
    this.#prepared = null;
    return prepared ?? (await this.#extend(this.#create()));
  }

  /** Removes a file that was not taken. */
  async discard(): Promise<void> {
    const [created, prepared] = [this.#created, this.#prepared];
    this.#created = null;
    this.#prepared = null;
    if (created === null) return;
    try {
      await (await prepared)?.zeroAhead.stop();
      const { path, file } = await created;
      await file.close();
      await this.#disk.remove(path);
    } catch {
      // The file could not be created or removed. The next start cleans up leftovers.
    }
  }

  async #create(): Promise<CreatedFile> {
    // As in etcd, two names alternate, because the previous file may just be getting its final name.
    const path = join(this.#directory, `${this.#count++ % 2}.tmp`);
    if (await this.#disk.exists(path)) await this.#disk.remove(path);
    return { path, file: await this.#disk.open(path, 'create') };
  }

  async #extend(created: Promise<CreatedFile>): Promise<PreparedSegment> {
    const { path, file } = await created;
    try {
      await file.truncate(this.#limits.segmentBytes);
    } catch (error) {
      await file.close();
      throw error;
    }
    const zeroAhead = new ZeroAhead(file, this.#limits, 0, this.#onSyncFailure);
    zeroAhead.advance();
    return { path, file, zeroAhead };
  }
}
