/** Tracks the readiness of a process. Runs its ready check on each instance, and logs changes. */

import type { ShellPlace } from '../../base/shell/shell.ts';
import type { LogChannel } from '../output/log-mux.ts';
import type { LogEvent } from '../output/ndjson-format.ts';
import type { ReadyCheck } from './check.ts';
import type { PriorServers } from './prior-listeners.ts';
import { ReadyWatch, type Watched } from './watch.ts';

export class Readiness {
  readonly #log: LogChannel;
  readonly #onChanged: () => void;
  #ready = false;
  /** True from the start of an instance to its end. */
  #isRunning = false;
  /** Null if the check needs no watching. */
  #watch: ReadyWatch | null = null;
  /** When the instance was started, on the clock of `performance.now`. */
  #startMs = 0;
  /** A reload may change the folder, but not these. */
  #place: Omit<ShellPlace, 'cwd'> = { env: {} };
  #isEarly: Watched['isEarly'];

  constructor(log: LogChannel, onChanged: () => void) {
    this.#log = log;
    this.#onChanged = onChanged;
  }

  /** True if the check of the running instance has succeeded since its start, and does not fail now. */
  get isReady(): boolean {
    return this.#ready;
  }

  /** Names the server that keeps the check from passing, or is null. */
  get conflict(): string | null {
    return this.#watch?.conflict ?? null;
  }

  /** Call this when an instance has started. */
  begin(check: ReadyCheck, { cwd, ...place }: ShellPlace, priors?: PriorServers, isEarly?: Watched['isEarly']): void {
    this.#isEarly = isEarly;
    this.#startMs = performance.now();
    this.#place = place;
    this.#isRunning = true;
    this.#poll(check, cwd, priors);
  }

  /** Applies another check to the running instance, if there is one. */
  replace(check: ReadyCheck, cwd: string, priors?: PriorServers): void {
    // The log may have contained the expected line already, so a check for a line applies from the next start.
    if (check.type === 'log' || !this.#isRunning) return;
    this.#watch?.close();
    this.#poll(check, cwd, priors);
  }

  /** Call this when the instance has ended. */
  end(): void {
    this.#watch?.close();
    this.#watch = null;
    this.#ready = false;
    this.#isRunning = false;
  }

  #poll(check: ReadyCheck, cwd: string, priors?: PriorServers): void {
    this.#watch = null;
    this.#ready = check.type === 'started' && this.#isEarly === undefined;
    if (this.#ready || check.type === 'finished') return;
    let lostMs = this.#startMs;
    const listen: Watched['listen'] = (onOutput, signal) => {
      this.#log.listen(onOutput, signal);
      this.#log.listenToUnfinished(onOutput, signal);
    };
    this.#watch = new ReadyWatch(
      check,
      { ...this.#place, cwd, listen, priors, isEarly: this.#isEarly },
      {
        onReady: () => {
          const afterMs = Math.round(performance.now() - this.#startMs);
          this.#change(true, `ready after ${afterMs / 1000} s`, { type: 'process-ready', afterMs });
        },
        onLost: (reason) => {
          lostMs = performance.now();
          this.#change(false, `not ready any more: ${reason}`, { type: 'process-unready', reason });
        },
        onRegained: () => {
          const afterMs = Math.round(performance.now() - lostMs);
          this.#change(true, `ready again after ${afterMs / 1000} s`, { type: 'process-ready-again', afterMs });
        },
        onWarning: (warning) => this.#log.note(warning),
        onSlow: (reason) => this.#log.note(`not ready yet: ${reason}`),
      },
    );
  }

  #change(ready: boolean, text: string, event: LogEvent): void {
    this.#ready = ready;
    this.#log.note(text, event);
    this.#onChanged();
  }
}
