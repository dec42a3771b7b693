/**
 * A disk in memory that behaves as badly as a real one may. At a crash it forgets what was not synced: any sector of a write, any change of
 * a file's length, and any creation, renaming or removal whose directory was not synced. Each of these is decided separately and at random.
 * The same seed and the same calls always give the same result.
 */
import { basename, dirname } from 'node:path';
import type { Disk, DiskFile, OpenMode, Random } from '../../../src/base/ports.ts';
import { SimDirectory } from './disk-directory.ts';
import { SimFile, sectorBytes } from './disk-file.ts';

export interface SimDiskOptions {
  /** Awaited before each operation, so that others can run or simulated time can pass. Default: one turn of the promise queue. */
  readonly delay?: () => Promise<void>;
  /** Makes every sync succeed without doing anything. Tests must detect such a disk. */
  readonly ignoresSync?: boolean;
  /** Lets `writeNow` and `datasyncNow` work. Otherwise they return false. */
  readonly blocks?: boolean;
}

/** An operation that makes something durable, or gives a file another name or none. */
export interface NamedOperation {
  readonly type: 'sync' | 'rename' | 'remove';
  /** The file or directory. A file has the path by which it was opened, or that it has before it is renamed. */
  readonly path: string;
}

/** What happens instead of an operation. */
interface Plan {
  readonly operation: number;
  readonly outcome: { readonly type: 'crash' | 'kill' } | { readonly type: 'error'; readonly code: string };
}

const settled = Promise.resolve();

export class SimDisk implements Disk {
  /** Is told of an operation when it is about to take effect. If this returns true, it never does, because nobody waits for it any more. */
  watcher: ((operation: NamedOperation) => boolean) | null = null;
  readonly #random: Random;
  readonly #options: SimDiskOptions;
  #root = new SimDirectory();
  #plan: Plan | null = null;
  /** The number of crashes and kills. Files that were opened before the last one cannot be used any more. */
  #era = 0;
  #down = false;
  #operationCount = 0;
  #fileCount = 0;

  constructor(random: Random, options: SimDiskOptions = {}) {
    this.#random = random;
    this.#options = options;
  }

  /** The number of operations so far that change something or make it durable. The next one gets this number. */
  get operations(): number {
    return this.#operationCount;
  }

  /** Makes the operation with this number, and all later ones until `restart`, fail. The disk loses what was not synced. */
  crashAt(operation: number): void {
    this.#plan = { operation, outcome: { type: 'crash' } };
  }

  /** Ends the process before the operation with this number. That one and all later ones until `restart` fail, but nothing is lost. */
  killAt(operation: number): void {
    this.#plan = { operation, outcome: { type: 'kill' } };
  }

  /** Makes the operation with this number fail with this error code, such as EIO. Half of a write may have been done. */
  failAt(operation: number, code: string): void {
    this.#plan = { operation, outcome: { type: 'error', code } };
  }

  /** Loses power now. Every operation fails until `restart`. Files that are open now cannot be used after that either. */
  crash(): void {
    this.#stop();
    this.#root.crash(this.#random);
  }

  /** Forgets everything. */
  erase(): void {
    this.#root = new SimDirectory();
  }

  /** Starts the machine or the process again. A planned failure that was not reached is cancelled. */
  restart(): void {
    this.#down = false;
    this.#plan = null;
  }

