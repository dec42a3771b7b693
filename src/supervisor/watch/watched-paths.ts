/** Decides which files a `watch` setting means, and which folders can hold none. Paths are absolute. */
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import picomatch from 'picomatch';
import { tryOr } from '../../base/try-or.ts';
import { type Entry, IgnoredFiles } from './ignored-files.ts';
import { escapeGlob, type WatchSettings } from './settings.ts';

/** What tools and editors write by themselves. A pattern that begins with such a folder, or names such a file, still means it. */
const ignoredNames = [
  ...['.git', '.hg', '.svn', '.jj', '.clusterctl', 'node_modules', '__pycache__', '.venv', '.DS_Store'],
  // Vim, Emacs, JetBrains, GNOME and KDE
  ...['.*.sw[a-px]', '*~', '4913', '.#*', '#*#', '*___jb_*___', '.goutputstream-*', '*.kate-swp'],
];
const options = { dot: true };

/** A pattern, split into the path with which it begins and the rest. */
interface Glob {
  readonly base: string;
  /** Whether a folder at this path relative to `base` may have a match in it. */
  leadsOn(below: string): boolean;
  /** The last part of the pattern. A file of exactly this name counts even if git ignores it. */
  readonly fileName?: string | undefined;
  /** Takes a path relative to `base`. An empty one is `base` itself. */
  matches(below: string): boolean;
}

export class WatchedPaths {
  readonly #ignored: IgnoredFiles;
  readonly #wanted: readonly Glob[];
  readonly #unwanted: readonly Glob[];
  readonly #unwantedName: RegExp;
  /** For each wanted pattern, whether the files in a folder can count. A scan asks for each of them. */
  readonly #folders = new Map<Glob, Map<string, boolean>>();
  readonly #folder: string;

