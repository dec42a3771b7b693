/**
 * Applies an entry that takes long because it concerns many keys. The work pauses between slices, and all later entries wait. Nobody sees
 * what is done so far: its writes have the next revision, and no mark allows them to be committed.
 */
import type { Work } from '../../../base/async/work.ts';
import type { Slices } from './slices.ts';

export class LongApply<T> {
  readonly #slices: Slices;
  readonly #resume: () => void;
  #giveUp: (() => void) | null = null;
  #finished: { readonly outcome: T } | null = null;
  #waiting: (() => void)[] = [];

  /** `resume` asks for the unfinished entry to be applied again. */
  constructor(slices: Slices, resume: () => void) {
    this.#slices = slices;
    this.#resume = resume;
  }

  /** Whether an entry was started whose outcome has not been taken yet. */
  get isPending(): boolean {
    return this.isRunning || this.#finished !== null;
  }

  get isRunning(): boolean {
    return this.#giveUp !== null;
  }

  /** Returns the outcome, or null if the work continues in later turns. A later call for the same entry then returns the outcome. */
  carryOut(begin: () => Work<T>): T | null {
    if (this.#finished === null) this.#start(begin());
    const outcome = this.#finished?.outcome ?? null;
    this.#finished = null;
    return outcome;
  }

  #start(work: Work<T>): void {
    // Most entries concern few keys. For them the clock is not even read.
    for (let left = this.#slices.stepsAtOnce; left > 0; left--) {
      const step = work.next();
      if (step.done === true) {
        this.#finished = { outcome: step.value };
        return;
      }
    }
    let isLate = false;
    const done = (outcome: T): void => {
      this.#finished = { outcome };
      this.#giveUp = null;
      if (isLate) this.#resume();
      this.#release();
    };
    const giveUp = this.#slices.run(work, done, 'urgent');
    if (this.#finished === null) this.#giveUp = giveUp;
    isLate = true;
  }

  /** Resolves when no entry is being applied. */
  settled(): Promise<void> {
    return this.isRunning ? new Promise((done) => this.#waiting.push(done)) : Promise.resolve();
  }

  /** Abandons the entry. The state that it changes is no longer needed, so nobody will apply it again. */
  abandon(): void {
    this.#giveUp?.();
    this.#giveUp = null;
    this.#finished = null;
    this.#release();
  }

  #release(): void {
    for (const done of this.#waiting.splice(0)) done();
  }
}
