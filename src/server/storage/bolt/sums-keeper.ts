/** Keeps the page checksums of a database that is being written: in memory, and in a log as long as that can be written. */
import type { Disk } from '../../../base/ports.ts';
import { checksumOfMeta, type Meta } from './meta.ts';
import type { PageSums } from './page-sums.ts';
import type { CommitMark } from './sums-format.ts';
import { type KnownDatabase, type SumsEnd, SumsLog } from './sums-log.ts';

interface Written {
  readonly id: number;
  readonly bytes: Uint8Array;
}

export class SumsKeeper {
  readonly sums: PageSums;
  #log: SumsLog | null = null;
  #identity = '';
  /** Pages that the commit in progress writes. */
  readonly #writing: number[] = [];
  readonly #onLost: (error: Error) => void;

  /** `onLost` is called if the log cannot be written. Pages are still checked, but no checksum is known after a restart. */
  constructor(sums: PageSums, onLost: (error: Error) => void) {
    this.sums = sums;
    this.#onLost = onLost;
  }

  /** Continues a log that describes the newest state. */
  async resume(disk: Disk, path: string, identity: string, end: SumsEnd): Promise<void> {
    this.#identity = identity;
    await this.#attempt(async () => {
      this.#log = await SumsLog.resume(disk, path, end);
    });
  }

  /** Starts a log with what is known about the newest state. This covers all of its pages if all were read. */
  async begin(disk: Disk, path: string, identity: string, meta: Meta): Promise<void> {
    this.#identity = identity;
    await this.#attempt(async () => {
      this.#log = await SumsLog.create(disk, path, this.#known(meta));
    });
  }

  /** Records a page, or several consecutive ones, that the commit in progress will write. */
  pageWriting({ id, bytes }: Written, pageSize: number): void {
    const end = id + bytes.length / pageSize;
    this.sums.reserve(end);
    this.sums.noteWritten(bytes, id, pageSize);
    for (let page = id; page < end; page++) this.#writing.push(page);
  }

  /** Called when the pages are written, before the meta page is. */
  async metaNext(meta: Meta): Promise<void> {
    const log = this.#log;
    const writing = this.#writing.splice(0);
    if (log !== null) await this.#attempt(() => log.commit(markOf(meta), this.sums, writing));
  }

  /** Called when the commit is durable. */
  async committed(meta: Meta): Promise<void> {
    await this.#attempt(async () => {
      await this.#log?.done();
      if (this.#log?.isLong(meta.highWater)) {
        this.#log = await this.#log.rewritten(this.#known(meta));
      }
    });
  }

  /** Closes the log. Nothing is written to it from now on. */
  async close(): Promise<void> {
    const log = this.#log;
    this.#log = null;
    await log?.close();
  }

  #known(meta: Meta): KnownDatabase {
    const identity = this.#identity;
    const { sums } = this;
    return { pageSize: meta.pageSize, pages: meta.highWater, identity, mark: markOf(meta), sums };
  }

  /**
   * Runs an action, and gives up the log if it fails. A log that lacks a commit is useless, but harmless, because it describes an earlier
   * state.
   */
  async #attempt(action: () => Promise<void>): Promise<void> {
    try {
      await action();
    } catch (error) {
      await this.close();
      this.#onLost(error instanceof Error ? error : new Error(String(error)));
    }
  }
}

export function markOf(meta: Meta): CommitMark {
  return { txid: meta.txid, checksum: checksumOfMeta(meta) };
}
