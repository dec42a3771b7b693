/**
 * Divides a member's long work into slices, one in each turn of the event loop. Heartbeats, writes and short reads never wait for more than
 * one slice. Short work is done immediately.
 */
import { giveUp, type Work } from '../../../base/async/work.ts';
import type { Environment } from '../ports.ts';

/** The time for all long work together in one turn. An ordinary request takes a few turns. */
const defaultSliceMs = 4;
/** The number of steps of an entry that are applied without reading the clock. They take less than a millisecond. */
const defaultStepsAtOnce = 4;

export type SliceEnvironment = Pick<Environment, 'clock' | 'schedule' | 'slicing'>;

/**
 * `urgent` work changes the state, and `normal` work waits until that is complete. `isolated` work reads one revision
 * of the store, so it cannot see an incomplete change, and takes turns with urgent work.
 */
type Priority = 'urgent' | 'isolated' | 'normal';

interface Job {
  readonly priority: Priority;
  /** Does some of the work. Returns true once it is done or given up. */
  advance(untilMs: number): boolean;
}

export class Slices {
  readonly #environment: SliceEnvironment;
  /** The number of steps that may be done without asking for a slice. */
  readonly stepsAtOnce: number;
  readonly #sliceMs: number;
  /** The jobs take turns; each gets one slice. */
  readonly #jobs: Job[] = [];
  /** The time already spent in this turn. */
  #spentMs = 0;
  #isAwake = false;
  #wasLastTurnUrgent = false;

  constructor(environment: SliceEnvironment) {
    this.#environment = environment;
    this.#sliceMs = environment.slicing?.sliceMs ?? defaultSliceMs;
    this.stepsAtOnce = this.#sliceMs > 0 ? defaultStepsAtOnce : 0;
  }

  /**
   * Does the work, and calls back once with its result. For short work that happens before this returns. Returns a function that gives the
   * work up. It may be called at any time, except from within the work.
   */
  run<T>(work: Work<T>, done: (value: T) => void, priority: Priority = 'normal'): () => void {
    let isOver = false;
    const advance = (untilMs: number): boolean => {
      while (!isOver) {
        const step = work.next();
        if (step.done === true) {
          isOver = true;
          done(step.value);
        } else if (this.#nowMs() >= untilMs) return false;
      }
      return true;
    };
    const job = { priority, advance };
    const mayBegin = (priority === 'urgent' || this.#jobs.length === 0) && this.#spentMs < this.#sliceMs;
    if (!mayBegin || !this.#spend(job)) {
      this.#enqueue(job);
      this.#wake();
    }
    return () => {
      if (!isOver) giveUp(work);
      isOver = true;
    };
  }

  /** Lets a job use the rest of this turn's slice. Returns true once the job is done. */
  #spend(job: Job): boolean {
    const begunMs = this.#nowMs();
    const isDone = job.advance(begunMs + this.#sliceMs - this.#spentMs);
    this.#spentMs += this.#nowMs() - begunMs;
    // The time of short jobs adds up until the turn is over.
    if (this.#spentMs >= this.#sliceMs / 2) this.#wake();
    return isDone;
  }

  #wake(): void {
    if (this.#isAwake) return;
    this.#isAwake = true;
    const { slicing, schedule } = this.#environment;
    if (slicing === undefined) schedule(this.#turn);
    else slicing.rest(this.#turn);
  }

  readonly #turn = (): void => {
    this.#isAwake = false;
    this.#spentMs = 0;
    const isUrgent = this.#jobs[0]?.priority === 'urgent';
    const hasYielded = isUrgent && this.#wasLastTurnUrgent && this.#advanceIsolated();
    this.#wasLastTurnUrgent = isUrgent && !hasYielded;
    if (!hasYielded) this.#advanceAt(0);
    if (this.#jobs.length > 0) this.#wake();
  };

  /** Gives this turn's slice to the isolated jobs. Returns false if there are none. */
  #advanceIsolated(): boolean {
    const jobs = this.#jobs.filter(({ priority }) => priority === 'isolated');
    for (const job of jobs) {
      this.#advanceAt(this.#jobs.indexOf(job));
      if (this.#spentMs >= this.#sliceMs) break;
    }
    return jobs.length > 0;
  }

  #advanceAt(index: number): void {
    const [job] = this.#jobs.splice(index, 1);
    if (job !== undefined && !this.#spend(job)) this.#enqueue(job);
  }

  #enqueue(job: Job): void {
    if (job.priority === 'urgent') this.#jobs.unshift(job);
    else this.#jobs.push(job);
  }

  #nowMs(): number {
    return this.#environment.clock.monotonicMs();
  }
}
