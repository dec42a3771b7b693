/**
 * Mirrors the files below a folder that a `watch` setting means, and reports their changes. It watches folders and never
 * single files, so an atomic save is seen like any other. An event only says where to look: a change is a difference
 * from the mirror. Libraries take four to fifteen times the CPU of a plain walk for their first scan.
 */
import { type FSWatcher, lstatSync, readdirSync, type Stats, statSync, watch } from 'node:fs';
import { tryOr } from '../../base/try-or.ts';
import { isFolder, type WatchedPaths } from './watched-paths.ts';

export interface TreeOptions {
  readonly paths: Pick<WatchedPaths, 'counts' | 'enters' | 'leadsToBase' | 'listed' | 'namedIn'>;
  /** `folders`: a watcher for each. `tree`: one for all, as macOS needs. A number is the interval of polls, in milliseconds. */
  readonly method: 'folders' | 'tree' | number;
  /** A file that the first scan finds has changed if it is newer than this Unix time. */
  readonly sinceMs: number;
  onChanged(file: string): void;
  /** The first scan is complete. */
  onScanned(): void;
  /** A folder cannot be watched, and is polled instead. */
  onUnwatched(error: unknown): void;
}

interface Folder {
  readonly path: string;
  /** The version of each file, by name. */
  readonly files: Map<string, string>;
  readonly folders: Map<string, Folder>;
  /** The root, or a symbolic link. A watcher of a tree does not follow links. */
  readonly isTop: boolean;
  watcher: FSWatcher | null;
}

/** `first` belongs to the first scan. `anew` also renews the watchers, because a folder may have been replaced. */
type Scan = 'first' | 'anew' | 'poll';

/** The interval for folders that cannot be watched. */
export const fallbackPollMs = 5_000;
/** No event tells that the root, or the target of a link, has been created or replaced. It is checked at this interval. */
const topsPollMs = 1_000;
/** A scan yields to the event loop after this time. */
const sliceMs = 10;

export class FileTree {
  /** The number of files. */
  size = 0;
  readonly #options: TreeOptions;
  readonly #root: Folder;
  readonly #due = new Map<Folder, Scan>();
  readonly #polled = new Set<Folder>();
  /** The identity of the folder to which each top leads. */
  readonly #tops = new Map<Folder, string>();
  readonly #topsPoll = setInterval(() => this.#renewTops(), topsPollMs).unref();
  #poll: NodeJS.Timeout | undefined;
  #slice: NodeJS.Immediate | undefined;
  #isScanned = false;

  constructor(root: string, options: TreeOptions) {
    this.#options = options;
    this.#root = this.#newFolder(root, true, 'first');
  }

