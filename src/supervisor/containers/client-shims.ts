/**
 * Puts shims for `docker` and `docker-compose` first on the PATH of a run's processes. A shim leads the real client to
 * the socket of the client's process (engine-socket.ts). DOCKER_HOST is not set for the process itself, because programs such as
 * Testcontainers mount that socket into containers.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import { findOnPath } from '../etcd/binary.ts';
import { installShims, withoutShims } from '../process/shims.ts';
import { ClientFolder } from './client-folder.ts';
import { ComposeTurns } from './compose-turns.ts';
import { shimScript } from './shim-script.ts';

export interface ClientShim {
  /** The folder with the shims, for the beginning of the PATH. The folder is the same in all runs, because build tools key caches on the PATH. */
  readonly programs: string;
  /** The real `docker`. */
  readonly client: string;
  readonly folder: ClientFolder;
  /** For the clients that stop containers. The folder does not exist yet. */
  readonly stopFolder: ClientFolder;
}

/** Leaves room for the rest of a socket's path, which can have 103 bytes on macOS. */
const parentBytesMax = 64;

export class ClientShims {
  readonly composeTurns = new ComposeTurns();
  readonly #runTag: string;
  readonly #onFolder: (folder: string) => void;
  /** The clients on each PATH. */
  readonly #found = new Map<string, { readonly client: string | null; readonly compose: string | null }>();
  /** The folder of the run's sockets. Undefined until the folder is needed, and null if the folder cannot be created. */
  #folder: string | null | undefined;

  /** `runTag` is the prefix of the tags of the run's processes. `onFolder` gets the run's folder once the folder exists. */
  constructor(runTag: string, onFolder: (folder: string) => void) {
    this.#runTag = runTag;
    this.#onFolder = onFolder;
  }

  /** Returns the shim for the process with this tag. Null if the process's PATH has no `docker`, or the temporary folder is unusable. */
  for(tag: string, path: string): ClientShim | null {
    const found = this.#found.getOrInsertComputed(path, () => ({
      client: findOnPath('docker', withoutShims(path)),
      compose: findOnPath('docker-compose', withoutShims(path)),
    }));
    if (found.client === null) return null;
    if (this.#folder === undefined) this.#folder = tryOr(() => this.#create(), null);
    if (this.#folder === null) return null;
    const folder = new ClientFolder(join(this.#folder, tag.slice(this.#runTag.length)));
    if (!folder.reset()) return null;
    // Scripts test whether docker-compose is installed, so docker-compose gets a shim only if it is installed.
    const programs = installShims({
      docker: shimScript('docker', found.client),
      ...(found.compose !== null && { 'docker-compose': shimScript('docker-compose', found.compose) }),
    });
    return programs === null
      ? null
      : { programs, client: resolve(found.client), folder, stopFolder: new ClientFolder(`${folder.path}s`) };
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
