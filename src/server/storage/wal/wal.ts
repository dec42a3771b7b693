/**
 * The write-ahead log in etcd's format (etcd server/storage/wal): every entry and hard state that this member has promised to keep.
 *
 * Saves are asynchronous and are committed in groups. While one write and fdatasync is under way, further saves are queued, and then
 * written together. They are acknowledged in the order in which they were made. A failed write or sync makes the WAL fail permanently,
 * because nobody can know then what is on the disk: a repeated sync may succeed without having written what the first one lost.
 */
import { basename, dirname, join } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import type { Disk, DiskFile } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type Entry, emptyHardState, type HardState } from '../../../etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../etcd/proto/walpb.ts';
import { unreadable, type WalError } from './errors.ts';
import { sectorBytes } from './frame.ts';
import { newSegment, type Segment, segmentsAmong, segmentsFrom } from './layout.ts';
import { type LogPosition, LogReader } from './log-reader.ts';
import { NextSegment } from './next-segment.ts';
import { type WalOptions, type WalSettings, walSettings } from './options.ts';
import { QuickSyncs } from './quick-syncs.ts';
import { contents, type LogContents, walExists } from './read.ts';
import { type Piece, type QueueStart, type SaveCallback, SaveQueue } from './save-queue.ts';
import { scanSegments } from './scan.ts';
import { LogTail } from './tail.ts';
import { ZeroAhead } from './zero-ahead.ts';

export { type WalOptions, walExists };

export interface OpenedWal extends LogContents {
  readonly wal: Wal;
  /** A description of the torn tail that was cut off, for the log. The original file is kept as `.broken` beside it. */
  readonly repaired: string | null;
}

export interface LogBeginning {
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
}

