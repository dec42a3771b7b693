/**
 * Records which folders of etcd `start` has used, in `clusterctl/data` of the user's state folder. Each path has a
 * file of its own, so writers need no lock. docs/spec/isolation.md has the format.
 */
import { createHash } from 'node:crypto';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { parseObject } from '../../base/json-check.ts';
import { stateHomeOf } from '../../supervisor/control/origin.ts';
import { controlFolder, procfileIdentity, realPath } from '../../supervisor/control/path.ts';
import { knownClustersFolder } from '../../supervisor/etcd/known-clusters.ts';
import { listedFolders } from '../../supervisor/folder-list.ts';
import { historyFolder, historyNames } from '../../supervisor/history/files.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';
import { readIfThere } from '../../supervisor/small-files.ts';
import type { DataOwner } from './rules.ts';

export class DataRecords {
  readonly #procfile: string | null;

  /** `procfile` is null for a run without a Procfile. */
  constructor(procfile: string | null) {
    this.#procfile = procfile === null ? null : procfileIdentity(procfile);
  }

  /** Returns who has written the existing data in a folder that the process `name` is about to use. */
  ownerOf(folder: string, name: string): DataOwner {
    const environments = this.#environments();
    const owners = environments.map((environment) => readRecord(folder, environment)?.['owner']);
    if (owners.includes('start') || environments.some((environment) => isGenerated(folder, environment)))
      return 'start';
    if (owners.includes('test')) return 'test';
    return environments.some((environment) => this.#hasRunUnrecorded(name, environment)) ? 'probably-start' : 'unknown';
  }

  /** Throws if the record cannot be written. */
  setOwner(folder: string, owner: 'start' | 'test'): void {
    writeRecord(folder, { owner });
  }

  /** Notes that `start` has recorded all folders of this process. Throws if the record cannot be written. */
  setComplete(name: string): void {
    if (this.#procfile === null) return;
    const complete = new Set([...completeNames(this.#procfile, process.env), name]);
    writeRecord(this.#procfile, { complete: [...complete] });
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
  const unfinished = `${file}.${process.pid}`;
  writeFileSync(unfinished, text, { mode: 0o600 });
  renameSync(unfinished, file);
}

/** Returns null if the user has no home. */
function recordFile(path: string, environment: EnvironmentVariables): string | null {
  const clusters = knownClustersFolder(environment);
  const name = `${createHash('sha256').update(path).digest('hex').slice(0, 16)}.json`;
  return clusters === null ? null : join(dirname(clusters), 'data', name);
}
