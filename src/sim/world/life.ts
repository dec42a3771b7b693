/**
 * One run of a process on a simulated machine, from its start to its end. When it ends, everything ends at once: its timers never fire, its
 * disk operations never return, and whatever its code still does at that moment has no effect on others.
 */
import type { Clock, Disk, DiskFile, Timer } from '../../base/ports.ts';
import type { Runner } from './event-queue.ts';
import type { World } from './world.ts';

/** 2026-01-01, in milliseconds since 1970. The wall clocks of all machines start there. */
const epochMs = 1_767_225_600_000;

/** Part of the path of every file of the log. Its folder has another name while it is created. */
const logFolder = '/member/wal';

export interface LifePorts {
  readonly world: World;
  /** The machine's disk, which is kept when the process ends. */
  readonly disk: Disk;
  /** Returns by how many milliseconds the machine's wall clock is ahead. It may jump. */
  wallAheadMs(): number;
  /** Returns how long a sync takes, in milliseconds. It is drawn anew for each sync. */
  syncMs(isLog: boolean): number;
  /** Called whenever the process has done something. */
  ran(): void;
  /** Called before each operation that changes the disk. The process may end, or the disk may fail, at this point. */
  beforeChange(): void;
  /** Called when a sync is about to reach the disk. */
  beforeSync(): void;
}

export class Life implements Runner {
  readonly clock: Clock;
  readonly disk: Disk;
  /** The syncs of files in the log's folder: how many have begun, and the last of them that has ended. */
  readonly logSyncs = { begun: 0, ended: 0 };
  readonly #ports: LifePorts;
  #ended = false;
  /** Callbacks that arrived while the process was stopped, in order. Null while it is running. */
  #postponed: (() => void)[] | null = null;

  constructor(ports: LifePorts) {
    this.#ports = ports;
    const { world } = ports;
    this.clock = {
      now: () => Math.floor(epochMs + world.nowMs + ports.wallAheadMs()),
      monotonicMs: () => world.nowMs,
      after: (delayMs, callback) => world.after(delayMs, callback, this),
      every: (intervalMs, callback) => this.#every(intervalMs, callback),
    };
    this.disk = this.#diskOf(ports.disk);
  }

  get hasEnded(): boolean {
    return this.#ended;
  }

  get isPaused(): boolean {
    return this.#postponed !== null;
  }

  /**
   * Runs the callback if the process is running. If it is paused, the callback runs when it continues. If it has ended, the callback never
   * runs.
   */
  run(callback: () => void): void {
    if (this.#ended) return;
    if (this.#postponed !== null) {
      this.#postponed.push(callback);
      return;
    }
    try {
      callback();
    } catch (error) {
      // If code fails because its process has ended meanwhile, nobody is told.
      if (!this.#ended) throw error;
    }
    this.#ports.ran();
  }

  /** Stops the process, like SIGSTOP. Time continues meanwhile. */
  pause(): void {
    this.#postponed ??= [];
  }

  resume(): void {
    const postponed = this.#postponed ?? [];
    this.#postponed = null;
    for (const callback of postponed) this.run(callback);
  }

  end(): void {
    this.#ended = true;
    this.#postponed = null;
  }

  soon(callback: () => void): void {
    this.#ports.world.soon(callback, this);
  }

  schedule(callback: () => void): void {
    this.#ports.world.endOfTurn(callback, this);
  }

  /** Resolves at the end of the turn. */
  turn(): Promise<void> {
    return new Promise((done) => this.schedule(done));
  }

  #every(intervalMs: number, callback: () => void): Timer {
    let next: Timer;
    let isLate = false;
    let isCancelled = false;
    const fire = (): void => {
      isLate = false;
      if (!isCancelled) callback();
    };
    const tick = (): void => {
      if (this.#ended) return;
      next = this.#ports.world.after(intervalMs, tick);
      // If an interval was missed several times, it fires once.
      if (isLate) return;
      isLate = this.isPaused;
      this.run(fire);
    };
    next = this.#ports.world.after(intervalMs, tick);
    return {
      cancel: () => {
        isCancelled = true;
        next.cancel();
      },
    };
  }

  /** Returns the result of something for which the process waits. It never resolves if the process has ended by then. */
  #wait<T>(result: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      result.then(
        (value) => this.#tell(resolve, value),
        (error: unknown) => this.#tell(reject, error),
      );
    });
  }

  /** Does the same as `run` for a function that settles a promise. It needs no closure unless the process is paused. */
  #tell<T>(settle: (value: T) => void, value: T): void {
    if (this.#ended) return;
    if (this.#postponed === null) {
      settle(value);
      this.#ports.ran();
    } else this.#postponed.push(settle.bind(null, value));
  }

  #change<T>(action: () => Promise<T>): Promise<T> {
    if (!this.#ended) this.#ports.beforeChange();
    return this.#ended ? never() : this.#wait(action());
  }

  #look<T>(action: () => Promise<T>): Promise<T> {
    return this.#ended ? never() : this.#wait(action());
  }

  #sync(action: () => Promise<void>, isLog: boolean): Promise<void> {
    const { world, syncMs } = this.#ports;
    return this.#change(
      () =>
        new Promise((resolve, reject) => {
          // The kernel completes the writes that it was given, even if the process ends.
          world.after(syncMs(isLog), () => {
            this.#ports.beforeSync();
            action().then(resolve, reject);
          });
        }),
    );
  }

  #diskOf(disk: Disk): Disk {
    return {
      open: (path, mode) => {
        const open = async () => this.#fileOf(await disk.open(path, mode), path.includes(logFolder));
        return mode === 'create' ? this.#change(open) : this.#look(open);
      },
      list: (path) => this.#look(() => disk.list(path)),
      exists: (path) => this.#look(() => disk.exists(path)),
      makeDirectory: (path) => this.#change(() => disk.makeDirectory(path)),
      rename: (from, to) => this.#change(() => disk.rename(from, to)),
      remove: (path) => this.#change(() => disk.remove(path)),
      syncDirectory: (path) => this.#sync(() => disk.syncDirectory(path), path.includes(logFolder)),
    };
  }

  #fileOf(file: DiskFile, isLog: boolean): DiskFile {
    const { logSyncs } = this;
    const sync = async (action: () => Promise<void>): Promise<void> => {
      const number = isLog ? ++logSyncs.begun : 0;
      await this.#sync(action, isLog);
      logSyncs.ended = Math.max(logSyncs.ended, number);
    };
    return {
      read: (buffer, position) => this.#look(() => file.read(buffer, position)),
      readNow: (buffer, position) => file.readNow(buffer, position),
      writev: (buffers, position) => this.#change(() => file.writev(buffers, position)),
      // Every write must go through `change`, where processes may end.
      writeNow: () => false,
      datasync: () => sync(() => file.datasync()),
      datasyncNow: () => false,
      sync: () => sync(() => file.sync()),
      truncate: (length) => this.#change(() => file.truncate(length)),
      size: () => this.#look(() => file.size()),
      identity: () => this.#look(() => file.identity()),
      close: () => this.#look(() => file.close()),
    };
  }
}

function never(): Promise<never> {
  return new Promise(() => undefined);
}
