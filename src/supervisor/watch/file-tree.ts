/**
 * Mirrors the files below a folder that a `watch` setting means, and reports their changes. The tree watches folders and never
 * single files, so an atomic save is seen like any other. An event only says where to look: a change is a difference
 * from the mirror. Libraries take four to fifteen times the CPU of a plain walk for their first scan.
 */
import { type FSWatcher, lstatSync, readdirSync, type Stats, statSync, watch } from 'node:fs';
import { tryOr } from '../../base/try-or.ts';
import { Overflows } from './overflows.ts';
import { isFolder, type WatchedPaths } from './watched-paths.ts';

export interface TreeOptions {
  readonly paths: Pick<
    WatchedPaths,
    'appeared' | 'counts' | 'enters' | 'follows' | 'isPassage' | 'leadsToBase' | 'listed' | 'namedIn'
  >;
  /** `folders`: a watcher for each folder. `tree`: one watcher for all folders, as macOS needs. A number is the interval of polls, in milliseconds. */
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
  /** No watcher of a tree covers the folder from above: the root, a symbolic link, or a folder in a passage. */
  readonly isTop: boolean;
  readonly isLink: boolean;
  watcher: FSWatcher | null;
  /** Starts the scan that follows the opening of a watcher of a tree. */
  catchUp?: NodeJS.Timeout;
  isDropped: boolean;
}

/**
 * `first` belongs to the first scan with these rules, in which an old file is not a change. Like `anew`, `first` includes the
 * subfolders, and renews the watchers, because a folder may have been replaced.
 */
type Scan = 'first' | 'anew' | 'poll';

/** The interval for folders that cannot be watched. */
export const fallbackPollMs = 5_000;
/** The interval for what no event tells: changes of the root, of the targets of links, and in passages, and lost events. */
export const unreportedPollMs = 1_000;
/** On macOS, a watcher of a tree misses the changes before its event stream runs. The tree is scanned once more after this time. */
const streamStartMs = 1_000;
/** More links than this take turns. */
const linksPerPollMax = 500;
/** A scan yields to the event loop after this time. */
const sliceMs = 10;

const overflows = new Overflows();

export class FileTree {
  /** The number of files. */
  size = 0;
  readonly #options: TreeOptions;
  readonly #root: Folder;
  readonly #due = new Map<Folder, Scan>();
  readonly #polled = new Set<Folder>();
  /** The identity of the folder to which each top leads. */
  readonly #tops = new Map<Folder, string>();
  /** The folder of each symbolic link that counts as a file, or may come to. The next to be polled is first. */
  readonly #links = new Map<string, Folder>();
  readonly #passages = new Set<Folder>();
  readonly #unreportedPoll = setInterval(() => this.#pollUnreported(), unreportedPollMs).unref();
  #overflows = overflows.count;
  #sinceMs: number;
  #poll: NodeJS.Timeout | undefined;
  #slice: NodeJS.Immediate | undefined;
  #isScanned = false;
  /** Until a rescan is complete, an event or another scan may be the first to find a file that only the new rules count. */
  #isRescanning = false;

  constructor(root: string, options: TreeOptions) {
    this.#options = options;
    this.#sinceMs = options.sinceMs;
    this.#root = this.#newFolder(root, { isTop: true, isLink: false }, 'first');
  }

