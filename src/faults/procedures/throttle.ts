/** Starves a process of CPU time: it is suspended and resumed many times a second. Observed when the kernel reports it as suspended. */

import { pause } from '../../base/pause.ts';
import type { Procedure } from '../effects.ts';
import { type ProcedureTools, processCalled, type Steps, until } from './steps.ts';

/** The time in which a process runs once and stands still once. */
const periodMs = 50;
/** How long a process may take to stand still. */
const suspendedMs = 5000;

export class Throttling implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'throttle' }>;
  readonly #tools: ProcedureTools;
  #cycle: Promise<void> = Promise.resolve();

  constructor(procedure: Extract<Procedure, { type: 'throttle' }>, tools: ProcedureTools) {
    this.#procedure = procedure;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const process = processCalled(this.#procedure.name, this.#tools);
    process.signal('SIGSTOP');
    // On a busy machine, a thread may have to wait for its turn before it takes the signal.
    const isSuspended = await until(() => process.isSuspended() !== false, over, suspendedMs);
    process.signal('SIGCONT');
    if (!isSuspended) return `${this.#procedure.name} was not suspended within ${suspendedMs / 1000} s`;
    this.#cycle = this.#go(over);
    return null;
  }

  async end(): Promise<string | null> {
    await this.#cycle;
    return null;
  }

  async #go(over: AbortSignal): Promise<void> {
    const { share } = this.#procedure;
    while (!over.aborted) {
      this.#signal('SIGSTOP');
      await pause(periodMs * (1 - share), over);
      this.#signal('SIGCONT');
      await pause(periodMs * share, over);
    }
  }

  /**
   * Sends a signal to the process as it is now, since a restart gives it another group. One that somebody has paused stays paused. One that
   * has been told to end is not suspended again, but has to go on to hear of it.
   */
  #signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    const process = this.#tools.processes.all().find(({ name }) => name === this.#procedure.name);
    if (process === undefined || process.paused || process.state === 'stopped') return;
    if (process.state === 'running' || signal === 'SIGCONT') process.signal(signal);
  }
}
