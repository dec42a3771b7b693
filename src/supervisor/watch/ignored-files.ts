/** Knows which files of a project are not its sources: those that git ignores, and virtual environments. Paths are absolute. */
import { type Dirent, existsSync, lstatSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import ignore, { type Ignore } from 'ignore';
import { readTextFile } from '../../base/files/text-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { gitFile, globalIgnoreFile, ignoresCase, trackedDespiteRules } from './repository.ts';

/** A folder with one of these in it is an environment of Python or conda, whatever its name is. */
const environmentMarks = ['pyvenv.cfg', 'conda-meta'];

const rulesName = '.gitignore';

export type Entry = Pick<Dirent, 'name'>;

interface Rules {
  readonly folder: string;
  readonly patterns: Ignore;
  readonly ignoreCase: boolean;
  /** The results of `patternsAt`, by depth. */
  readonly byDepth: Ignore[];
}

interface Repository {
  readonly globalFile: string;
  readonly excludeFile: string;
  readonly ignoreCase: boolean;
  readonly indexFile: string;
  indexVersion: string;
  /** See `trackedDespiteRules`. */
  tracked: ReadonlySet<string> | null;
}

/** What applies in a folder. */
interface Scope {
  /** The nearest first. */
  readonly rules: readonly Rules[];
  readonly repository: Repository | null;
}

export class IgnoredFiles {
  readonly #top: string;
  /** By their roots. */
  readonly #repositories = new Map<string, Repository>();
  /** The version of each file with rules at the last `haveRulesChanged`, or at its first use. Empty if it was missing. */
  readonly #versions = new Map<string, string>();
  readonly #scopes = new Map<string, Scope>();
  #listing: { readonly folder: string; readonly entries: readonly Entry[] } | null = null;

  /** The `.gitignore` files above `project` count up to the root of its repository. */
  constructor(project: string) {
    let top = project;
    while (!this.#exists(top, '.git') && top !== dirname(top)) top = dirname(top);
    this.#top = this.#exists(top, '.git') ? top : project;
    // No event tells that one of these is created.
    for (let folder = project; folder !== this.#top; folder = dirname(folder))
      this.#track(join(dirname(folder), rulesName));
  }

  /** Whether a file with rules has been changed, created or removed since the last call, or other ignored files are tracked. */
  haveRulesChanged(): boolean {
    let isChanged = false;
    for (const [file, before] of this.#versions) {
      const version = versionOf(file);
      isChanged ||= version !== before;
      this.#versions.set(file, version);
    }
    for (const [top, repository] of this.#repositories) {
      const indexVersion = versionOf(repository.indexFile);
      if (!isChanged && indexVersion === repository.indexVersion) continue;
      const tracked = trackedDespiteRules(top);
      isChanged ||= !isDeepStrictEqual(tracked, repository.tracked);
      repository.indexVersion = indexVersion;
      repository.tracked = tracked;
    }
    return isChanged;
  }

  /** Call this for a file that may be new since the first scan. */
  appeared(file: string): void {
    if (file.endsWith(`/${rulesName}`) && !this.#versions.has(file)) this.#versions.set(file, '');
  }

  /**
   * Whether the path is ignored below `base`. Ask about its folders first. Rules that ignore `base` itself do not count,
   * because the user has named it.
   */
  has(path: string, isFolder: boolean, base: string): boolean {
    if (!this.#isExcluded(path, isFolder, base)) return false;
    return this.#scopeOf(dirname(path)).repository?.tracked?.has(path.normalize()) !== true;
  }

  #isExcluded(path: string, isFolder: boolean, base: string): boolean {
    const parent = dirname(path);
    const { rules, repository } = this.#scopeOf(parent);
    // An ignored folder is entered only for its tracked files.
    const hasTracked = parent.length > base.length && repository?.tracked?.has(parent.normalize()) === true;
    if (hasTracked && this.#isExcluded(parent, true, base)) return true;
    for (const one of rules) {
      const { folder, patterns } = one;
      const below = path.slice(folder.endsWith('/') ? folder.length : folder.length + 1);
      const { ignored, unignored } = patternsAt(one, below.split('/').length - 1).test(isFolder ? `${below}/` : below);
      if (unignored) return false;
      // A rule such as `dist/*` ignores the folder in all but name.
      if (ignored && !(base.length > folder.length && patterns.ignores(join(relative(folder, base), '\0'))))
        return true;
    }
    return false;
  }

  /** Lets the next questions look at the disk again. */
  forget(): void {
    this.#scopes.clear();
    this.#listing = null;
  }

  /** Tells the entries of a folder, so that the next questions about it need not look at the disk. */
  listed(folder: string, entries: readonly Entry[]): void {
    this.#listing = { folder, entries };
  }

  isEnvironment(folder: string): boolean {
    return environmentMarks.some((mark) => this.#exists(folder, mark));
  }

  #exists(folder: string, name: string): boolean {
    const listing = this.#listing;
    return listing?.folder === folder
      ? listing.entries.some((entry) => entry.name === name)
      : existsSync(join(folder, name));
  }

  #scopeOf(folder: string): Scope {
    const known = this.#scopes.get(folder);
    if (known !== undefined) return known;
    const isTop = join(this.#top, '/').startsWith(join(folder, '/')) || this.#exists(folder, '.git');
    const { rules, repository } = isTop ? this.#scopeAbove(folder) : this.#scopeOf(dirname(folder));
    const file = join(folder, rulesName);
    // git does not follow a `.gitignore` that is a symbolic link.
    const hasRules = this.#exists(folder, rulesName) && (repository === null || !isSymlink(file));
    const own = hasRules ? this.#rulesOf(folder, file, repository?.ignoreCase ?? false) : [];
    const scope = { rules: [...own, ...rules], repository };
    this.#scopes.set(folder, scope);
    return scope;
  }

  #scopeAbove(top: string): Scope {
    // Outside a repository git is never run: on a Mac without the developer tools, that opens a dialog.
    if (!this.#exists(top, '.git')) return { rules: [], repository: null };
    const repository = this.#repositoryAt(top);
    // Without an answer from git, the global file could hide tracked files.
    const files = [repository.excludeFile, ...(repository.tracked ? [repository.globalFile] : [])];
    return { rules: files.flatMap((file) => this.#rulesOf(top, file, repository.ignoreCase)), repository };
  }

  #repositoryAt(top: string): Repository {
    const known = this.#repositories.get(top);
    if (known !== undefined) return known;
    const index = gitFile(top, 'index');
    const repository = {
      globalFile: globalIgnoreFile(top),
      excludeFile: gitFile(top, 'info/exclude'),
      ignoreCase: ignoresCase(top),
      indexFile: index,
      indexVersion: versionOf(index),
      tracked: trackedDespiteRules(top),
    };
    this.#repositories.set(top, repository);
    return repository;
  }

  #rulesOf(folder: string, file: string, ignoreCase: boolean): readonly Rules[] {
    this.#track(file);
    try {
      const { text } = readTextFile(file);
      return [{ folder, patterns: noPatterns(ignoreCase).add(text), ignoreCase, byDepth: [] }];
    } catch {
      return []; // git also goes on without a file that it cannot read
    }
  }

  #track(file: string): void {
    if (!this.#versions.has(file)) this.#versions.set(file, versionOf(file));
  }
}

/** Returns patterns that judge a path below `depth` folders, but not those folders, which another file may have included again. */
function patternsAt({ patterns, ignoreCase, byDepth }: Rules, depth: number): Ignore {
  byDepth[depth] ??= noPatterns(ignoreCase)
    .add(patterns)
    .add(Array.from({ length: depth }, (_, at) => `!/${'*/'.repeat(at + 1)}`));
  return byDepth[depth];
}

function noPatterns(ignoreCase: boolean): Ignore {
  return ignore({ ignoreCase, allowRelativePaths: true });
}

function isSymlink(path: string): boolean {
  return tryOr(() => lstatSync(path).isSymbolicLink(), false);
}

function versionOf(file: string): string {
  const stats = tryOr(() => statSync(file, { throwIfNoEntry: false }), undefined);
  return stats?.isFile() === true ? `${stats.mtimeMs} ${stats.size} ${stats.ino}` : '';
}
