/** Decides which files a `watch` setting means, and which folders can hold none. Paths are absolute. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import picomatch from 'picomatch';
import { tryOr } from '../../base/try-or.ts';
import { type Entry, IgnoredFiles } from './ignored-files.ts';
import { escapeGlob, type WatchSettings } from './settings.ts';
import { storedName } from './stored-name.ts';

/** What tools and editors write by themselves. A pattern that begins with such a folder, or names such a file, still means it. */
const ignoredNames = [
  ...['.git', '.hg', '.svn', '.jj', '.clusterctl', 'node_modules', '__pycache__', '.venv', '.DS_Store'],
  // Vim, Emacs, JetBrains, GNOME and KDE
  ...['.*.sw[a-px]', '*~', '4913', '.#*', '#*#', '*___jb_*___', '.goutputstream-*', '*.kate-swp'],
];
const options = { dot: true };

/** A pattern, split into the path with which it begins and the rest. */
interface Glob {
  readonly pattern: string;
  /** As the file system has stored it. */
  readonly base: string;
  /** The first part of the pattern that did not exist, as a path. Once it does, `base` may be another. */
  readonly missing: string | null;
  /** Whether every folder below `base` may have a match. */
  readonly isDeep: boolean;
  /** Whether a folder at this path relative to `base` may have a match in it. */
  leadsOn(below: string): boolean;
  /** Whether the last part of the pattern spells out this name. Such a file counts even if git ignores it. */
  names(name: string): boolean;
  /** Takes a path relative to `base`. An empty one is `base` itself. */
  matches(below: string): boolean;
}

/** A wanted pattern for which no file has counted. */
export interface Unmatched {
  readonly pattern: string;
  readonly matchesFolder: boolean;
}

export class WatchedPaths {
  readonly #ignored: IgnoredFiles;
  #wanted: readonly Glob[];
  #unwanted: readonly Glob[];
  readonly #unwantedName: RegExp;
  /** For each wanted pattern, whether the files in a folder can count. A scan asks for each of them. */
  readonly #folders = new Map<Glob, Map<string, boolean>>();
  /** Whether each unmatched pattern matches a folder. */
  readonly #unmatched: Map<Glob, boolean>;
  readonly #folder: string;
  /** For each folder that a link shares with its target, the pattern that means everything in it. */
  readonly #wholeFolders = new Map<string, Glob>();

