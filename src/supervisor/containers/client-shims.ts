/**
 * Puts shims for `docker` and `docker-compose` first on the PATH of a run's processes. A shim leads the real client to
 * the socket of its process (engine-socket.ts). DOCKER_HOST is not set for the process itself, because programs such as
 * Testcontainers mount that socket into containers.
 */
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, lstatSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import { findOnPath } from '../etcd/binary.ts';
import { ClientFolder } from './client-folder.ts';
import { ComposeTurns } from './compose-turns.ts';
import { type ClientProgram, shimFolderPrefix, shimScript } from './shim-script.ts';

export interface ClientShim {
  /** The folder with the shims, for the beginning of the PATH. It is the same in all runs, because build tools key caches on the PATH. */
  readonly programs: string;
  /** The real `docker`. */
  readonly client: string;
  readonly folder: ClientFolder;
}

/** Leaves room for the rest of a socket's path, which can have 103 bytes on macOS. */
const parentBytesMax = 64;

export class ClientShims {
  readonly composeTurns = new ComposeTurns();
  readonly #runTag: string;
  readonly #onFolder: (folder: string) => void;
  /** The clients on each PATH. */
  readonly #found = new Map<string, { readonly client: string | null; readonly hasCompose: boolean }>();
  /** The folder of the run's sockets. Undefined until it is needed, and null if it cannot be created. */
  #folder: string | null | undefined;

  /** `runTag` is the prefix of the tags of the run's processes. `onFolder` gets the run's folder once it exists. */
  constructor(runTag: string, onFolder: (folder: string) => void) {
    this.#runTag = runTag;
    this.#onFolder = onFolder;
  }

  /** Returns the shim for the process with this tag. Null if its PATH has no `docker`, or the temporary folder is unusable. */
  for(tag: string, path: string): ClientShim | null {
    const found = this.#found.get(path) ?? {
      client: findOnPath('docker', path),
      hasCompose: findOnPath('docker-compose', path) !== null,
    };
    this.#found.set(path, found);
    if (found.client === null) return null;
    if (this.#folder === undefined) this.#folder = tryOr(() => this.#create(), null);
    if (this.#folder === null) return null;
    const folder = new ClientFolder(join(this.#folder, tag.slice(this.#runTag.length)));
    if (!folder.reset()) return null;
    // Scripts test whether docker-compose is installed, so it gets a shim only if it is.
    const names: readonly ClientProgram[] = found.hasCompose ? ['docker', 'docker-compose'] : ['docker'];
    const install = (parent: string) => tryOr(() => installShims(parent, names), null);
    // Some shells set a new TMPDIR each time.
    const programs = install('/tmp') ?? install(resolve(tmpdir()));
    return programs === null ? null : { programs, client: resolve(found.client), folder };
  }

  close(): void {
    const folder = this.#folder;
    if (typeof folder === 'string') tryOr(() => rmSync(folder, { recursive: true, force: true }), undefined);
    this.#folder = null;
  }

  /** Only this user may enter the folder, because its sockets give control of the engine. */
  #create(): string {
    const parent = resolve(tmpdir());
    const folder = mkdtempSync(
      join(Buffer.byteLength(parent) > parentBytesMax ? '/tmp' : parent, 'clusterctl-docker-'),
    );
    this.#onFolder(folder);
    return folder;
  }
}

/**
 * Returns the folder with these shims, and writes those that are missing. All runs of the user share it, so none removes
 * it. Null if another user could change it. Throws if it cannot be written.
 */
function installShims(parent: string, names: readonly ClientProgram[]): string | null {
  // dash drops variables such as `discovery.type`. With -p, bash reads no file and no option from the environment.
  const shell = existsSync('/bin/bash') ? '/bin/bash -p' : '/bin/sh';
  const scriptOf = (name: ClientProgram) => shimScript(name, shell);
  const uid = process.getuid?.() ?? 0;
  const root = join(parent, `${shimFolderPrefix}${uid}`);
  const folder = join(root, createHash('sha256').update(names.map(scriptOf).join()).digest('hex').slice(0, 12));
  if (folder.includes(delimiter)) return null;
  for (const path of [root, folder]) {
    // A process that changes its user must be able to search its PATH, whatever the umask.
    if (mkdirSync(path, { recursive: true, mode: 0o755 }) !== undefined) chmodSync(path, 0o755);
    const stat = lstatSync(path);
    if (!stat.isDirectory() || stat.uid !== uid || (stat.mode & 0o022) !== 0) return null;
  }
  for (const name of names.filter((one) => !existsSync(join(folder, one)))) {
    const unfinished = join(folder, `.${name}.${process.pid}`);
    writeFileSync(unfinished, scriptOf(name), { mode: 0o755 });
    chmodSync(unfinished, 0o755);
    renameSync(unfinished, join(folder, name));
  }
  return folder;
}