  /** Call this when other files count. A file that is new to the mirror has changed if it is newer than this Unix time. */
  rescan(sinceMs: number): void {
    if (this.#isScanned && this.#due.size === 0) this.#sinceMs = sinceMs;
    this.#isRescanning = true;
    this.#schedule(this.#root, 'first');
  }

  /** Reports the links whose targets have changed. */
  pollLinks(): void {
    for (const [path, folder] of [...this.#links].slice(0, linksPerPollMax))
      if (folder.isDropped) this.#links.delete(path);
      else this.#update(folder, path.slice(path.lastIndexOf('/') + 1), statsOf(path), 'poll');
  }

  close(): void {
    clearInterval(this.#poll);
    clearInterval(this.#unreportedPoll);
    clearImmediate(this.#slice);
    this.#drop(this.#root, () => {});
  }

  #newFolder(path: string, { isTop, isLink }: Pick<Folder, 'isTop' | 'isLink'>, scan: Scan): Folder {
    const folder = { path, files: new Map(), folders: new Map(), isTop, isLink, watcher: null, isDropped: false };
    if (isTop) this.#tops.set(folder, identityOf(path));
    this.#schedule(folder, scan === 'poll' ? 'anew' : scan);
    return folder;
  }

  #pollUnreported(): void {
    this.#renewTops();
    this.pollLinks();
    for (const passage of this.#passages) this.#schedule(passage, 'poll');
    if (this.#overflows !== overflows.count) this.#schedule(this.#root, 'anew');
    this.#overflows = overflows.count;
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
    if (this.#due.size > 0) return;
    this.#isRescanning = false;
    if (this.#isScanned) return;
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
    const { method, paths, onUnwatched } = this.#options;
    if (method === 'tree' && (!folder.isTop || folder.watcher !== null)) return;
    // On macOS, even a watcher of one folder receives the events of its whole tree.
    if (method === 'tree' && paths.isPassage(folder.path)) {
      this.#passages.add(folder);
      return;
    }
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
        if (method === 'tree') this.#catchUpLater(folder);
      } catch (error) {
        fail(error);
      }
  }

  #catchUpLater(top: Folder): void {
    clearTimeout(top.catchUp);
    top.catchUp = setTimeout(() => this.#schedule(top, 'anew'), streamStartMs).unref();
  }

  #pollEvery(folder: Folder, intervalMs: number): void {
    this.#polled.add(folder);
    this.#poll ??= setInterval(() => {
      // A lost watcher of a tree leaves all its folders unwatched.
      for (const polled of this.#polled) this.#schedule(polled, this.#options.method === 'tree' ? 'anew' : 'poll');
    }, intervalMs).unref();
  }

  #onEvent(top: Folder, event: string, below: string | null): void {
    overflows.noteEvent();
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
    if (scan !== 'first' && entry !== undefined) paths.appeared(path);
    const isSymlink = entry?.isSymbolicLink() === true;
    // A link to a folder is followed only if the user has named the link.
    const isNamedLink = isSymlink && paths.leadsToBase(path);
    const isLink = isNamedLink && isFolder(path) === true;
    const hasFolder = isLink || entry?.isDirectory() === true;
    const isFile = entry !== undefined && !hasFolder && paths.counts(path);
    if (this.#links.size > 0) this.#links.delete(path);
    if (isNamedLink || (isSymlink && isFile)) this.#links.set(path, folder);
    const known = folder.folders.get(name);
    if (known !== undefined && hasFolder && known.isLink === isLink && (scan !== 'first' || paths.enters(path))) {
      if (scan !== 'poll') this.#schedule(known, scan);
      return;
    }
    if (known !== undefined && folder.folders.delete(name)) this.#drop(known, onChanged);
    if (hasFolder && paths.enters(path))
      folder.folders.set(name, this.#newFolder(path, { isTop: isLink || this.#passages.has(folder), isLink }, scan));
    const stat = isFile && isSymlink && paths.follows(path) ? targetOf : statsOf;
    const stats = isFile ? stat(path) : undefined;
    // A restart reads an env file that is a named pipe, which changes the pipe's time and would cause the next restart.
    this.#updateFile(folder, name, stats?.isFIFO() === true ? undefined : stats, scan);
  }

  #updateFile(folder: Folder, name: string, stats: Stats | undefined, scan: Scan): void {
    const before = folder.files.get(name);
    const version = stats && `${stats.mtimeMs} ${stats.size} ${stats.ino}`;
    if (version === before) return;
    if (version === undefined) folder.files.delete(name);
    else folder.files.set(name, version);
    this.size += Number(before === undefined) - Number(version === undefined);
    const isOld =
      (scan === 'first' || this.#isRescanning) &&
      before === undefined &&
      stats !== undefined &&
      !(stats.mtimeMs > this.#sinceMs && stats.mtimeMs <= Date.now() + 1);
    if (!isOld) this.#options.onChanged(childOf(folder, name));
  }

  #drop(folder: Folder, onRemoved: (file: string) => void): void {
    folder.watcher?.close();
    clearTimeout(folder.catchUp);
    this.#due.delete(folder);
    this.#polled.delete(folder);
    this.#tops.delete(folder);
    this.#passages.delete(folder);
    this.size -= folder.files.size;
    for (const name of folder.files.keys()) onRemoved(childOf(folder, name));
    folder.isDropped = true;
    for (const child of folder.folders.values()) this.#drop(child, onRemoved);
  }
}

function childOf({ path }: Folder, name: string): string {
  return path === '/' ? `/${name}` : `${path}/${name}`;
}

/** A new folder may get the inode of a deleted folder. */
function identityOf(path: string): string {
  const stats = tryOr(() => statSync(path), null);
  return stats === null ? '' : `${stats.dev} ${stats.ino} ${stats.birthtimeMs}`;
}

/** Returns the stats of the file to which a link leads, or else the stats of the link. */
function targetOf(link: string): Stats | undefined {
  const target = tryOr(() => statSync(link, { throwIfNoEntry: false }), undefined);
  return target?.isFile() === true ? target : statsOf(link);
}

function statsOf(path: string): Stats | undefined {
  return tryOr(() => lstatSync(path, { throwIfNoEntry: false }), undefined);
}
