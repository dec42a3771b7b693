/** Simulates slow, failing and full disks, and the loss of power, for people who want to see how their cluster copes. */
import { constants } from 'node:os';
import type { Disk, DiskFile } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { UnsyncedWrites } from './unsynced-writes.ts';

export interface DiskRule {
  /** The additional duration of each sync. */
  readonly delayMs: number;
  /** One of `syncErrors`, with which syncs fail. Null: they succeed. */
  readonly error: string | null;
  /** True if nothing can be written, because there is no space left. */
  readonly isFull: boolean;
}

/** The errors with which syncs can be made to fail. */
const syncErrors = ['EIO', 'ENOSPC', 'EDQUOT', 'EROFS'] as const;
type SyncError = (typeof syncErrors)[number];

const texts: Readonly<Record<SyncError, string>> = {
  EIO: 'i/o error',
  ENOSPC: 'no space left on device',
  EDQUOT: 'disk quota exceeded',
  EROFS: 'read-only file system',
};

/** The longest delay. Longer ones are refused, because stopping a member waits for its last sync. */
export const syncDelayMaxMs = 60_000;

export class DiskFaults {
  readonly unsynced = new UnsyncedWrites();
  #delayMs = 0;
  #error: SyncError | null = null;
  #isFull = false;
  #hits = 0;

  /** Sets the rule; null means a healthy disk. The error says which rules are valid. */
  set(rule: DiskRule | null): Result<void, string> {
    const { delayMs, error, isFull } = rule ?? { delayMs: 0, error: null, isFull: false };
    const code = syncErrors.find((known) => known === error) ?? null;
    if (code !== error) return err(`unsupported sync error ${error}: expected one of ${syncErrors.join(', ')}`);
    if (!(delayMs >= 0 && delayMs <= syncDelayMaxMs))
      return err(`a sync delay must be between 0 and ${syncDelayMaxMs} ms`);
    this.#delayMs = Math.round(delayMs);
    this.#error = code;
    this.#isFull = isFull;
    return ok(undefined);
  }

  /** The number of syncs and writes that were delayed or have failed because of a rule. */
  get hits(): number {
    return this.#hits;
  }

  /** Whether syncs may be late, fail or be lost. */
  get areOrdered(): boolean {
    return this.#delayMs > 0 || this.#error !== null || !this.unsynced.isPowerOn;
  }

  /** Must be called before each sync. Resolves when the sync may start, and rejects if it has to fail. */
  async beforeSync(call: 'fdatasync' | 'fsync'): Promise<void> {
    if (this.#delayMs > 0 || this.#error !== null) this.#hits++;
    if (this.#delayMs > 0) await new Promise((done) => setTimeout(done, this.#delayMs));
    if (this.#error !== null) throw failure(this.#error, call);
  }

  /** Must be called before anything that takes space. Throws if there is none. */
  beforeWrite(call: 'write' | 'ftruncate' | 'open' | 'mkdir'): void {
    if (!this.#isFull) return;
    this.#hits++;
    throw failure('ENOSPC', call);
  }

  /** Returns the same disk with these faults. */
  wrap(disk: Disk): Disk {
    return {
      open: async (path, mode) => {
        if (mode === 'create') this.beforeWrite('open');
        return new FaultyFile(await disk.open(path, mode), this);
      },
      list: (path) => disk.list(path),
      exists: (path) => disk.exists(path),
      makeDirectory: async (path) => {
        if (!(await disk.exists(path))) this.beforeWrite('mkdir');
        await disk.makeDirectory(path);
      },
      rename: (from, to) => disk.rename(from, to),
      remove: (path) => disk.remove(path),
      syncDirectory: (path) => disk.syncDirectory(path),
    };
  }
}

function failure(code: SyncError, syscall: string): Error {
  const errno = -constants.errno[code];
  return Object.assign(new Error(`${code}: ${texts[code]}, ${syscall}`), { code, errno, syscall });
}

class FaultyFile implements DiskFile {
  readonly #file: DiskFile;
  readonly #faults: DiskFaults;

  constructor(file: DiskFile, faults: DiskFaults) {
    this.#file = file;
    this.#faults = faults;
  }

  read(buffer: Uint8Array, position: number): Promise<number> {
    return this.#file.read(buffer, position);
  }

  readNow(buffer: Uint8Array, position: number): number {
    return this.#file.readNow(buffer, position);
  }

  async writev(buffers: readonly Uint8Array[], position: number): Promise<void> {
    this.#faults.beforeWrite('write');
    const { unsynced } = this.#faults;
    await unsynced.during(() => {
      unsynced.remember(this.#file, buffers, position);
      return this.#file.writev(buffers, position);
    });
  }

  writeNow(bytes: Uint8Array, position: number): boolean {
    this.#faults.beforeWrite('write');
    const { unsynced } = this.#faults;
    // The caller then uses `writev`, which can wait.
    if (unsynced.isPowerOff) return false;
    unsynced.remember(this.#file, [bytes], position);
    return this.#file.writeNow(bytes, position);
  }

  async datasync(): Promise<void> {
    await this.#faults.beforeSync('fdatasync');
    await this.#faults.unsynced.duringSync(this.#file, () => this.#file.datasync());
  }

  datasyncNow(): boolean {
    // A delay must not stop the event loop, and a sync that fails must do so in one place.
    return !this.#faults.areOrdered && this.#file.datasyncNow();
  }

  async sync(): Promise<void> {
    await this.#faults.beforeSync('fsync');
    await this.#faults.unsynced.duringSync(this.#file, () => this.#file.sync());
  }

  async truncate(length: number): Promise<void> {
    this.#faults.beforeWrite('ftruncate');
    await this.#faults.unsynced.during(() => this.#file.truncate(length));
  }

  size(): Promise<number> {
    return this.#file.size();
  }

  identity(): Promise<string> {
    return this.#file.identity();
  }

  async close(): Promise<void> {
    await this.#faults.unsynced.duringClose(this.#file, () => this.#file.close());
  }
}
