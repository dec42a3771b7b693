/** The folder in which the shims of one process meet the supervisor. shim-script.ts has the other side. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import { makePrivateFolder } from '../control/path.ts';
import { isAlive } from '../process/alive.ts';
import { namesIn, readIfThere } from '../small-files.ts';
import { writeBuildxStore } from './buildx-store.ts';
import { type Announcement, clientFiles, parseAnnouncement } from './shim-script.ts';

export class ClientFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get socket(): string {
    return join(this.path, clientFiles.socket);
  }

  /** Whether a shim has created this file since `reset`. */
  has(file: 'called' | 'unreachable'): boolean {
    return existsSync(join(this.path, clientFiles[file]));
  }

  /** Creates the folder, or removes all but the socket. Returns false on failure. */
  reset(): boolean {
    return tryOr(() => {
      if (!this.create()) return false;
      for (const name of namesIn(this.path)) if (name !== clientFiles.socket) this.#remove(name);
      return true;
    }, false);
  }

  /** Creates the folder if it is missing, as after a cleaner. Returns false unless the folder is private: its sockets give control of the engine. */
  create(): boolean {
    return makePrivateFolder(dirname(this.path)).ok && makePrivateFolder(this.path).ok;
  }

  /** Responds to the new announcements. A client goes direct if `accepts` refuses the announcement, or the client's files cannot be written. */
  respond(accepts: (announcement: Announcement, variablesPipe: string) => boolean): void {
    const names = namesIn(this.path);
    for (const name of names.filter((one) => one.endsWith(clientFiles.announcement))) {
      const announcement = parseAnnouncement(readIfThere(join(this.path, name)));
      if (announcement === null) continue;
      const pid = Number.parseInt(name, 10);
      tryOr(() => {
        for (const other of names) {
          const owner = Number.parseInt(other, 10);
          const isStale = owner === pid ? !other.endsWith(clientFiles.variables) : owner > 0 && !isAlive(owner);
          if (isStale) this.#remove(other);
        }
        const client = join(this.path, String(pid));
        if (accepts(announcement, client + clientFiles.variables)) this.#accept(client, announcement);
      }, undefined);
    }
  }

  #accept(client: string, announcement: Announcement): void {
    const { createsProject, context, engine } = announcement;
    const builder = createsProject ? writeBuildxStore(client + clientFiles.buildxStore, announcement) : null;
    // Such a builder loads its image into the engine of DOCKER_HOST, which Compose 2.37 to 2.39.2 does not set for the builder.
    const needsHost = builder !== null && context !== 'default';
    writeFileSync(client + clientFiles.acceptance, needsHost ? `unix://${engine}\n` : '');
  }

  #remove(name: string): void {
    rmSync(join(this.path, name), { recursive: true, force: true });
  }
}
