/** An election storm: leadership moves on again and again. Observed when it has moved for the first time. */

import { pause } from '../../base/pause.ts';
import type { Procedure } from '../effects.ts';
import { type ProcedureTools, type Steps, until } from './steps.ts';

const timeoutMs = 10_000;

export class Elections implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'elections' }>;
  readonly #tools: ProcedureTools;
  /** The members that could not take over when they were last asked to. */
  readonly #failed = new Set<string>();
  #storm: Promise<void> = Promise.resolve();

  constructor(procedure: Extract<Procedure, { type: 'elections' }>, tools: ProcedureTools) {
    this.#procedure = procedure;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const hasMoved = await until(() => this.#move(over), over, timeoutMs);
    this.#storm = this.#goOn(over);
    return hasMoved || over.aborted ? null : `no other member has taken over leadership within ${timeoutMs / 1000} s`;
  }

  async end(): Promise<string | null> {
    await this.#storm;
    return null;
  }

  async #goOn(over: AbortSignal): Promise<void> {
    while (!over.aborted) {
      await pause(this.#procedure.everyMs, over);
      if (!over.aborted) await this.#move(over);
    }
  }

  /** Makes the next member in the order lead that runs and can. Returns whether one does. */
  async #move(over: AbortSignal): Promise<boolean> {
    const { names } = this.#procedure;
    const leader = await this.#tools.leaderOf(names);
    if (leader === null) return false;
    const at = names.indexOf(leader);
    const order = [...names.slice(at + 1), ...names.slice(0, at)];
    const processes = this.#tools.processes.all();
    const isFit = (name: string) =>
      processes.some((one) => one.name === name && one.state === 'running' && !one.paused);
    const heirs = order.filter(isFit);
    // A member that is cut off costs an election timeout, so it comes last from now on.
    for (const heir of [
      ...heirs.filter((one) => !this.#failed.has(one)),
      ...heirs.filter((one) => this.#failed.has(one)),
    ]) {
      if (over.aborted) return false;
      if ((await this.#tools.moveLeader(leader, heir)).ok) {
        this.#failed.delete(heir);
        return true;
      }
      this.#failed.add(heir);
    }
    return false;
  }
}
