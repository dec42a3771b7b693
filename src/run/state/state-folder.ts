/** The state folder of a run. The run keeps the clusters and certificates in memory, and so stays the same run if git deletes the folder. */
import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { qualifier } from '../../base/notices/qualifier.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { tryOr } from '../../base/try-or.ts';
import { ClusterStore } from '../../supervisor/etcd/clusters-file.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';
import { createIfMissing, readIfThere } from '../../supervisor/small-files.ts';
import { type RunOptions, stateDirOf } from '../options.ts';
import type { Report } from '../report.ts';
import { certificateFiles } from './certificates.ts';
import { ignoreFileOf, ignoreItself } from './state-ignore.ts';

export class StateFolder {
  readonly path: string;
  readonly clusters: ClusterStore;
  readonly #report: Report;
  /** False for a folder that the user has named, and once git has turned out to track files in the folder. */
  #mayIgnore: boolean;
  /** The text of each file of the certificates, by its path, as last seen complete. Empty without TLS. */
  #certificates: ReadonlyMap<string, string> = new Map();

  constructor(options: Pick<RunOptions, 'stateDir' | 'members' | 'procfile'>, report: Report = () => {}) {
    this.path = stateDirOf(options);
    this.clusters = new ClusterStore(this.path, () => this.#makeFolder());
    this.#mayIgnore = (options.stateDir ?? '') === '';
    this.#report = report;
  }

  /**
   * Whether `restore` has work to do. A deleted folder without certificates stays deleted until a request needs the
   * folder, because `git stash pop` fails on files that exist. With TLS, no client could connect meanwhile.
   */
  get isIncomplete(): boolean {
    if (!existsSync(this.path)) return this.#certificates.size > 0 && existsSync(dirname(this.path));
    const files = [...this.#certificates.keys(), ...(this.#mayIgnore ? [ignoreFileOf(this.path)] : [])];
    return this.clusters.isFileMissing || files.some((file) => !existsSync(file));
  }

  /** Creates the folder and the files that are missing. Never throws: a read-only project must run as long as the run keeps no data. */
  restore(): void {
    tryOr(() => {
      this.#makeFolder();
      this.clusters.restore();
      for (const [file, text] of this.#certificates) {
        makeFolder(dirname(file), 0o700);
        createIfMissing(file, text, file.endsWith('.key') ? 0o600 : undefined);
      }
    }, undefined);
  }

  /** Call this when the certificates may have been created or rotated. */
  rememberCertificates(): void {
    if (!this.clusters.hasTls) return;
    const texts = certificateFiles(this.path).map((file) => [file, readIfThere(file)] as const);
    if (texts.every(([, text]) => text !== '')) this.#certificates = new Map(texts);
  }

  #makeFolder(): void {
    makeFolder(this.path);
    const ignored = this.#mayIgnore ? tryOr(() => ignoreItself(this.path), null) : null;
    // A folder that cannot be written is reported when the run needs the folder.
    this.#mayIgnore = ignored?.isLeftAlone === false;
    if (ignored?.tracked === null) {
      const text = `${this.path} gets no .gitignore, because git ls-files fails here: keep its data and private keys out of commits yourself`;
      this.#report(qualifier('other-command', text));
    }
    if (!ignored?.tracked?.some((file) => basename(file) === 'clusters.json' || file.endsWith('.key'))) return;
    const remove = `git rm -r --cached ${shellWord(this.path)}`;
    this.#report(
      qualifier(
        'other-command',
        `git tracks the data or the private keys in ${this.path}, so a checkout can replace them: run ${remove}`,
      ),
    );
  }
}
