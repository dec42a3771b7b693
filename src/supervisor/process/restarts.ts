/** Applies the restart policy of a process, and logs what follows from it. */
import { unreachable } from '../../base/assert.ts';
import type { LogChannel } from '../output/log-mux.ts';
import type { Exit } from './machine.ts';
import { decideRestart, type RestartPolicy } from './restart-policy.ts';

export class Restarts {
  readonly #log: Pick<LogChannel, 'note'>;
  /** When the policy restarted the process, on the clock of `performance.now`. */
  #recent: readonly number[] = [];

  constructor(log: Pick<LogChannel, 'note'>) {
    this.#log = log;
  }

  /** Call this when somebody starts the process. The restarts before do not count any more. */
  forget(): void {
    this.#recent = [];
  }

  /** Returns the delay in milliseconds before the process starts again after this exit, or null if it stays down. */
  delayAfter(exit: Exit, policy: RestartPolicy): number | null {
    const decision = decideRestart(policy, exit, this.#recent, performance.now());
    switch (decision.type) {
      case 'rest':
        return null;
      case 'give-up':
        this.#log.note(`given up: it ended ${policy.maxRestarts + 1} times within ${policy.windowMs / 1000} s`);
        return null;
      case 'restart': {
        const { delayMs, recent } = decision;
        this.#recent = recent;
        this.#log.note(`restarting in ${delayMs / 1000} s`, { type: 'restarting', delayMs });
        return delayMs;
      }
      default:
        return unreachable(decision);
    }
  }
}
