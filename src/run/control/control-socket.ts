/**
 * Keeps a run reachable at the private socket of its source. Another run may have the socket first, the system deletes
 * the socket and its note at a logout or after some days, and the source changes if the source's folder is renamed. So
 * the run checks the socket, the note and the source now and then.
 */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { qualifier } from '../../base/notices/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import type { Handler } from '../../supervisor/control/connection.ts';
import { listRun, unlistRun } from '../../supervisor/control/living-runs.ts';
import { noteOrigin, removeOrigin } from '../../supervisor/control/origin.ts';
import { controlFolder, type Source, socketPath, sourceText } from '../../supervisor/control/path.ts';
import { ControlServer } from '../../supervisor/control/server.ts';
import { isAlive } from '../../supervisor/process/alive.ts';
import type { Report } from '../report.ts';

/** Where a run is now. */
export interface RunPlace {
  readonly source: Source;
  /** Commands in these folders find the run without naming the run. A test has no such folders, and leaves no note. */
  readonly folders: readonly string[];
  /** The working folder of the supervisor. */
  readonly cwd: string;
  /** The state folder that the processes still use, although the run has moved. Null unless the run has. */
  readonly formerStateFolder: string | null;
}

export class ControlSocket {
  readonly #place: () => RunPlace;
  readonly #handler: Handler;
  readonly #report: Report;
  /** The last server is the newest. The earlier servers have lost their path, but still serve their connections. */
  readonly #servers: ControlServer[] = [];
  /** The source and the path of the newest server, until the run leaves that socket. */
  #current: { readonly source: Source; readonly socket: string } | null = null;
  /** The process that runs the same source and has the socket, or null. */
  #holder: { readonly pid: number; readonly socket: string } | null = null;
  #reconciling: Promise<void> | null = null;
  #isListed = false;
  #hasNoteFailed = false;
  #isClosed = false;

  constructor(place: () => RunPlace, handler: Handler, report: Report) {
    this.#place = place;
    this.#handler = handler;
    this.#report = report;
  }

  /** True if others can reach the run through the socket. */
  get isOpen(): boolean {
    return this.#servers.at(-1)?.isReachable === true;
  }

  /** Listens and renews the note, unless the socket belongs to another living run. Rejects if listening fails. */
  reconcile(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#reconciling ??= this.#reconcile(this.#place()).finally(() => {
      this.#reconciling = null;
    });
    return this.#reconciling;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reconciling?.catch(() => {});
    this.#unlist();
    await Promise.all(this.#servers.map((server) => server.close()));
  }

  async #reconcile(place: RunPlace): Promise<void> {
    this.#leaveUnless(place.source);
    try {
      // A holder whose folder is renamed leaves the socket.
      const isHeld = this.#holder !== null && isAlive(this.#holder.pid) && existsSync(this.#holder.socket);
      if (!this.isOpen && !isHeld) await this.#listen(place.source);
    } finally {
      if (this.isOpen) this.#note(place);
      else this.#unlist();
    }
  }

  /** Frees the socket of a source whose folder has moved, for another checkout at that path, or whose Procfile has become a link. */
  #leaveUnless(source: Source): void {
    const current = this.#current;
    if (current === null || socketPath(dirname(current.socket), source) === current.socket) return;
    if (this.isOpen) {
      removeOrigin(current.socket);
      void this.#servers.at(-1)?.stopListening();
    }
    this.#current = null;
  }

  async #listen(source: Source): Promise<void> {
    const folder = controlFolder();
    if (!folder.ok) throw new Error(folder.error);
    const socket = socketPath(folder.value, source);
    const listening = await ControlServer.listen(socket, this.#handler);
    const before = this.#holder;
    if (listening.type === 'listening') {
      this.#servers.push(listening.server);
      this.#current = { source, socket };
      this.#holder = null;
      if (before !== null && !isAlive(before.pid))
        this.#report(`process ${before.pid} has ended: \`run\` commands now go to this run`);
      return;
    }
    const { pid, startedAt: since } = listening.by;
    this.#current = null;
    this.#holder = { pid, socket };
    this.#report(
      qualifier(
        'other-run',
        `${sourceText(source)} is run by process ${pid} already, since ${since}; \`run\` commands go there`,
      ),
    );
  }

  #note({ folders, cwd, formerStateFolder }: RunPlace): void {
    if (this.#current === null || folders.length === 0) return;
    const origin = { ...this.#current, folders };
    try {
      noteOrigin(origin);
      listRun(origin, cwd, formerStateFolder);
      this.#isListed = true;
    } catch (error) {
      this.#unlist();
      const text = `cannot write the note of this run in ${dirname(origin.socket)}, so a test may not notice the run: ${messageOf(error)}`;
      if (!this.#hasNoteFailed) this.#report(qualifier('not-saved', text));
      this.#hasNoteFailed = true;
    }
  }

  #unlist(): void {
    if (this.#isListed) unlistRun();
    this.#isListed = false;
  }
}