export class Wal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #settings: WalSettings;
  readonly #queue: SaveQueue;
  readonly #next: NextSegment;
  #segments: Segment[];
  #file: DiskFile;
  #zeroAhead: ZeroAhead;
  readonly #quickSyncs = new QuickSyncs();
  /** The position of the next write in the last segment. */
  #position: number;
  /** Segments before the one with this index are no longer needed. */
  #releasedTo = 0;
  /** Everything before this position is durable. */
  #syncedTo: number;
  #flushing: Promise<void> | null = null;
  #failure: Error | null = null;
  #closing: Promise<void> | null = null;

  private constructor(
    disk: Disk,
    directory: string,
    settings: WalSettings,
    metadata: Uint8Array,
    segments: Segment[],
    file: DiskFile,
    start: QueueStart,
  ) {
    this.#disk = disk;
    this.#directory = directory;
    this.#settings = settings;
    this.#queue = new SaveQueue(settings.segmentBytes, metadata, start);
    this.#next = new NextSegment(disk, directory, settings.zeroAhead, this.#onBackgroundSyncFailure);
    this.#segments = segments;
    this.#file = file;
    this.#position = start.offset;
    this.#syncedTo = start.offset;
    this.#zeroAhead = new ZeroAhead(file, settings.zeroAhead, start.offset, this.#onBackgroundSyncFailure);
  }

  /**
   * Creates a new log with its first hard state and entries. All its segments begin with `metadata`. The log appears completely or not at
   * all, because it is built under another name. Rejects with the operating system's error, or if a log exists already.
   */
  static async create(
    disk: Disk,
    directory: string,
    metadata: Uint8Array,
    options: WalOptions = {},
    first: LogBeginning = { hardState: emptyHardState, entries: [] },
  ): Promise<Wal> {
    const settings = walSettings(options);
    if (await walExists(disk, directory)) throw new Error(`there is a WAL in ${directory} already`);
    const segment = newSegment(0, 0);
    const draft = await draftOf(disk, directory, segment.name);
    const file = await disk.open(draft.path, 'create');
    const start = { segment, offset: 0, crc: 0, lastIndex: 0, hardState: emptyHardState };
    const wal = new Wal(disk, directory, settings, Uint8Array.from(metadata), [segment], file, start);
    try {
      await file.truncate(settings.segmentBytes);
      await wal.#writeBeginning(first);
      await draft.publish();
      await disk.syncDirectory(dirname(directory));
    } catch (error) {
      await file.close();
      throw error;
    }
    return wal;
  }

  /**
   * Opens an existing log for appending, and reads what follows `from`: the position of the snapshot that the caller has loaded, or {0, 0}.
   * A torn tail is repaired. Any other problem is an error, and then nothing is changed on disk.
   */
  static async open(
    disk: Disk,
    directory: string,
    from: LogPosition,
    options: WalOptions = {},
  ): Promise<Result<OpenedWal, WalError>> {
    try {
      return await Wal.#openOrThrow(disk, directory, from, walSettings(options));
    } catch (error) {
      return err(unreadable(directory, error));
    }
  }

  static async #openOrThrow(
    disk: Disk,
    directory: string,
    from: LogPosition,
    settings: WalSettings,
  ): Promise<Result<OpenedWal, WalError>> {
    const all = segmentsAmong(await disk.list(directory));
    const segments = segmentsFrom(directory, all, from.index);
    if (!segments.ok) return segments;
    const reader = new LogReader(from);
    const limits = { chunkBytes: settings.readChunkBytes };
    const tail = new LogTail(disk, settings.unsyncedBytesMax);
    const end = await scanSegments(tail, directory, segments.value, limits, reader.visit);
    if (!end.ok) return end;
    const log = contents(reader, directory, from);
    if (!log.ok) return log;

    const file = await tail.openForAppending(directory, end.value, settings.segmentBytes);
    const { metadata, hardState, entries } = log.value;
    const start = { ...end.value, lastIndex: reader.lastIndex, hardState };
    const wal = new Wal(disk, directory, settings, metadata, all, file, start);
    const { torn, offset, segment } = end.value;
    const repaired =
      torn === null ? null : `cut off a torn tail of ${join(directory, segment.name)} at byte ${offset} (${torn})`;
    return ok({ wal, metadata, hardState, entries, repaired });
  }

  /**
   * Appends entries and, unless null, the hard state that goes with them. `done(null)` is called once they are on the disk. They are synced
   * if `mustSync` (there are entries, or term or vote changed), otherwise only written. `done` is never called before `save` returns.
   * `entries` are encoded before `save` returns. After a failure every `done` gets the error, permanently.
   */
  save(hardState: HardState | null, entries: readonly Entry[], mustSync: boolean, done: SaveCallback): void {
    if (!this.#accepts(done)) return;
    this.#queue.addSave(hardState, entries, mustSync, done);
    this.#flushSoon();
  }

  /**
   * Records that a snapshot exists. Resolves once the record is durable. The .snap file must be saved first. The next start uses only
   * snapshots that have a record.
   */
  saveSnapshot(snapshot: WalSnapshot): Promise<void> {
    invariant(snapshot.index === 0 || snapshot.confState !== null, 'a snapshot record states its confState');
    return new Promise((resolve, reject) => {
      const done: SaveCallback = (error) => (error === null ? resolve() : reject(error));
      if (!this.#accepts(done)) return;
      this.#queue.addSnapshot(snapshot, done);
      this.#flushSoon();
    });
  }

  /** Whether the write queue is at least half full. The log fails when it is full, so callers should add no more than they must. */
  isCongested(): boolean {
    return 2 * this.#queue.pendingBytes >= this.#settings.pendingBytesMax;
  }

  /** Declares that a restart does not need the log up to `index`. `purge` may then remove segments that end before it. */
  releaseTo(index: number): void {
    this.#releasedTo = Math.max(this.#releasedTo, index);
  }

  /** Removes the oldest released segments while there are more than `segmentsMax`. Resolves to their names. */
  async purge(segmentsMax: number): Promise<string[]> {
    const removed: string[] = [];
    for (;;) {
      const [oldest, second] = this.#segments;
      if (oldest === undefined || second === undefined) break;
      if (this.#segments.length <= segmentsMax || second.firstIndex >= this.#releasedTo) break;
      const path = join(this.#directory, oldest.name);
      if (await this.#disk.exists(path)) await this.#disk.remove(path);
      // Segments are removed one by one. After a crash, none may exist that is older than a removed one.
      await this.#disk.syncDirectory(this.#directory);
      this.#segments.shift();
      removed.push(oldest.name);
    }
    return removed;
  }

  /** Writes and syncs everything that was saved, then closes the files. Later saves fail. Rejects if the last sync fails. */
  close(): Promise<void> {
    this.#closing ??= this.#shutDown();
    return this.#closing;
  }

  async #shutDown(): Promise<void> {
    await this.#flushing;
    try {
      await this.#zeroAhead.stop();
      await this.#next.discard();
      if (this.#position > this.#syncedTo && this.#failure === null) await this.#file.datasync();
    } finally {
      await this.#file.close();
    }
  }

  /** Returns whether the WAL accepts saves. If it has failed or is closed, `done` gets the error after all earlier saves are answered. */
  #accepts(done: SaveCallback): boolean {
    if (
      this.#failure === null &&
      this.#closing === null &&
      this.#queue.pendingBytes >= this.#settings.pendingBytesMax
    ) {
      const message = `more than ${this.#settings.pendingBytesMax} bytes wait for the disk`;
      this.#failure = new Error(`WAL ${this.#directory} failed: ${message}`);
    }
    const error = this.#failure ?? (this.#closing === null ? null : new Error(`WAL ${this.#directory} is closed`));
    if (error === null) return true;
    void (this.#flushing ?? Promise.resolve()).then(() => done(error));
    return false;
  }

  /** Starts a flush. Saves of the same turn of the event loop are written together. */
  #flushSoon(): void {
    this.#flushing ??= Promise.resolve().then(() => this.#flush());
  }

  async #flush(): Promise<void> {
    while (!this.#queue.isEmpty()) {
      const { bytes, pieces } = this.#queue.take();
      for (const piece of pieces) {
        const error = await this.#commit(bytes.subarray(piece.start, piece.end), piece);
        for (const done of piece.callbacks) done(error);
      }
      this.#queue.written();
      this.#prepareAhead();
    }
    this.#flushing = null;
  }

  /** Writes a piece, and syncs it if necessary. Returns the WAL's failure, if any. After the first failure nothing is written. */
  async #commit(bytes: Buffer, piece: Piece): Promise<Error | null> {
    if (this.#failure !== null) return this.#failure;
    try {
      if (piece.opens === null) await this.#append(bytes, piece.mustSync && !piece.closes);
      else await this.#appendToNew(bytes, piece.opens);
      if (piece.closes) await this.#finishSegment();
    } catch (error) {
      this.#fail(error);
    }
    return this.#failure;
  }

  async #append(bytes: Buffer, mustSync: boolean): Promise<void> {
    for (let rest = bytes; rest.length > 0;) {
      // Syncs come at the end of whole sectors, because only there can a torn write be distinguished from damage.
      const limit = wholeSectors(this.#syncedTo + this.#settings.unsyncedBytesMax);
      if (this.#position >= limit) await this.#sync();
      else {
        const part = rest.subarray(0, limit - this.#position);
        await this.#write(part);
        rest = rest.subarray(part.length);
      }
    }
    if (mustSync && this.#position > this.#syncedTo) await this.#sync();
  }

  async #write(bytes: Buffer): Promise<void> {
    const end = this.#position + bytes.length;
    const zeros = this.#zeroAhead.claim(end);
    if (zeros !== null) await zeros;
    const startMs = this.#settings.monotonicMs();
    if (!this.#file.writeNow(bytes, this.#position)) await this.#file.writev([bytes], this.#position);
    this.#position = end;
    this.#settings.onWrite(bytes.length, this.#settings.monotonicMs() - startMs);
  }

  async #sync(): Promise<void> {
    const startMs = this.#settings.monotonicMs();
    if (!this.#syncNow(startMs)) await this.#file.datasync();
    // A background sync that failed meanwhile may have lost what this one should have written.
    if (this.#failure !== null) throw this.#failure;
    this.#syncedTo = this.#position;
    this.#settings.onSync(this.#settings.monotonicMs() - startMs);
  }

  /**
   * Syncs before it returns, if that is quick. Otherwise it does nothing and returns false. The kernel reports a failed write to one sync only,
   * so this must not overtake the news of another sync of the file.
   */
  #syncNow(startMs: number): boolean {
    if (this.#zeroAhead.isBusy || !this.#quickSyncs.choose(this.#position - this.#syncedTo)) return false;
    if (!this.#file.datasyncNow()) return false;
    this.#quickSyncs.blocked(this.#settings.monotonicMs() - startMs);
    return true;
  }

  /** Frees the unused space of a full segment. Everything in it is durable afterwards. */
  async #finishSegment(): Promise<void> {
    await this.#zeroAhead.stop();
    await this.#file.truncate(this.#position);
    await this.#file.sync();
    this.#syncedTo = this.#position;
  }

  /** Begins a segment with `bytes`. It gets its final name only when its first bytes are durable. */
  async #appendToNew(bytes: Buffer, segment: Segment): Promise<void> {
    const { path, file, zeroAhead } = await this.#next.take();
    const full = this.#file;
    this.#file = file;
    this.#zeroAhead = zeroAhead;
    this.#position = 0;
    this.#syncedTo = 0;
    await full.close();
    await this.#append(bytes, true);
    await this.#disk.rename(path, join(this.#directory, segment.name));
    await this.#disk.syncDirectory(this.#directory);
    this.#segments.push(segment);
  }

  async #writeBeginning({ hardState, entries }: LogBeginning): Promise<void> {
    this.#queue.addBeginning(hardState, entries);
    await this.#append(this.#queue.take().bytes, true);
    this.#queue.written();
  }

  #prepareAhead(): void {
    if (this.#failure !== null || this.#closing !== null) return;
    this.#zeroAhead.advance();
    if (this.#position >= this.#settings.segmentBytes / 2) this.#next.prepare();
    else this.#next.reserve();
  }

  readonly #onBackgroundSyncFailure = (error: unknown): void => {
    this.#fail(error);
  };

  #fail(error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error);
    this.#failure ??= new Error(`WAL ${this.#directory} failed: ${reason}`, { cause: error });
  }
}

function wholeSectors(bytes: number): number {
  return bytes - (bytes % sectorBytes);
}

/** The first segment of a new log, before anybody can see the log. */
interface Draft {
  readonly path: string;
  /** Lets the log appear. Its file must be synced. */
  publish(): Promise<void>;
}

async function draftOf(disk: Disk, directory: string, name: string): Promise<Draft> {
  if (await disk.exists(directory)) {
    // The lock of a --wal-dir belongs to the directory itself, so that must not be replaced.
    const path = join(directory, `${name}.tmp`);
    if (await disk.exists(path)) await disk.remove(path);
    const publish = async (): Promise<void> => {
      await disk.rename(path, join(directory, name));
      await disk.syncDirectory(directory);
    };
    return { path, publish };
  }
  const temporary = join(dirname(directory), `${basename(directory)}.tmp`);
  await removeDirectory(disk, temporary);
  await disk.makeDirectory(temporary);
  const publish = async (): Promise<void> => {
    await disk.syncDirectory(temporary);
    await disk.rename(temporary, directory);
  };
  return { path: join(temporary, name), publish };
}

/** Removes what an interrupted `create` left. */
async function removeDirectory(disk: Disk, directory: string): Promise<void> {
  if (!(await disk.exists(directory))) return;
  for (const name of await disk.list(directory)) await disk.remove(join(directory, name));
  await disk.remove(directory);
}
