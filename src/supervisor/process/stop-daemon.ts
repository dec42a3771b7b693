/** Sends the fallback signal to a daemon outside the process group, as stop-progress.ts does to the programs inside. */
import { trySignal } from './alive.ts';
import { nameOf, sharedPrograms, treeMembers } from './inspect.ts';
import { type Fallback, fallbackGraceMs } from './servers.ts';
import type { StopEvents, StoppedProgram } from './stop-group.ts';

export class DaemonStop {
  readonly #daemon: StoppedProgram;
  readonly #fallback: Fallback;
  readonly #events: StopEvents;
  #timer: NodeJS.Timeout | undefined;
  /** `reprieved`: it has got the signal at the end of its grace period. `spent`: only SIGKILL is left. */
  #state: 'unsent' | 'reprieved' | 'spent' = 'unsent';

  /** Create it when the daemon gets its stop signal. `close` must follow. */
  constructor(daemon: StoppedProgram, fallback: Fallback, events: StopEvents) {
    this.#daemon = daemon;
    this.#fallback = fallback;
    this.#events = events;
    if (fallback.afterMs !== null) this.#timer = setTimeout(() => this.#send('spent'), fallback.afterMs);
  }

  get isShortened(): boolean {
    return this.#fallback.afterMs !== null;
  }

  /** Ends the grace period. Returns true if the daemon gets another second, after which `onStuck` follows. */
  expire(): boolean {
    if (this.#state !== 'unsent') return this.#state === 'reprieved';
    this.#send('reprieved');
    this.#timer = setTimeout(() => {
      this.#state = 'spent';
      this.#events.onOverdue([this.#daemon.pid]);
      this.#events.onStuck();
    }, fallbackGraceMs);
    return true;
  }

  /** Call this when the daemon has exited, or is killed. */
  close(cause: 'exited' | 'killed'): void {
    clearTimeout(this.#timer);
    if (this.#state === 'reprieved' && cause === 'exited') {
      this.#events.onEndedByFallback(this.#daemon, this.#fallback);
      // Its leftovers need a grace period that is still running.
      this.#events.onTurn();
    }
    this.#state = 'spent';
  }

  #send(state: 'reprieved' | 'spent'): void {
    const { pid, name } = this.#daemon;
    clearTimeout(this.#timer);
    this.#state = state;
    this.#events.onFallback(this.#daemon, this.#fallback);
    const family = this.#fallback.kind === 'fast-shutdown' ? treeMembers(pid, sharedPrograms().all) : [pid];
    for (const member of family) if (nameOf(member) === name) trySignal(member, this.#fallback.signal);
  }
}
