/**
 * Records which folders of etcd `start` has used, and which data only tests have written, in `clusterctl/data` of the user's state folder. Each path has a
 * file of its own, so writers need no lock. docs/spec/isolation.md has the format.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../../base/files/replace-file.ts';
import { parseObject } from '../../../base/json/json-check.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { stateHomeOf } from '../../../supervisor/control/origin.ts';
import { controlFolder, procfileIdentity, realPath } from '../../../supervisor/control/path.ts';
import { knownClustersFolder } from '../../../supervisor/etcd/known-clusters.ts';
import { listedFolders } from '../../../supervisor/folder-list.ts';
import { historyFolder, historyNames } from '../../../supervisor/history/files.ts';
import { makeFolder } from '../../../supervisor/make-folder.ts';
import { isAlive } from '../../../supervisor/process/alive.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import { lastWriteMs } from './databases.ts';
import type { DataOwner } from './rules.ts';

export class DataRecords {
  readonly #procfile: string | null;
  readonly #onFailure: (error: unknown) => void;
  readonly #claimed = new Set<string>();
  /** The paths of the project that had only test data when this test began. */
  #inherited: readonly string[] = [];

  /** `procfile` is null for a run without a Procfile. A home that is full or read-only must not keep a run from starting, so writes never throw. */
  constructor(procfile: string | null, onFailure: (error: unknown) => void) {
    this.#procfile = procfile === null ? null : procfileIdentity(procfile);
    this.#onFailure = onFailure;
  }

  /** Returns who has written the existing data in a folder that the process `name` is about to use. */
  ownerOf(folder: string, name: string): DataOwner {
    const environments = this.#environments();
    const owners = environments.map((environment) => readRecord(folder, environment)?.['owner']);
    if (owners.includes('start') || environments.some((environment) => isGenerated(folder, environment)))
      return 'start';
    if (this.isOfTests(folder)) return 'test';
    return environments.some((environment) => this.#hasRunUnrecorded(name, environment)) ? 'probably-start' : 'unknown';
  }

  /** Call this before a test starts a process. A database may be learned only when the test has already written to it. */
  recall(): void {
    this.#inherited = this.#createdPaths().filter(hasOnlyTestData);
  }

  /** Whether this run has claimed the path, or only tests have written to it. */
  isOfTests(path: string): boolean {
    return this.#claimed.has(path) || this.#inherited.includes(path) || hasOnlyTestData(path);
  }

  setUsedByStart(folder: string): void {
    this.#write(folder, { owner: 'start' });
  }

  /** Notes that this test writes to a path that has no data of the user. */
  claim(path: string): void {
    if (this.#claimed.has(path)) return;
    this.#claimed.add(path);
    this.#write(path, { owner: 'test', pids: [...runningTests(path), process.pid] });
    this.#write(this.#createdKey, {
      created: [...new Set([...this.#createdPaths().filter(existsSync), ...this.#claimed])],
    });
  }

  /** Call this when the test's processes have ended. A later write to a claimed path makes its data the user's. */
  release(): void {
    for (const path of this.#claimed) {
      if (readRecord(path, process.env)?.['owner'] !== 'test') continue;
      // One process may have several runs.
      const pids = runningTests(path).filter((_, at, all) => at !== all.indexOf(process.pid));
      this.#write(path, { owner: 'test', pids, lastWriteMs: lastWriteMs(path) });
    }
    this.#claimed.clear();
  }

  /** Notes that `start` has recorded all folders of this process. */
  setComplete(name: string): void {
    if (this.#procfile === null) return;
    const complete = new Set([...completeNames(this.#procfile, process.env), name]);
    this.#write(this.#procfile, { complete: [...complete] });
  }

  get #createdKey(): string {
    return `tests:${this.#procfile ?? realPath('.')}`;
  }

  #createdPaths(): readonly string[] {
    const paths: unknown = readRecord(this.#createdKey, process.env)?.['created'];
    return Array.isArray(paths) ? paths.filter((path) => typeof path === 'string') : [];
  }

  #write(path: string, fields: object): void {
    try {
      writeRecord(path, fields);
    } catch (error) {
      this.#onFailure(error);
    }
  }

  /** Releases up to 0.8.0 record no folder, and no release can for a script that is not declared as an etcd. */
  #hasRunUnrecorded(name: string, environment: EnvironmentVariables): boolean {
    if (this.#procfile === null || completeNames(this.#procfile, environment).includes(name)) return false;
    // Releases up to 0.10.0 knew a linked Procfile by the link's target.
    return [this.#procfile, realPath(this.#procfile)].some((file) => {
      const history = historyFolder({ type: 'procfile', file }, environment, controlFolder);
      return history.ok && historyNames(history.value).length > 0 && !completeNames(file, environment).includes(name);
    });
  }

  /** The last `start` may have had another XDG_STATE_HOME than a test runner passes on. */
  #environments(): readonly EnvironmentVariables[] {
    const files = this.#procfile === null ? [] : [this.#procfile, realPath(this.#procfile)];
    const homes = new Set(files.flatMap((file) => stateHomeOf({ type: 'procfile', file }) ?? []));
    return [process.env, ...[...homes].map((home) => ({ XDG_STATE_HOME: home }))];
  }
}

/** Whether a test has created the data at this path, and nothing but tests has written to it since. `path` has no links. */
export function hasOnlyTestData(path: string): boolean {
  const record = readRecord(path, process.env);
  return record?.['owner'] === 'test' && (runningTests(path).length > 0 || record['lastWriteMs'] === lastWriteMs(path));
}

function runningTests(path: string): readonly number[] {
  const pids: unknown = readRecord(path, process.env)?.['pids'];
  return Array.isArray(pids) ? pids.filter((pid): pid is number => typeof pid === 'number' && isAlive(pid)) : [];
}

/** Whether the folder belongs to a member which `start` has generated. */
function isGenerated(folder: string, environment: EnvironmentVariables): boolean {
  const list = knownClustersFolder(environment);
  return list !== null && listedFolders(list, existsSync).map(realPath).includes(dirname(folder));
}

function completeNames(procfile: string, environment: EnvironmentVariables): readonly unknown[] {
  const names = readRecord(procfile, environment)?.['complete'];
  return Array.isArray(names) ? names : [];
}

function readRecord(path: string, environment: EnvironmentVariables): Readonly<Record<string, unknown>> | null {
  const file = recordFile(path, environment);
  return file === null ? null : parseObject(readIfThere(file));
}

function writeRecord(path: string, fields: object): void {
  const file = recordFile(path, process.env);
  const text = `${JSON.stringify({ path, ...fields })}\n`;
  if (file === null || readIfThere(file) === text) return;

  makeFolder(dirname(file), 0o700);
  replaceFile(file, text, 0o600);
}

/** Returns null if the user has no home. */
export function recordsFolder(environment: EnvironmentVariables): string | null {
  const clusters = knownClustersFolder(environment);
  return clusters === null ? null : join(dirname(clusters), 'data');
}

function recordFile(path: string, environment: EnvironmentVariables): string | null {
  const folder = recordsFolder(environment);
  const name = `${createHash('sha256').update(path).digest('hex').slice(0, 16)}.json`;
  return folder === null ? null : join(folder, name);
}