  constructor({ folder, paths, ignore }: WatchSettings) {
    this.#folder = folder;
    this.#ignored = new IgnoredFiles(folder);
    const patterns = ignore.map(withoutEndSlash);
    const names = patterns
      .filter((pattern) => !pattern.includes('/'))
      .flatMap((name) =>
        existsSync(resolve(folder, name)) ? [name, storedName(resolve(folder, name))].map(escapeGlob) : name,
      );
    this.#wanted = paths.map((pattern) => globOf(folder, withoutEndSlash(pattern)));
    this.#unmatched = new Map(this.#wanted.map((glob) => [glob, false]));
    this.#unwanted = patterns
      .filter((pattern) => pattern.includes('/'))
      .flatMap((pattern) => [globOf(folder, pattern), globOf(folder, `${pattern}/**`)]);
    this.#unwantedName = new RegExp(
      [...ignoredNames, ...names].map((name) => picomatch.makeRe(name, options).source).join('|'),
    );
  }

  /** The patterns that no call of `counts` has matched. Ask after the first scan. */
  get unmatched(): readonly Unmatched[] {
    return [...this.#unmatched].map(([{ pattern }, matchesFolder]) => ({ pattern, matchesFolder }));
  }

  /** Looks at the ignore rules, and for folders that patterns have waited for. Returns true if other files may count now. */
  refresh(): boolean {
    let isChanged = this.#ignored.haveRulesChanged();
    const renewed = (glob: Glob) => {
      if (glob.missing === null || !existsSync(glob.missing)) return glob;
      const now = globOf(this.#folder, glob.pattern);
      isChanged ||= now.base !== glob.base;
      this.#folders.delete(glob);
      this.#unmatched.delete(glob);
      return now;
    };
    this.#wanted = this.#wanted.map(renewed);
    this.#unwanted = this.#unwanted.map(renewed);
    if (isChanged) this.forget();
    return isChanged;
  }

  /** See `IgnoredFiles.appeared`. */
  appeared(file: string): void {
    this.#ignored.appeared(file);
  }

  /**
   * Whether the folder is outside the project, and only on the way to what the patterns mean. It may be the home folder,
   * so it must not get a recursive watcher.
   */
  isPassage(folder: string): boolean {
    const isAbove = within(folder, this.#folder) !== null;
    const covers = ({ base, isDeep }: Glob) => within(base, folder) !== null && (isDeep || !isAbove);
    return within(this.#folder, folder) === null && !this.#wanted.some(covers);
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
    if (!this.#wanted.some(isWanted) || this.#isUnwanted(file)) return false;
    if (this.#unmatched.size > 0)
      for (const glob of this.#unmatched.keys()) if (isWanted(glob)) this.#unmatched.delete(glob);
    return true;
  }

  /**
   * Whether a change of this symbolic link's target counts as a change of the link. It does unless the target is
   * ignored: with `public/app.css -> ../dist/app.css`, a process that writes `dist` would restart for ever. A link that
   * a pattern names is always followed.
   */
  follows(link: string): boolean {
    const isNamed = (glob: Glob) => {
      const below = within(glob.base, link);
      return below === '' || (below !== null && glob.matches(below) && glob.names(basename(link)));
    };
    if (this.#wanted.some(isNamed)) return true;

    const target = this.#resolved(link);
    let shared = this.#resolved(dirname(link));
    if (target === null || shared === null) return false;

    // The link counts, so the folders that it shares with its target are not a reason to ignore the target.
    while (within(shared, target) === null) shared = dirname(shared);
    const whole = this.#wholeFolders.getOrInsertComputed(shared, () => globOf(shared, '.'));
    return this.#admits(whole, target, false) && !this.#isUnwanted(target);
  }

  /** Resolves symbolic links, but keeps the run's spelling of the project's folder. Null if the path leads nowhere. */
  #resolved(path: string): string | null {
    return tryOr(() => {
      const real = realpathSync.native(path);
      const below = within(realpathSync.native(this.#folder), real);
      return below === null ? real : resolve(this.#folder, below);
    }, null);
  }

  /** Whether a file that counts can be in this folder, at any depth. A virtual environment shows only once it is listed. */
  enters(folder: string): boolean {
    for (const glob of this.#unmatched.keys()) {
      const below = within(glob.base, folder);
      if (below && !glob.pattern.endsWith('**') && glob.matches(below)) this.#unmatched.set(glob, true);
    }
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
    return glob.names(name) || !this.#ignored.has(path, isFolder, glob.base);
  }

  #isOpen(glob: Glob, folder: string): boolean {
    const known = this.#folders.getOrInsertComputed(glob, () => new Map<string, boolean>());
    const isOpen =
      known.get(folder) ??
      (folder === glob.base ||
        (this.#admits(glob, folder, true) &&
          (glob.names(folder.slice(folder.lastIndexOf('/') + 1)) || !this.#ignored.isEnvironment(folder))));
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
  const pathOf = (count: number) => resolve(folder, `${parts.slice(0, count).join('/')}${count > 0 ? '/' : ''}`);
  const existing = parts.findLastIndex((_, at) => existsSync(pathOf(at + 1))) + 1;
  const { base, glob } = picomatch.scan(parts.slice(existing).join('/'), { unescape: true });
  const stored = parts.slice(0, existing).reduce(
    (parent, part) => {
      const path = resolve(parent, part);
      // The project keeps the spelling by which the run knows it.
      return within(path, folder) !== null || path === parent ? path : resolve(dirname(path), storedName(path));
    },
    isAbsolute(pattern) ? '/' : folder,
  );
  const common = {
    pattern,
    base: resolve(stored, base),
    missing: existing < parts.length ? pathOf(existing + 1) : null,
    isDeep: glob === '' || glob.startsWith('**'),
  };
  if (glob === '') return { ...common, leadsOn: () => true, names: () => false, matches: () => true };
  const isMatch = matcherOf(glob);
  const last = parts.at(-1) ?? '';
  const isNamed = /[*?]/.test(last) || last === '' ? () => false : matcherOf(last);
  return {
    ...common,
    leadsOn: folderTest(glob),
    names: (name) => name === last || isNamed(name),
    matches: (below) => (below === '' ? glob === '**' : isMatch(below)),
  };
}

/** A letter such as é may be stored as one character or as two, which look the same. */
function matcherOf(glob: string): (path: string) => boolean {
  const isMatch = picomatch(glob.normalize(), options);
  return /\P{ASCII}/u.test(glob) ? (path) => isMatch(path.normalize()) : isMatch;
}

/** Returns a test for the folders that the pattern can pass through, by its parts up to the first `**`. */
function folderTest(glob: string): Glob['leadsOn'] {
  const parts = glob.split('/');
  // A group such as `{src,lib/core}` spans parts, so from there on only the depth is known.
  const isOpen = (part: string) => (part.match(/[{(]/g)?.length ?? 0) !== (part.match(/[})]/g)?.length ?? 0);
  const unknownAt = parts.findIndex((part) => part.includes('**') || isOpen(part));
  const tests = parts.slice(0, unknownAt).map(matcherOf);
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
