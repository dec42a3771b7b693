/** A machine's disk as one life of its process sees it. Syncs take time, and nothing returns while the process is paused or after its end. */
import type { Disk, DiskFile, OpenMode } from '../../../src/base/ports.ts';
import type { Life } from './life.ts';
import type { IoCall, SlowIo } from './slow-io.ts';
import type { World } from './world.ts';

/** Part of the path of every file of the log. Its folder has another name while it is created. */
const logFolder = '/member/wal';

/**
 * Virtual time does not pass while code runs, so a sync that blocks takes none. If it would take longer than this, it is left to another
 * thread, as under the product's own disk faults.
 */
const blockingMaxMs = 10;

export interface LifeDiskPorts {
  readonly world: World;
  readonly life: Life;
  /** The machine's disk, which is kept when the process ends. */
  readonly disk: Disk;
  readonly slowIo: SlowIo;
  /** Whether writes and syncs may block the process. */
  readonly blocks: boolean;
  /** Returns how long a sync takes, in milliseconds. It is drawn anew for each sync. */
  syncMs(isLog: boolean): number;
  /** Called before each operation that changes the disk. The process may end, or the disk may fail, at this point. */
  beforeChange(): void;
  /** Called when a sync is about to reach the disk. */
  beforeSync(): void;
}

export class LifeDisk implements Disk {
  /** The syncs of files in the log's folder: how many have begun, and the last of them that has ended. */
  readonly logSyncs = { begun: 0, ended: 0 };
  /** How long syncs would have blocked the process so far. */
  blockedMs = 0;
  readonly #ports: LifeDiskPorts;
  readonly #life: Life;
  readonly #disk: Disk;

  constructor(ports: LifeDiskPorts) {
    this.#ports = ports;
    this.#life = ports.life;
    this.#disk = ports.disk;
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    if (mode === 'create' ? this.#endsBeforeChange() : this.#life.hasEnded) return never();
    return this.#life.wait(this.#disk.open(path, mode).then((file) => this.#fileOf(file, path.includes(logFolder))));
  }

  list(path: string): Promise<string[]> {
    return this.#life.hasEnded ? never() : this.#life.wait(this.#disk.list(path));
  }

  exists(path: string): Promise<boolean> {
    return this.#life.hasEnded ? never() : this.#life.wait(this.#disk.exists(path));
  }

  makeDirectory(path: string): Promise<void> {
    return this.#endsBeforeChange() ? never() : this.#life.wait(this.#disk.makeDirectory(path));
  }

  rename(from: string, to: string): Promise<void> {
    return this.#endsBeforeChange() ? never() : this.#life.wait(this.#disk.rename(from, to));
  }

  remove(path: string): Promise<void> {
    return this.#endsBeforeChange() ? never() : this.#life.wait(this.#disk.remove(path));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#sync(() => this.#disk.syncDirectory(path), path.includes(logFolder));
  }

  #fileOf(file: DiskFile, isLog: boolean): DiskFile {
    const life = this.#life;
    const { logSyncs } = this;
    const { blocks, slowIo } = this.#ports;
    const delayed = <T>(call: IoCall, action: () => Promise<T>): Promise<T> =>
      slowIo.delayed(call, isLog, () => (life.hasEnded ? never() : action()));
    const block = (call: IoCall): void => {
      const durationMs = life.hasEnded ? 0 : slowIo.block(call, isLog);
      if (Number.isFinite(durationMs)) this.blockedMs += durationMs;
    };
    const sync = (action: () => Promise<void>): Promise<void> => {
      const number = isLog ? ++logSyncs.begun : 0;
      return delayed('sync', () => this.#sync(action, isLog)).then(() => {
        logSyncs.ended = Math.max(logSyncs.ended, number);
      });
    };
    const datasyncNow = (): boolean => {
      const syncMs = this.#ports.syncMs(isLog);
      if (syncMs > blockingMaxMs || this.#endsBeforeChange()) return false;
      this.#ports.beforeSync();
      if (!file.datasyncNow()) return false;
      this.blockedMs += syncMs;
      block('sync');
      if (isLog) logSyncs.ended = ++logSyncs.begun;
      return true;
    };
    return {
      read: (buffer, position) => delayed('read', () => life.wait(file.read(buffer, position))),
      readNow: (buffer, position) => {
        block('read');
        return file.readNow(buffer, position);
      },
      writev: (buffers, position) =>
        delayed('write', () => (this.#endsBeforeChange() ? never() : life.wait(file.writev(buffers, position)))),
      writeNow: (bytes, position) => {
        if (!blocks || this.#endsBeforeChange() || !file.writeNow(bytes, position)) return false;
        block('write');
        return true;
      },
      datasync: () => sync(() => file.datasync()),
      datasyncNow: () => blocks && !slowIo.syncsInBackground && datasyncNow(),
      sync: () => sync(() => file.sync()),
      truncate: (length) => (this.#endsBeforeChange() ? never() : life.wait(file.truncate(length))),
      size: () => (life.hasEnded ? never() : life.wait(file.size())),
      identity: () => (life.hasEnded ? never() : life.wait(file.identity())),
      close: () => (life.hasEnded ? never() : life.wait(file.close())),
    };
  }

  #sync(action: () => Promise<void>, isLog: boolean): Promise<void> {
    if (this.#endsBeforeChange()) return never();
    const ports = this.#ports;
    const synced = new Promise<void>((resolve, reject) => {
      // The kernel completes the writes that it was given, even if the process ends.
      ports.world.after(ports.syncMs(isLog), () => {
        ports.beforeSync();
        action().then(resolve, reject);
      });
    });
    return this.#life.wait(synced);
  }

  /** Announces a change of the disk. Returns whether the process has ended by then. */
  #endsBeforeChange(): boolean {
    if (!this.#life.hasEnded) this.#ports.beforeChange();
    return this.#life.hasEnded;
  }
}

function never(): Promise<never> {
  return new Promise(() => undefined);
}
