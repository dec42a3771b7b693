/**
 * Says what `clusterctl test` waits for until the test's processes are ready, because the command shows none of the
 * processes' output.
 */
import { pendingWaits } from '../../run/processes/ready.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import { complain } from '../output/complain.ts';

/** A start that is over within this time prints nothing. */
const intervalMs = 5_000;

export class StartProgress {
  readonly #supervisor: Supervisor;
  readonly #timer = setInterval(() => void this.#refresh(), intervalMs);
  readonly #shown = new Set<string>();
  /** The waits for containers at the last interval. Only a request to the engine reveals these waits. */
  #ofContainers: readonly string[] = [];
  #isClosed = false;

  constructor(supervisor: Supervisor) {
    this.#supervisor = supervisor;
  }

  /** Prints all current waits, unless the start is over. Call this before the processes are stopped. */
  interrupt(): void {
    for (const wait of this.#waits()) complain(`interrupted while ${wait}`);
    this.close();
  }

  /** The error of a timeout names only the first process that is not ready, which may just wait for another process. */
  timeOut(): void {
    if (this.#waits().length > 1) this.#showNew();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  async #refresh(): Promise<void> {
    const unchecked = this.#supervisor.processes.filter(({ spec }) => spec.ready.type === 'started');
    const waits = unchecked.map(async (process) =>
      (await process.isStartingContainer()) ? [`${process.spec.name} is starting its container`] : [],
    );
    this.#ofContainers = (await Promise.all(waits)).flat();
    this.#showNew();
  }

  #showNew(): void {
    for (const wait of this.#waits()) {
      if (!this.#shown.has(wait)) complain(wait);
      this.#shown.add(wait);
    }
  }

  #waits(): readonly string[] {
    return this.#isClosed || this.#supervisor.stopping
      ? []
      : [...pendingWaits(this.#supervisor), ...this.#ofContainers];
  }
}