  close(): void {
    clearInterval(this.#poll);
    clearInterval(this.#topsPoll);
    clearImmediate(this.#slice);
    this.#drop(this.#root, () => {});
  }

  #newFolder(path: string, isTop: boolean, scan: Scan): Folder {
    const folder = { path, files: new Map(), folders: new Map(), isTop, watcher: null };
    if (isTop) this.#tops.set(folder, identityOf(path));
    this.#schedule(folder, scan === 'poll' ? 'anew' : scan);
    return folder;
  }

  #renewTops(): void {
    for (const [top, before] of this.#tops) {
      const identity = identityOf(top.path);
      if (identity === before) continue;
      this.#tops.set(top, identity);
      top.watcher?.close();
      top.watcher = null;
      this.#schedule(top, 'anew');
    }
  }

  #schedule(folder: Folder, scan: Scan): void {
    if ((this.#due.get(folder) ?? 'poll') === 'poll') this.#due.set(folder, scan);
    this.#slice ??= setImmediate(() => this.#scanSlice());
  }

  #scanSlice(): void {
    const endMs = performance.now() + sliceMs;
    for (const [folder, scan] of this.#due) {
      if (performance.now() > endMs) break;
      this.#due.delete(folder);
      this.#scan(folder, scan);
    }
    this.#slice = this.#due.size > 0 ? setImmediate(() => this.#scanSlice()) : undefined;
    if (this.#due.size > 0 || this.#isScanned) return;
    this.#isScanned = true;
    this.#options.onScanned();
  }

  #scan(folder: Folder, scan: Scan): void {
    if (scan !== 'poll') this.#watch(folder);
    const gone = new Set([...folder.files.keys(), ...folder.folders.keys()]);
    const { paths } = this.#options;
    const entries = tryOr(() => readdirSync(folder.path, { withFileTypes: true }), null);
    if (entries !== null) paths.listed(folder.path, entries);
    for (const entry of entries ?? []) {
      gone.delete(entry.name);
      this.#update(folder, entry.name, entry, scan);
    }
    // A folder that may not be listed may still be passed through.
    for (const name of entries === null ? paths.namedIn(folder.path) : []) {
      gone.delete(name);
      this.#update(folder, name, statsOf(childOf(folder, name)), scan);
    }
    for (const name of gone) this.#update(folder, name, undefined, scan);
  }

  #watch(folder: Folder): void {
    const { method, onUnwatched } = this.#options;
    if (method === 'tree' && (!folder.isTop || folder.watcher !== null)) return;
    // The old watcher is closed first, because both would share the kernel's watch.
    folder.watcher?.close();
    folder.watcher = null;
    const fail = (error: unknown) => {
      if (isFolder(folder.path) === true) onUnwatched(error);
      this.#pollEvery(folder, fallbackPollMs);
    };
    if (typeof method === 'number') this.#pollEvery(folder, method);
    else
      try {
        const options = { persistent: false, recursive: method === 'tree' };
        folder.watcher = watch(folder.path, options, (event, below) => this.#onEvent(folder, event, below));
        folder.watcher.on('error', fail);
        this.#polled.delete(folder);
      } catch (error) {
        fail(error);
      }
  }

  #pollEvery(folder: Folder, intervalMs: number): void {
    this.#polled.add(folder);
    this.#poll ??= setInterval(() => {
      // A lost watcher of a tree leaves all its folders unwatched.
      for (const polled of this.#polled) this.#schedule(polled, this.#options.method === 'tree' ? 'anew' : 'poll');
    }, intervalMs).unref();
  }

  #onEvent(top: Folder, event: string, below: string | null): void {
    if (below === null) {
      this.#schedule(top, 'anew');
      return;
    }
    const names = below.split('/');
    let folder = top;
    let name = names.shift() ?? '';
    for (let next = folder.folders.get(name); next !== undefined && names.length > 0; next = folder.folders.get(name)) {
      folder = next;
      name = names.shift() ?? '';
    }
    const stats = statsOf(childOf(folder, name));
    // On a file system that keeps whole seconds, a second write may leave the version as it is.
    if (
      stats !== undefined &&
      stats.mtimeMs % 1000 === 0 &&
      Date.now() - stats.mtimeMs < 2000 &&
      folder.files.has(name)
    )
      folder.files.set(name, '');
    this.#update(folder, name, stats, event === 'rename' ? 'anew' : 'poll');
  }

  /** `entry` is what has this name in the folder now, if anything. */
  #update(
    folder: Folder,
    name: string,
    entry: Pick<Stats, 'isDirectory' | 'isSymbolicLink'> | undefined,
    scan: Scan,
  ): void {
    const { paths, onChanged } = this.#options;
    const path = childOf(folder, name);
    // Only a link that the user has named is followed. Its target may come later.
    const isLink = entry?.isSymbolicLink() === true && paths.leadsToBase(path) && isFolder(path) !== false;
    const hasFolder = isLink || entry?.isDirectory() === true;
    const known = folder.folders.get(name);
    if (known !== undefined && hasFolder && known.isTop === isLink) {
      if (scan === 'anew') this.#schedule(known, scan);
      return;
    }
    if (known !== undefined && folder.folders.delete(name)) this.#drop(known, onChanged);
    if (hasFolder && paths.enters(path)) folder.folders.set(name, this.#newFolder(path, isLink, scan));
    this.#updateFile(
      folder,
      name,
      entry !== undefined && !hasFolder && paths.counts(path) ? statsOf(path) : undefined,
      scan,
    );
  }

  #updateFile(folder: Folder, name: string, stats: Stats | undefined, scan: Scan): void {
    const { sinceMs, onChanged } = this.#options;
    const before = folder.files.get(name);
    const version = stats && `${stats.mtimeMs} ${stats.size} ${stats.ino}`;
    if (version === before) return;
    if (version === undefined) folder.files.delete(name);
    else folder.files.set(name, version);
    this.size += Number(before === undefined) - Number(version === undefined);
    const isOld =
      scan === 'first' && stats !== undefined && !(stats.mtimeMs > sinceMs && stats.mtimeMs <= Date.now() + 1);
    if (!isOld) onChanged(childOf(folder, name));
  }

  #drop(folder: Folder, onRemoved: (file: string) => void): void {
    folder.watcher?.close();
    this.#due.delete(folder);
    this.#polled.delete(folder);
    this.#tops.delete(folder);
    this.size -= folder.files.size;
    for (const name of folder.files.keys()) onRemoved(childOf(folder, name));
    for (const child of folder.folders.values()) this.#drop(child, onRemoved);
  }
}

function childOf({ path }: Folder, name: string): string {
  return path === '/' ? `/${name}` : `${path}/${name}`;
}

/** A new folder may get the inode of a deleted one. */
function identityOf(path: string): string {
  const stats = tryOr(() => statSync(path), null);
  return stats === null ? '' : `${stats.dev} ${stats.ino} ${stats.birthtimeMs}`;
}

function statsOf(path: string): Stats | undefined {
  return tryOr(() => lstatSync(path, { throwIfNoEntry: false }), undefined);
}
