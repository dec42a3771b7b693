/** Carries out the faults that take several steps, and undoes them. */
import { err } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { type Applied, type FaultTools, type Outcome, type Steps, success, type Trigger } from '../model/tools.ts';
import type { FaultPlan } from '../planning/plan.ts';
import { carrierOf, kindOf } from '../table.ts';

interface Running {
  readonly steps: Steps;
  readonly subject: string | undefined;
  readonly isShared: boolean;
  readonly cancel: AbortController;
  readonly done: Promise<Applied>;
  /** Null unless it is being undone. */
  ending: Promise<Outcome> | null;
}

/** How long a run that is closing waits for a cluster that has no quorum. */
const closingMs = 3_000;

export class Procedures {
  readonly #tools: FaultTools;
  readonly #running = new Map<FaultPlan, Running>();
  readonly #closing = { begun: new AbortController(), deadline: new AbortController() };

  constructor(tools: FaultTools) {
    this.#tools = tools;
  }

  /** Call this before the final heal of a run: it cancels the faults in progress, and shortens the timeouts for undoing. Idempotent. */
  close(): void {
    const { begun, deadline } = this.#closing;
    if (begun.signal.aborted) return;
    begun.abort();
    for (const { cancel } of this.#running.values()) cancel.abort();
    setTimeout(() => deadline.abort(), closingMs).unref();
  }

  /** Succeeds when the effect has been observed. Never rejects. */
  async begin(plan: FaultPlan, trigger?: Trigger): Promise<Applied> {
    const kind = carrierOf(plan);
    if (!('steps' in kind)) return success;
    const rival = [...this.#running].find(([{ command }]) => kind.isExclusive && kindOf(command).isExclusive)?.[0];
    if (rival !== undefined) return err(`fault ${rival.command.type} is still in progress: wait until it is done`);
    const cancel = new AbortController();
    const steps = kind.steps(plan, this.#tools);
    const subject = kind.subject?.(plan.command);
    // Wait for pending heals of the same subject, or they would revert this fault.
    const done = Promise.all(this.#about(subject).map(({ ending }) => ending))
      .then(() => steps.begin(cancel.signal, trigger))
      .catch(failure);
    this.#running.set(plan, { steps, subject, isShared: kind.isShared === true, cancel, done, ending: null });
    const applied = await done;
    // A cancelled wait reports its timeout, which has not passed.
    return applied.ok || !this.#closing.begun.signal.aborted ? applied : err('the run was stopped during the fault');
  }

  /** Undoes a fault, even if the run is ending. The caller restarts processes. Idempotent; never rejects. */
  async end(plan: FaultPlan): Promise<Outcome> {
    const running = this.#running.get(plan);
    if (running === undefined) return success;
    if (running.ending !== null) {
      const undone = await running.ending;
      // That try may have waited in vain for members that are back only now.
      if (undone.ok || this.#closing.begun.signal.aborted) return undone;
    }
    running.ending ??= this.#undo(plan, running);
    return running.ending;
  }

  async #undo(plan: FaultPlan, running: Running): Promise<Outcome> {
    running.cancel.abort();
    await running.done;
    const isNeeded = running.isShared && this.#about(running.subject).some(({ ending }) => ending === null);
    const { begun, deadline } = this.#closing;
    const closing = { begun: begun.signal, deadline: deadline.signal };
    const undone = isNeeded ? success : ((await running.steps.end?.(closing).catch(failure)) ?? success);
    if (undone.ok) this.#running.delete(plan);
    else running.ending = null;
    return undone;
  }

  #about(subject: string | undefined): readonly Running[] {
    return subject === undefined ? [] : [...this.#running.values()].filter((running) => running.subject === subject);
  }
}

function failure(error: unknown): Outcome {
  return err(messageOf(error));
}
