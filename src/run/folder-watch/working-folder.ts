/** Notices that the working folder of this process has been renamed or deleted. Node keeps returning the folder's old path. */
import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { tryOr } from '../../base/try-or.ts';
import type { FolderMove } from '../../supervisor/control/protocol.ts';

export class WorkingFolder {
  /** The path at the start. */
  readonly path = process.cwd();
  /** The inodes of the folders above `path`, at the start. */
  readonly #parents = new Map<string, bigint | null>();

  constructor() {
    for (let folder = this.path; folder !== dirname(folder); folder = dirname(folder))
      this.#parents.set(dirname(folder), inodeOf(dirname(folder)));
  }

  /** The folder that was renamed, which may be above the working folder. Undefined if none was. */
  get move(): FolderMove | undefined {
    const now = this.#currentPath();
    if (now === null || now === this.path) return undefined;
    let move = { from: this.path, to: now };
    for (;;) {
      const above = { from: dirname(move.from), to: dirname(move.to) };
      if (above.from === above.to || above.from === move.from) return move;
      if (inodeOf(above.to) !== this.#parents.get(above.from)) return move;
      move = above;
    }
  }

  /** Says why the paths of the run lead nowhere, or into another checkout. Null if the paths are right, also through a new link. */
  get problem(): string | null {
    const now = this.#currentPath();
    if (now === null)
      return `the folder of the run, ${this.path}, has been deleted, so no process can start: end the run with kill ${process.pid}`;
    if (now === this.path || tryOr(() => realpathSync.native(this.path), null) === now) return null;
    return (
      `the folder of the run has moved from ${this.path} to ${now}, but its processes still have the old paths: ` +
      'end the run with clusterctl stop in the new folder, and start it again'
    );
  }

  /** Returns null if the folder has been deleted. */
  #currentPath(): string | null {
    try {
      return realpathSync.native('.');
    } catch (error) {
      return errnoCode(error) === 'ENOENT' ? null : this.path;
    }
  }
}

function inodeOf(folder: string): bigint | null {
  return tryOr(() => statSync(folder, { bigint: true }).ino, null);
}
