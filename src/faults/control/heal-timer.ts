/** Heals a fault when its time is over. If it cannot be undone yet, for want of a quorum for example, tries again until it is. */
import { pause } from '../../base/async/pause.ts';
import type { FaultProcesses } from '../model/processes.ts';
import type { Outcome } from '../model/tools.ts';

/** The pause before the next try. */
const againMs = 1_000;

export interface Healing {
  heal(): Promise<Outcome>;
  /** Called with the reason if the first try fails. */
  onDelayed(problem: string): void;
  /** Aborted when the run is ending, which heals everything anyway. */
  readonly signal: AbortSignal;
}

export class HealTimer {
  readonly #timer: NodeJS.Timeout;
  readonly #healing: Healing;
  /** Null once the run need not wait any more. */
  #release: (() => void) | null;

  /** Until the time is over, the run goes on even if the fault has ended everything in it, because that will come back. */
  constructor(forMs: number, healing: Healing, processes: Pick<FaultProcesses, 'hold'>) {
    this.#healing = healing;
    this.#timer = setTimeout(() => void this.#heal(), forMs);
    this.#release = processes.hold();
  }

  /** Call this when the fault is over or being healed. `done` resolves when what it has ended runs again. Safe to repeat. */
  end(done: Promise<unknown>): void {
    clearTimeout(this.#timer);
    const release = this.#release;
    this.#release = null;
    if (release !== null) void done.then(release);
  }

  async #heal(): Promise<void> {
    const { heal, onDelayed, signal } = this.#healing;
    for (let isFirst = true; ; isFirst = false) {
      const healed = await heal();
      if (healed.ok || signal.aborted) return;
      if (isFirst) onDelayed(healed.error);
      this.end(Promise.resolve()); // the run must not wait for it forever
      await pause(againMs, signal);
    }
  }
}
