/** Decides which files a `watch` setting means, and which folders can hold none. Paths are absolute. */
import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import picomatch from 'picomatch';
import { tryOr } from '../../base/try-or.ts';
import { IgnoredFiles } from './ignored-files.ts';
import { escapeGlob, type WatchSettings } from './settings.ts';

/** What tools and editors write by themselves. A pattern that begins with such a folder, or names such a file, still means it. */
const ignoredNames = [
  ...['.git', '.hg', '.svn', '.jj', '.clusterctl', 'node_modules', '__pycache__', '.venv', '.DS_Store'],
  // Vim, Emacs, JetBrains, GNOME and KDE
  ...['.*.sw[a-px]', '*~', '4913', '.#*', '#*#', '*___jb_*___', '.goutputstream-*', '*.kate-swp'],
];
const options = { dot: true };
const isIgnoredName = picomatch(ignoredNames, options);

/** A pattern, split into the path with which it begins and the rest. */
interface Glob {
  readonly base: string;
  /** How many levels below `base` a match can be. */
  readonly depth: number;
  /** The last part of the pattern. A file of exactly this name counts even if git ignores it. */
  readonly fileName?: string | undefined;
  /** Takes a path relative to `base`. An empty one is `base` itself. */
  matches(below: string): boolean;
}

export class WatchedPaths {
  readonly ignored: IgnoredFiles;
  readonly #wanted: readonly Glob[];
  readonly #unwanted: readonly Glob[];
  readonly #isUnwantedName: (name: string) => boolean;

  constructor({ folder, paths, ignore }: WatchSettings) {
    this.ignored = new IgnoredFiles(folder);
    const patterns = ignore.map(withoutEndSlash);
    const names = patterns
      .filter((pattern) => !pattern.includes('/'))
      .map((name) => (existsSync(resolve(folder, name)) ? escapeGlob(name) : name));
    this.#wanted = paths.map((pattern) => globOf(folder, withoutEndSlash(pattern)));
    this.#unwanted = patterns
      .filter((pattern) => pattern.includes('/'))
      .flatMap((pattern) => [globOf(folder, pattern), globOf(folder, `${pattern}/**`)]);
    this.#isUnwantedName = names.length === 0 ? () => false : picomatch(names, options);
  }

  /** The files and folders in which all matches are. They may not exist. */
  get bases(): readonly string[] {
    return [...new Set(this.#wanted.map(({ base }) => base))];
  }

  /** Whether a change of this file counts. */
  counts(path: string): boolean {
    return this.#reaches(
      path,
      () => false,
      (glob, below) => glob.matches(below),
    );
  }

  /** Whether the path has to be watched, because it may count, or may lead to a file that does. */
  matters(path: string): boolean {
    return (
      this.#wanted.some(({ base }) => within(path, base) !== null) ||
      this.#reaches(
        path,
        () => isFolder(path) !== false,
        () => true,
      )
    );
  }

  #reaches(path: string, mayBeFolder: () => boolean, accepts: (glob: Glob, below: string) => boolean): boolean {
    const isWanted = this.#wanted.some((glob) => {
      const below = within(glob.base, path);
      if (below === null || !accepts(glob, below)) return false;
      const names = below === '' ? [] : below.split('/');
      if (names.length > glob.depth || names.some((name) => isIgnoredName(name) || this.#isUnwantedName(name)))
        return false;
      let reached = glob.base;
      return !names.some((name, at) => {
        reached = join(reached, name);
        return name !== glob.fileName && this.ignored.has(reached, at < names.length - 1 || mayBeFolder(), glob.base);
      });
    });
    const isUnwanted = (glob: Glob) => {
      const below = within(glob.base, path);
      return below !== null && glob.matches(below);
    };
    return isWanted && !this.#unwanted.some(isUnwanted);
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
  if (glob === '') return { base: from, depth: Number.POSITIVE_INFINITY, matches: () => true };
  const isMatch = picomatch(glob, options);
  const depth = glob.includes('**') ? Number.POSITIVE_INFINITY : glob.split('/').length;
  return {
    base: from,
    depth,
    fileName: parts.at(-1),
    matches: (below) => (below === '' ? glob === '**' : isMatch(below)),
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