  constructor({ folder, paths, ignore }: WatchSettings) {
    this.#folder = folder;
    this.#ignored = new IgnoredFiles(folder);
    const patterns = ignore.map(withoutEndSlash);
    const names = patterns
      .filter((pattern) => !pattern.includes('/'))
      .map((name) => (existsSync(resolve(folder, name)) ? escapeGlob(name) : name));
    this.#wanted = paths.map((pattern) => globOf(folder, withoutEndSlash(pattern)));
    this.#unwanted = patterns
      .filter((pattern) => pattern.includes('/'))
      .flatMap((pattern) => [globOf(folder, pattern), globOf(folder, `${pattern}/**`)]);
    this.#unwantedName = new RegExp(
      [...ignoredNames, ...names].map((name) => picomatch.makeRe(name, options).source).join('|'),
    );
  }

  /** The existing folders in which all matches are. None is within another. */
  get roots(): readonly string[] {
    const existing = (path: string): string =>
      isFolder(path) === true || path === '/' ? path : existing(dirname(path));
    const rootOf = ({ base }: Glob) => (within(this.#folder, base) === null ? existing(dirname(base)) : this.#folder);
    const all = [...new Set(this.#wanted.map(rootOf))];
    return all.filter((root) => !all.some((other) => other !== root && within(other, root) !== null));
  }

  /** Lets the next questions look at the disk again. */
  forget(): void {
    this.#ignored.forget();
    this.#folders.clear();
  }

  /** See `IgnoredFiles.listed`. */
  listed(folder: string, entries: readonly Entry[]): void {
    this.#ignored.listed(folder, entries);
  }

  /** Whether a change of this file counts. */
  counts(file: string): boolean {
    const isWanted = (glob: Glob) => {
      const below = within(glob.base, file);
      return below !== null && glob.matches(below) && this.#admits(glob, file, false);
    };
    return this.#wanted.some(isWanted) && !this.#isUnwanted(file);
  }

  /** Whether a file that counts can be in this folder, at any depth. A virtual environment shows only once it is listed. */
  enters(folder: string): boolean {
    const leadsOn = (glob: Glob) => {
      const below = within(glob.base, folder);
      return below !== null && glob.leadsOn(below) && this.#admits(glob, folder, true);
    };
    return this.leadsToBase(folder) || (this.#wanted.some(leadsOn) && !this.#isUnwanted(folder));
  }

  /** Whether a pattern begins with this path. */
  leadsToBase(path: string): boolean {
    return this.#wanted.some(({ base }) => within(path, base) !== null);
  }

  /** Returns the names in this folder with which patterns go on. */
  namedIn(folder: string): readonly string[] {
    return this.#wanted.flatMap(({ base }) => within(folder, base)?.split('/')[0] || []);
  }

  /** Whether neither the path, which is within the pattern's base, nor a folder on the way to it is ignored. */
  #admits(glob: Glob, path: string, isFolder: boolean): boolean {
    if (path === glob.base) return true;
    const slash = path.lastIndexOf('/');
    const name = path.slice(slash + 1);
    if (!this.#isOpen(glob, path.slice(0, slash) || '/') || this.#unwantedName.test(name)) return false;
    return name === glob.fileName || !this.#ignored.has(path, isFolder, glob.base);
  }

  #isOpen(glob: Glob, folder: string): boolean {
    const known = this.#folders.get(glob) ?? new Map<string, boolean>();
    this.#folders.set(glob, known);
    const isOpen =
      known.get(folder) ??
      (folder === glob.base ||
        (this.#admits(glob, folder, true) &&
          (folder.endsWith(`/${glob.fileName}`) || !this.#ignored.isEnvironment(folder))));
    known.set(folder, isOpen);
    return isOpen;
  }

  #isUnwanted(path: string): boolean {
    return this.#unwanted.some((glob) => {
      const below = within(glob.base, path);
      return below !== null && glob.matches(below);
    });
  }
}

/** A pattern without wildcards means a file, or a folder with everything in it. Names that exist, such as `app/[id]`, have none. */
function globOf(folder: string, pattern: string): Glob {
  const parts = pattern.split('/');
  const pathOf = (count: number) =>
    resolve(
      folder,
      parts
        .slice(0, count)
        .map((part) => `${part}/`)
        .join(''),
    );
  const existing = parts.findLastIndex((_, at) => existsSync(pathOf(at + 1))) + 1;
  const { base, glob } = picomatch.scan(parts.slice(existing).join('/'), { unescape: true });
  const from = resolve(pathOf(existing), base);
  if (glob === '') return { base: from, leadsOn: () => true, matches: () => true };
  const isMatch = picomatch(glob, options);
  return {
    base: from,
    leadsOn: folderTest(glob),
    fileName: parts.at(-1),
    matches: (below) => (below === '' ? glob === '**' : isMatch(below)),
  };
}

/** Returns a test for the folders that the pattern can pass through, by its parts up to the first `**`. */
function folderTest(glob: string): Glob['leadsOn'] {
  const parts = glob.split('/');
  // A group such as `{src,lib/core}` spans parts, so from there on only the depth is known.
  const isOpen = (part: string) => (part.match(/[{(]/g)?.length ?? 0) !== (part.match(/[})]/g)?.length ?? 0);
  const unknownAt = parts.findIndex((part) => part.includes('**') || isOpen(part));
  const tests = parts.slice(0, unknownAt).map((part) => picomatch(part, options));
  const depthMax = glob.includes('**') ? Number.POSITIVE_INFINITY : parts.length - 1;
  return (below) => {
    const names = below === '' ? [] : below.split('/');
    return names.length <= depthMax && tests.every((test, at) => at >= names.length || test(names[at] ?? ''));
  };
}

/** Returns `path` relative to `folder`, or null if it is outside. */
function within(folder: string, path: string): string | null {
  if (path === folder) return '';
  const start = folder.endsWith('/') ? folder : `${folder}/`;
  return path.startsWith(start) ? path.slice(start.length) : null;
}

function withoutEndSlash(pattern: string): string {
  return pattern.replace(/(?<=.)\/$/, '');
}

/** Returns null if there is nothing at this path. */
export function isFolder(path: string): boolean | null {
  return tryOr(() => statSync(path).isDirectory(), null);
}
