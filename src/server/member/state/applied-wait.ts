/** Waits, for a limited time, until this member has applied certain entries (etcd's ApplyWait). */
import type { Timer } from '../../../base/ports.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Environment } from '../ports.ts';

export interface AppliedWaitPorts {
  readonly consensus: Pick<ConsensusApi, 'committedIndex'>;
  readonly state: { appliedIndex(): number };
}

interface Waiter {
  readonly index: number;
  readonly timer: Timer;
  readonly done: (isApplied: boolean) => void;
}

export class AppliedWait {
  readonly #environment: Pick<Environment, 'clock'>;
  readonly #ports: AppliedWaitPorts;
  readonly #waiters = new Set<Waiter>();

  constructor(environment: Pick<Environment, 'clock'>, ports: AppliedWaitPorts) {
    this.#environment = environment;
    this.#ports = ports;
  }

  /**
   * Calls back once. If everything that is committed now is applied already, it does so immediately with true. Otherwise it calls back with
   * true when it is applied, or with false after `timeoutMs`.
   */
  wait(timeoutMs: number, done: (isApplied: boolean) => void): void {
    this.waitFor(this.#ports.consensus.committedIndex(), timeoutMs, done);
  }

  /** Does the same for one entry, which this member may not even have received yet. */
  waitFor(index: number, timeoutMs: number, done: (isApplied: boolean) => void): void {
    if (this.#ports.state.appliedIndex() >= index) {
      done(true);
      return;
    }
    const timer = this.#environment.clock.after(timeoutMs, () => this.#release(waiter, false));
    const waiter: Waiter = { index, timer, done };
    this.#waiters.add(waiter);
  }

  /** Releases those that wait for an index up to `index`. */
  applied(index: number): void {
    if (this.#waiters.size === 0) return;
    for (const waiter of [...this.#waiters]) if (waiter.index <= index) this.#release(waiter, true);
  }

  stop(): void {
    // The iteration includes the waiters that these callbacks add.
    for (const waiter of this.#waiters) this.#release(waiter, false);
  }

  #release(waiter: Waiter, isApplied: boolean): void {
    if (!this.#waiters.delete(waiter)) return;
    waiter.timer.cancel();
    waiter.done(isApplied);
  }
}
