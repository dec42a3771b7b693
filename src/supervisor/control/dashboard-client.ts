/** The dashboard's end of a `dashboard` connection: a local copy of the observation, and the run's terminals. */
import { err, ok } from '../../base/result.ts';
import { applyDelta } from '../observe/delta.ts';
import type { Observation } from '../observe/model.ts';
import type { ScreenListener, ScreenSnapshot, TerminalSize } from '../process/leader.ts';
import type { Terminals } from '../process/terminals.ts';
import { type ControlAddress, converse, parseLine } from './client.ts';
import {
  type ControlFailure,
  type ControlReply,
  type DashboardInput,
  type DashboardSetup,
  type DashboardUpdate,
  inputChunks,
  terminalCellsMax,
} from './protocol.ts';

export interface DashboardConnection {
  readonly setup: DashboardSetup;
  readonly terminals: Terminals;
  /** Resolves when the connection has closed: to `ended` if the supervisor has announced the end of the run. */
  readonly closed: Promise<'ended' | 'disconnected'>;
  /** The newest observation. A responsive supervisor replaces it at least once a second. */
  observation(): Observation;
  /** Requests the members' Raft logs, until the returned function is called. */
  watchRaftLogs(): () => void;
  close(): void;
}

/** Resolves when the first observation has arrived. The error is the supervisor's, if it has sent one. */
export function connectDashboard(
  address: ControlAddress,
): Promise<{ readonly ok: true; readonly value: DashboardConnection } | ControlFailure> {
  return new Promise((resolve) => {
    let setup: DashboardSetup | undefined;
    let newest: Observation | null = null;
    let hasEnded = false;
    const close = () => void socket.destroy();
    const watchRaftLogs = () => terminals.watchRaftLogs();
    const { socket, send } = converse(address, { command: 'dashboard' }, (line) => {
      const message = parseLine<ControlReply | DashboardUpdate>(line);
      if (message === null) return;
      if ('delta' in message && setup !== undefined) {
        const observation = applyDelta(newest, message.delta);
        if (newest === null)
          resolve(ok({ setup, terminals, closed, observation: () => newest ?? observation, watchRaftLogs, close }));
        newest = observation;
      } else if ('screen' in message) terminals.onScreen(message.name, message.screen);
      else if ('ended' in message) hasEnded = true;
      else if ('dashboard' in message) setup = message.dashboard;
      else if ('error' in message) {
        resolve(message);
        close();
      }
    });
    const terminals = new RemoteTerminals((input) => send(JSON.stringify(input)));
    const closed: DashboardConnection['closed'] = new Promise((resolveClosed) => {
      socket.once('close', () => resolveClosed(hasEnded ? 'ended' : 'disconnected'));
    });
    socket.once('close', () => resolve(err('the connection closed without a response')));
  });
}

/** Watches one screen at a time. The same message chooses the screen and the Raft logs. */
class RemoteTerminals implements Terminals {
  readonly #send: (input: DashboardInput) => void;
  #watched: { readonly name: string; readonly listener: ScreenListener } | null = null;
  #watchesRaftLogs = false;

  constructor(send: (input: DashboardInput) => void) {
    this.#send = send;
  }

  /** Input is not acknowledged. If the process has exited, the next observation says so. */
  type(name: string, text: string): boolean {
    for (const chunk of inputChunks(text)) this.#send({ type: 'input', name, text: chunk });
    return true;
  }

  resize(name: string | null, size: TerminalSize): void {
    const columns = Math.min(size.columns, terminalCellsMax);
    const rows = Math.min(size.rows, terminalCellsMax);
    this.#send({ type: 'resize', name, columns, rows });
  }

  watchScreen(name: string, listener: ScreenListener): () => void {
    this.#watched = { name, listener };
    this.#sendWatch();
    return () => {
      this.#watched = null;
      this.#sendWatch();
    };
  }

  watchRaftLogs(): () => void {
    this.#watchesRaftLogs = true;
    this.#sendWatch();
    return () => {
      this.#watchesRaftLogs = false;
      this.#sendWatch();
    };
  }

  #sendWatch(): void {
    this.#send({ type: 'watch', name: this.#watched?.name ?? null, raftLogs: this.#watchesRaftLogs });
  }

  onScreen(name: string, snapshot: ScreenSnapshot): void {
    if (name === this.#watched?.name) this.#watched.listener(snapshot);
  }
}