  #stop(): void {
    this.#era++;
    this.#down = true;
    this.#plan = null;
  }

  /** Durably flips one bit of a stored byte, which is silent damage. */
  flipBit(path: string, offset: number, bit: number): void {
    this.#file(path).flipBit(offset, bit);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    if (mode !== 'create') return this.#look(() => this.#handle(this.#file(path), path, mode === 'read'));
    return this.#change(() => {
      const parent = this.#directory(dirname(path));
      if (parent.get(basename(path)) !== null) throw osError('EEXIST', 'open', path);
      const file = new SimFile(++this.#fileCount);
      parent.bind(basename(path), file);
      return this.#handle(file, path, false);
    });
  }

  list(path: string): Promise<string[]> {
    return this.#look(() => this.#directory(path).names());
  }

  exists(path: string): Promise<boolean> {
    return this.#look(() => this.#find(path) !== null);
  }

  makeDirectory(path: string): Promise<void> {
    return this.#change(() => {
      let directory = this.#root;
      for (const name of namesIn(path)) {
        const existing = directory.get(name);
        if (existing instanceof SimFile) throw osError('EEXIST', 'mkdir', path);
        const child = existing ?? new SimDirectory();
        if (existing === null) directory.bind(name, child);
        directory = child;
      }
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#change(() => {
      this.#tell('rename', from);
      const source = this.#directory(dirname(from));
      const target = this.#directory(dirname(to));
      const node = source.get(basename(from));
      if (node === null) throw osError('ENOENT', 'rename', from);
      const replaced = target.get(basename(to));
      if (replaced instanceof SimDirectory && replaced.names().length > 0) throw osError('ENOTEMPTY', 'rename', to);
      if (source === target) source.move(basename(from), basename(to), node);
      else {
        target.bind(basename(to), node);
        source.unbind(basename(from));
      }
    });
  }

  remove(path: string): Promise<void> {
    return this.#change(() => {
      this.#tell('remove', path);
      const parent = this.#directory(dirname(path));
      const node = parent.get(basename(path));
      if (node === null) throw osError('ENOENT', 'unlink', path);
      if (node instanceof SimDirectory && node.names().length > 0) throw osError('ENOTEMPTY', 'rmdir', path);
      parent.unbind(basename(path));
    });
  }

  syncDirectory(path: string): Promise<void> {
    return this.#change(() => {
      this.#tell('sync', path);
      const directory = this.#directory(path);
      if (this.#options.ignoresSync !== true) directory.sync();
    });
  }

  #handle(file: SimFile, path: string, readOnly: boolean): DiskFile {
    const era = this.#era;
    const random = this.#random;
    let open = true;
    const guard = () => {
      if (!open || era !== this.#era) throw osError('EBADF', 'use of a closed file', '');
    };
    const usable = (): SimFile => {
      this.#assertUp();
      guard();
      return file;
    };
    const changeNow = (action: () => void, onFailure?: () => void): true => {
      usable();
      if (readOnly) throw osError('EBADF', 'change of a file that is open for reading', '');
      this.#perform(action, onFailure);
      return true;
    };
    const change = (action: () => void, onFailure?: () => void) =>
      this.#next().then(() => void changeNow(action, onFailure));
    const writeNow = (bytes: Buffer, position: number) =>
      changeNow(
        () => file.write(bytes, position),
        () => file.write(bytes.subarray(0, wholeSectors(random, position, bytes.length)), position),
      );
    const blocks = this.#options.blocks === true;
    const syncNow = () => {
      this.#tell('sync', path);
      if (this.#options.ignoresSync !== true) file.sync();
    };
    const failSync = () => file.loseUnsynced(random);
    const sync = () => change(syncNow, failSync);
    return {
      read: (buffer, position) => this.#next().then(() => usable().read(buffer, position)),
      readNow: (buffer, position) => usable().read(buffer, position),
      writev: (buffers, position) => {
        const bytes = Buffer.concat(buffers);
        return this.#next().then(() => void writeNow(bytes, position));
      },
      writeNow: (bytes, position) => blocks && writeNow(Buffer.from(bytes), position),
      datasync: sync,
      datasyncNow: () => blocks && changeNow(syncNow, failSync),
      sync,
      truncate: (length) => change(() => file.truncate(length)),
      size: () => this.#next().then(() => usable().length),
      identity: () => this.#next().then(() => String(usable().number)),
      async close() {
        guard();
        open = false;
      },
    };
  }

  /** Resolves when the next operation takes effect. */
  #next(): Promise<void> {
    return this.#options.delay?.() ?? settled;
  }

  #look<T>(action: () => T): Promise<T> {
    return this.#next().then(() => {
      this.#assertUp();
      return action();
    });
  }

  #assertUp(): void {
    if (this.#down) throw osError('EIO', 'the machine is down', '');
  }

  #change<T>(action: () => T): Promise<T> {
    return this.#look(() => this.#perform(action));
  }

  /** Every operation that changes something goes through here. If it must fail, `onFailure` is called instead of `action`. */
  #perform<T>(action: () => T, onFailure?: () => void): T {
    const number = this.#operationCount++;
    const plan = this.#plan;
    if (plan === null || plan.operation !== number) return action();
    this.#plan = null;
    if (plan.outcome.type === 'kill') {
      this.#stop();
      throw osError('EIO', 'the machine does nothing for a process that was killed', '');
    }
    onFailure?.();
    if (plan.outcome.type === 'error') throw osError(plan.outcome.code, 'injected failure', '');
    this.crash();
    throw osError('EIO', 'the machine went down', '');
  }

  #tell(type: NamedOperation['type'], path: string): void {
    if (this.watcher?.({ type, path }) === true) throw osError('EIO', 'nobody waits for the operation', path);
  }

  #directory(path: string): SimDirectory {
    const node = this.#find(path);
    if (node === null) throw osError('ENOENT', 'open directory', path);
    if (node instanceof SimFile) throw osError('ENOTDIR', 'open directory', path);
    return node;
  }

  #file(path: string): SimFile {
    const node = this.#find(path);
    if (node === null) throw osError('ENOENT', 'open', path);
    if (node instanceof SimDirectory) throw osError('EISDIR', 'open', path);
    return node;
  }

  #find(path: string): SimFile | SimDirectory | null {
    let node: SimFile | SimDirectory | null = this.#root;
    for (const name of namesIn(path)) {
      if (!(node instanceof SimDirectory)) return null;
      node = node.get(name);
    }
    return node;
  }
}

/** Members use the same few paths again and again, and splitting one takes longer than the rest of an operation. */
const splitPaths = new Map<string, readonly string[]>();
const splitPathsMax = 1_000;

function namesIn(path: string): readonly string[] {
  const known = splitPaths.get(path);
  if (known !== undefined) return known;
  if (splitPaths.size === splitPathsMax) splitPaths.clear();
  const names = path.split('/').filter((name) => name !== '');
  splitPaths.set(path, names);
  return names;
}

/** Returns how much of a write was done when it failed. It ends at a sector, because kernels and disks stop nowhere else. */
function wholeSectors(random: Random, position: number, bytes: number): number {
  const end = position + random.below(bytes + 1);
  return Math.max(0, end - (end % sectorBytes) - position);
}

function osError(code: string, what: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${what}${path === '' ? '' : ` '${path}'`}`), { code });
}
