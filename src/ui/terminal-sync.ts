/** Keeps the terminals of processes in step with the dashboard: their size, and whose screen is watched. */
import type { ProcessFacts } from '../supervisor/observe/model.ts';
import type { TerminalSize } from '../supervisor/process/leader.ts';
import type { Terminals } from '../supervisor/process/terminals.ts';
import type { Pane } from './pane.ts';
import type { Scene } from './scene.ts';
import type { Layout } from './view-model/layout.ts';
import { processOnScreen } from './view-model/process-screen.ts';

/** Many programs do not work on a smaller terminal. */
const sizeMin: TerminalSize = { columns: 20, rows: 5 };

export class TerminalSync {
  readonly #terminals: Terminals;
  readonly #scene: Scene;
  readonly #pane: Pane | null;
  readonly #onScreenChanged: () => void;
  /** The last resize. `key` has everything that it depended on. */
  #resized: { readonly key: string; readonly size: TerminalSize } | null = null;
  #watched: { readonly pid: number | null; stop(): void } | null = null;
  /** Input for a process that is restarting. */
  #typeAhead = '';

  constructor(terminals: Terminals, scene: Scene, pane: Pane | null, onScreenChanged: () => void) {
    this.#terminals = terminals;
    this.#scene = scene;
    this.#pane = pane;
    this.#onScreenChanged = onScreenChanged;
  }

  /** Call this after each frame. */
  update({ sections }: Layout): void {
    const { state, observation } = this.#scene;
    const rect = sections.find(({ name }) => name === 'logs')?.rect;
    const process = rect === undefined ? null : processOnScreen(state, observation);
    // Log lines leave room for their time and name.
    const columns = process === null ? this.#pane?.textWidth : rect?.width;
    if (rect !== undefined && columns !== undefined)
      this.#resize({ columns: Math.max(sizeMin.columns, columns), rows: Math.max(sizeMin.rows, rect.height - 1) });
    if (process?.pid !== this.#watched?.pid) this.#watch(process);
    if (state.typing === null || state.discardsInput) this.#typeAhead = '';
    else if (this.#typeAhead !== '') this.type(state.typing, '');
  }

  /** Buffers the text until the process runs. Among several dashboards, the one that types sets the size. */
  type(name: string, text: string): void {
    this.#typeAhead += text;
    const { observation, state } = this.#scene;
    const process = observation.processes.find((process) => process.name === name);
    const readsLines = state.typedLine !== null && process?.pid != null && process.state !== 'stopping';
    if (process?.tty !== true && !readsLines) return;
    if (this.#resized !== null) this.#terminals.resize(name, this.#resized.size);
    if (this.#terminals.type(name, this.#typeAhead)) this.#typeAhead = '';
  }

  close(): void {
    this.#watch(null);
  }

  #resize(size: TerminalSize): void {
    const { state, observation } = this.#scene;
    const key = JSON.stringify([state.logsOf, size, observation.processes.length]);
    if (key === this.#resized?.key) return;
    this.#resized = { key, size };
    this.#terminals.resize(state.logsOf, size);
  }

  #watch(process: ProcessFacts | null): void {
    this.#watched?.stop();
    this.#watched = null;
    this.#scene.processScreen = null;
    if (process === null) return;
    const { name, pid } = process;
    const stop = this.#terminals.watchScreen(name, (snapshot) => {
      this.#scene.processScreen = { ...snapshot, name };
      this.#onScreenChanged();
    });
    this.#watched = { pid, stop };
  }
}
