/** Gives the terminals of the processes whose lines are shown the size of the room for them. */
import type { Pane } from './pane.ts';
import type { Scene } from './scene.ts';
import type { DashboardSource } from './source.ts';
import type { Layout } from './view-model/layout.ts';

/** Many programs cannot do anything with a smaller terminal. */
const leastTerminal = { columns: 20, rows: 5 };

export class ProcessRoom {
  readonly #source: DashboardSource;
  readonly #scene: Scene;
  readonly #pane: Pane | null;
  /** What the terminals were told last: for whom, and how much room there is. */
  #told = '';

  constructor(source: DashboardSource, scene: Scene, pane: Pane | null) {
    this.#source = source;
    this.#scene = scene;
    this.#pane = pane;
  }

  fit({ sections }: Layout): void {
    const rect = sections.find((one) => one.name === 'logs')?.rect;
    const { resize } = this.#source;
    if (rect === undefined || resize === undefined || this.#pane === null) return;
    const columns = Math.max(leastTerminal.columns, this.#pane.textWidth);
    const rows = Math.max(leastTerminal.rows, rect.height - 1);
    const { logsOf } = this.#scene.state;
    const told = JSON.stringify([logsOf, columns, rows, this.#scene.observation.processes.length]);
    if (told === this.#told) return;
    this.#told = told;
    resize(logsOf, { columns, rows });
  }
}
