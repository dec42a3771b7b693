/** Knows which files of a project are not its sources: those that git ignores, and virtual environments. Paths are absolute. */
import { type Dirent, existsSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { readTextFile } from '../../base/files/text-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { globalIgnoreFile } from './global-ignore.ts';

/** A folder with one of these in it is an environment of Python or conda, whatever its name is. */
const environmentMarks = ['pyvenv.cfg', 'conda-meta'];

const rulesName = '.gitignore';

export type Entry = Pick<Dirent, 'name'>;

interface Rules {
  readonly folder: string;
  readonly patterns: Ignore;
}

export class IgnoredFiles {
  readonly #top: string;
  readonly #globalFile: string;
  /** The version of each file with rules at the last `haveRulesChanged`, or at its first use. Empty if it was missing. */
  readonly #versions = new Map<string, string>();
  /** The rules that apply in each folder, the nearest first. */
  readonly #rules = new Map<string, readonly Rules[]>();
  #listing: { readonly folder: string; readonly entries: readonly Entry[] } | null = null;

  /** The `.gitignore` files above `project` count up to the root of its repository. */
  constructor(project: string) {
    let top = project;
    while (!this.#exists(top, '.git') && top !== dirname(top)) top = dirname(top);
    this.#top = this.#exists(top, '.git') ? top : project;
    this.#globalFile = globalIgnoreFile(this.#top);
    // No event tells that one of these is created.
    for (let folder = project; folder !== this.#top; folder = dirname(folder))
      this.#track(join(dirname(folder), rulesName));
  }

  /** Whether a file with rules has been changed, created or removed since the last call. */
  haveRulesChanged(): boolean {
    let isChanged = false;
    for (const [file, before] of this.#versions) {
      const version = versionOf(file);
      isChanged ||= version !== before;
      this.#versions.set(file, version);
    }
    return isChanged;
  }

  /** Call this for a file that may be new since the first scan. */
  appeared(file: string): void {
    if (file.endsWith(`/${rulesName}`) && !this.#versions.has(file)) this.#versions.set(file, '');
  }

  /** Whether the path is ignored below `base`. Rules that ignore `base` itself do not count, because the user has named it. */
  has(path: string, isFolder: boolean, base: string): boolean {
    for (const { folder, patterns } of this.#rulesIn(dirname(path))) {
      const below = path.slice(folder.endsWith('/') ? folder.length : folder.length + 1);
      const { ignored, unignored } = patterns.test(isFolder ? `${below}/` : below);
      if (unignored) return false;
      // A rule such as `dist/*` ignores the folder in all but name.
      if (ignored && !(base.length > folder.length && patterns.ignores(join(relative(folder, base), '\0'))))
        return true;
    }
    return false;
  }

  /** Lets the next questions look at the disk again. */
  forget(): void {
    this.#rules.clear();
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

  #rulesIn(folder: string): readonly Rules[] {
    const known = this.#rules.get(folder);
    if (known !== undefined) return known;
    const isTop = join(this.#top, '/').startsWith(join(folder, '/')) || this.#exists(folder, '.git');
    const rules = [
      ...(this.#exists(folder, rulesName) ? this.#rulesOf(folder, join(folder, rulesName)) : []),
      ...(isTop
        ? [join(folder, '.git/info/exclude'), this.#globalFile].flatMap((file) => this.#rulesOf(folder, file))
        : this.#rulesIn(dirname(folder))),
    ];
    this.#rules.set(folder, rules);
    return rules;
  }

  #rulesOf(folder: string, file: string): readonly Rules[] {
    this.#track(file);
    try {
      const { text } = readTextFile(file);
      return [{ folder, patterns: ignore({ ignoreCase: false, allowRelativePaths: true }).add(text) }];
    } catch {
      return []; // git also goes on without a file that it cannot read
    }
  }

  #track(file: string): void {
    if (!this.#versions.has(file)) this.#versions.set(file, versionOf(file));
  }
}

function versionOf(file: string): string {
  const stats = tryOr(() => statSync(file, { throwIfNoEntry: false }), undefined);
  return stats?.isFile() === true ? `${stats.mtimeMs} ${stats.size} ${stats.ino}` : '';
}
