/**
 * Refuses a test that would change a database file or folder which was there before the test, unless only tests have written to it.
 *
 * A database is learned at the earliest of three moments:
 * 1. Before anything starts, if a variable or the setting `data` names it. A variable names the copy of a SQLite file by then.
 * 2. Before a container starts, if the container mounts it.
 * 3. At each `look`, from the files that the processes have open for writing. The first look also finds files that were closed again.
 */

import type { Qualifier } from '../../../base/notices/qualifier.ts';
import { isWithin } from '../../../base/paths.ts';
import { system } from '../../../base/system/system.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { type RunOptions, stateDirOf } from '../../options.ts';
import { openFilesOf } from '../../state/open-files.ts';
import { sharesData } from '../policy/consent.ts';
import type { DataRecords } from './data-records.ts';
import {
  changedFiles,
  databaseOf,
  hasContent,
  isClosedFolder,
  isCreatedSince,
  isDatabase,
  isInCache,
  isWritable,
  namedPaths,
  showsUse,
} from './databases.ts';
import { oldDataRefusal } from './rules.ts';

export interface DatabaseSurroundings {
  readonly records: DataRecords;
  /** Resolves to whether `start` runs in the project. A changed file may then be the work of that run. */
  isDeveloping(): Promise<boolean>;
  reportOnce(item: Qualifier): void;
}

export class DatabaseCheck {
  readonly #options: RunOptions;
  readonly #around: DatabaseSurroundings;
  readonly #startMs = Date.now();
  /** The processes that are not etcd members. folder-check.ts judges the members. */
  #specs: readonly ProcessSpec[] = [];
  /** The paths in variables at which a database may appear. */
  readonly #named = new Set<string>();
  readonly #refused = new Set<string>();
  /** The folders to search for changed files. Null until the first look. */
  #roots: readonly string[] | null = null;

  constructor(options: RunOptions, around: DatabaseSurroundings) {
    this.#options = options;
    this.#around = around;
  }

  /** Call this with all processes of the run, before they start. */
  survey(all: readonly ProcessSpec[]): void {
    this.#specs = all.filter(({ endpoint }) => endpoint === null);
    const uses = new Map<string, { readonly what: string; readonly entries: readonly string[] }>();
    const add = (path: string, what: string, entry: string): void =>
      void uses.set(path, { what, entries: [...(uses.get(path)?.entries ?? []), entry] });

    for (const spec of this.#specs.filter((one) => !sharesData(one))) {
      for (const [variable, path] of spec.isManual === true ? [] : namedPaths(spec)) {
        if (!isDatabase(path)) this.#named.add(path);
        else if (isWritable(path)) add(resolveLinks(path), `the database ${path} (${variable})`, spec.entry);
      }
      if (spec.data !== undefined) add(spec.data.realPath, `its data folder ${spec.data.path}`, spec.entry);
    }
    for (const [path, { what, entries }] of uses) this.#report(this.#refusalOf(path, what, [...new Set(entries)]));
  }

  /** Returns the refusal of a container that is about to start with these writable mounts of the host, or null. */
  mountRefusal(spec: ProcessSpec, mounts: readonly string[]): Qualifier | null {
    if (sharesData(spec)) return null;
    for (const path of mounts.map(resolveLinks)) {
      if (hasContent(path) && !isClosedFolder(path) && !isDatabase(path)) continue;
      const refusal = this.#refusalOf(path, `the mount ${path}`, [spec.entry]);
      if (refusal !== null) return refusal;
    }
    return null;
  }

  /** Call this before the first step or command, and after the last. On macOS this blocks while `lsof` runs. */
  async look(processes: readonly SupervisedProcess[], copied: readonly string[]): Promise<void> {
    const judged = processes.filter(({ spec }) => spec.endpoint === null && !sharesData(spec));
    if (judged.length === 0) return;
    for (const { spec, path } of openFilesOf(judged, stateDirOf(this.#options))) {
      const database = isInCache(path, spec.cwd) ? null : databaseOf(path);
      if (database !== null) this.#report(this.#refusalOf(database, `the open database ${database}`, [spec.entry]));
    }

    if (this.#roots !== null) return;
    // Nothing tells who has changed a closed file, so it counts only if no other writer is known.
    const hasOtherWriter = this.#specs.some(sharesData) || (await this.#around.isDeveloping());
    this.#roots = hasOtherWriter ? [] : [...new Set(this.#specs.map(({ cwd }) => resolveLinks(cwd)))];
    const entries = [...new Set(judged.map(({ spec }) => spec.entry))];
    for (const database of this.#changedDatabases()) {
      // The test has no such file open, so this finds a development server that was started by hand.
      const isOfOther = (): boolean => system.writableFiles(system.processes().ids()).includes(database);
      if (this.#refused.has(database) || (copied.includes(database) && isOfOther())) continue;
      const what = `the database ${database}, which the test or another program wrote during the start,`;
      this.#report(this.#refusalOf(database, what, entries));
    }
  }

  /** Call this when the processes have ended. Records the databases that the test has created, so that later tests may use them. */
  close(): void {
    for (const path of [...[...this.#named].filter(isDatabase).map(resolveLinks), ...this.#changedDatabases()])
      if (!this.#isExempt(path)) this.#claims(path);
  }

  #changedDatabases(): ReadonlySet<string> {
    return new Set(
      [...changedFiles(this.#roots ?? [], this.#startMs, showsUse)].flatMap((file) => databaseOf(file) ?? []),
    );
  }

  /** `path` has no links. */
  #refusalOf(path: string, what: string, entries: readonly string[]): Qualifier | null {
    if (this.#isExempt(path) || this.#claims(path)) return null;
    this.#refused.add(path);
    return oldDataRefusal(entries, what);
  }

  /** Claims the path, and returns true, if it has no data of the user. */
  #claims(path: string): boolean {
    const { records } = this.#around;
    const isOwn = !hasContent(path) || isCreatedSince(path, this.#startMs) || records.isOfTests(path);
    if (isOwn) records.claim(path);
    return isOwn;
  }

  #isExempt(path: string): boolean {
    const { notData = [] } = this.#options;
    return [stateDirOf(this.#options), ...notData].some((folder) => isWithin(resolveLinks(folder), path));
  }

  #report(refusal: Qualifier | null): void {
    if (refusal !== null) this.#around.reportOnce(refusal);
  }
}
