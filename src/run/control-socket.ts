/**
 * Keeps a run reachable at the private socket of its source. Another run may have the socket first, and the system deletes its folder when
 * the user logs out. So the run checks now and then whether it has to listen again.
 */
import { qualifier } from '../base/qualifier.ts';
import type { Handler } from '../supervisor/control/connection.ts';
import { noteOrigin } from '../supervisor/control/origin.ts';
import { controlFolder, type Source, socketPath, sourceText } from '../supervisor/control/path.ts';
import { ControlServer } from '../supervisor/control/server.ts';
import { isAlive } from '../supervisor/process/alive.ts';
import type { Report } from './report.ts';

export class ControlSocket {
  readonly #source: Source;
  readonly #folders: readonly string[];
  readonly #handler: Handler;
  readonly #report: Report;
  /** The last one is the newest. Those before it have lost their path, but still serve their connections. */
  readonly #servers: ControlServer[] = [];
  /** The process that runs the same source and has the socket, or null. */
  #holder: number | null = null;
  #reconciling: Promise<void> | null = null;
  #isClosed = false;

  /** Commands in the `folders` find the run without naming it. */
  constructor(source: Source, folders: readonly string[], handler: Handler, report: Report) {
    this.#folders = folders;
    this.#source = source;
    this.#handler = handler;
    this.#report = report;
  }

  /** True if others can reach the run through the socket. */
  get isOpen(): boolean {
    return this.#servers.at(-1)?.isReachable === true;
  }

  /** Listens, unless the socket is there already or belongs to another living run. Rejects if it cannot. */
  reconcile(): Promise<void> {
    const isTaken = this.#holder !== null && isAlive(this.#holder);
    if (this.#isClosed || this.isOpen || isTaken) return Promise.resolve();
    this.#reconciling ??= this.#listen().finally(() => {
      this.#reconciling = null;
    });
    return this.#reconciling;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reconciling?.catch(() => {});
    await Promise.all(this.#servers.map((server) => server.close()));
  }

  async #listen(): Promise<void> {
    const folder = controlFolder();
    if (!folder.ok) throw new Error(folder.error);
    const listening = await ControlServer.listen(socketPath(folder.value, this.#source), this.#handler);
    const before = this.#holder;
    if (listening.type === 'listening') {
      this.#servers.push(listening.server);
      this.#holder = null;
      if (this.#folders.length > 0) noteOrigin(folder.value, this.#source, this.#folders);
      if (before !== null) this.#report(`process ${before} has ended: \`run\` commands now go to this run`);
      return;
    }
    const { pid, startedAt: since } = listening.by;
    this.#holder = pid;
    const source = sourceText(this.#source);
    this.#report(
      qualifier('other-run', `${source} is run by process ${pid} already, since ${since}; \`run\` commands go there`),
    );
  }
}
