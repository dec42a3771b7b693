/** Starts the jobs that `scheduler.ts` chooses, and awaits them. Pure: the `Lab` runs the stacks. */
import type { Deadline } from './deadline.ts';
import type { Lab, Ran, Script } from './lab.ts';
import type { Phase } from './phase.ts';
import { decidesOutcome, type Job, nextJob, type Priority, shareMs } from './scheduler.ts';

export interface RunnableJob extends Job {
  /** The phase whose time it uses. */
  readonly phase?: Phase;
  run(share: Share): Promise<void>;
  /** Says what the running job does now, such as "db restarts". */
  activity(): string;
}

/** The time that an exclusive job may use. */
export interface Share {
  readonly ms: number;
  /** No other job waits. */
  readonly isAlone: boolean;
}

export interface JobSource {
  /** Returns the jobs that could start now, at most one for each phase. */
  jobs(): readonly RunnableJob[];
  /** Is called when a slot is free and no job waits. Returns whether it has added a trial. */
  improvise(): boolean;
}

interface Repetition extends RunnableJob {
  cancel(): void;
}

export class Dispatcher {
  readonly #lab: Lab;
  readonly #deadline: Deadline;
  readonly #running = new Set<RunnableJob>();
  readonly #repetitions = new Set<Repetition>();
  readonly #errors: unknown[] = [];
  readonly #spentMs = new Map<Phase | undefined, Partial<Record<Priority, number>>>();
  #chargedUntilMs = 0;
  /** The running jobs, and the follow-ups of failures. */
  readonly #tasks = new Set<Promise<unknown>>();
  #change = Promise.withResolvers<void>();

  constructor(lab: Lab, deadline: Deadline) {
    this.#lab = lab;
    this.#deadline = deadline;
  }

  /** What each running job does now. */
  get activities(): readonly string[] {
    return [...this.#running].map((job) => job.activity());
  }

  /** Resolves when no job is left. After an error it starts only repetitions, and then rejects with that error. */
  async run(source: JobSource): Promise<void> {
    for (;;) {
      const room = await this.#lab.room();
      if (room === 'none') continue;
      this.#change = Promise.withResolvers<void>();
      const offered = this.#errors.length === 0 ? source : undefined;
      const waiting = this.#waiting(offered);
      const jobs = { waiting, running: [...this.#running], room, leftMs: this.#deadline.leftMs() };
      const job = nextJob(jobs);

      if (job !== null) this.#start(job, { ms: shareMs(job, jobs), isAlone: waiting.length === 1 });
      else if (room !== 'any') continue;
      // An improvised trial joins the plan, so none is drawn unless it can start.
      else if (waiting.length === 0 && jobs.running.every(toleratesAnyTrial) && offered?.improvise()) continue;
      else if (this.#tasks.size > 0) await this.#change.promise;
      else break;
    }
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  /** Queues a repetition. Resolves to null if it has no verdict, or if the time that is left is too short to start it. */
  repeat(script: Script, job: Omit<RunnableJob, 'run'>): Promise<Ran | null> {
    return new Promise((resolve, reject) => {
      const repetition: Repetition = {
        ...job,
        run: () => {
          this.#repetitions.delete(repetition);
          return this.#lab.run(script, 'repetition').then(resolve, reject);
        },
        cancel: () => {
          this.#repetitions.delete(repetition);
          resolve(null);
        },
      };
      this.#repetitions.add(repetition);
      this.#change.resolve();
    });
  }

  /** Makes `run` await this work, which may queue repetitions. */
  track(work: Promise<void>): void {
    const task: Promise<unknown> = work
      .catch((error: unknown) => this.#errors.push(error))
      .finally(() => {
        this.#tasks.delete(task);
        this.#change.resolve();
      });
    this.#tasks.add(task);
  }

  #waiting(source: JobSource | undefined): readonly RunnableJob[] {
    const leftMs = this.#deadline.leftForRepetitionsMs();
    for (const repetition of this.#repetitions) if (repetition.expectedMs >= leftMs) repetition.cancel();

    this.#charge();
    const withTime = (job: RunnableJob) => ({ ...job, spentMs: this.#spentMs.get(job.phase)?.[job.priority] ?? 0 });
    return [...this.#repetitions, ...(source?.jobs() ?? []).map(withTime)];
  }

  #start(job: RunnableJob, share: Share): void {
    this.#running.add(job);
    this.track(
      job.run(share).finally(() => {
        this.#charge();
        this.#running.delete(job);
      }),
    );
  }

  /** Divides the time since the last call among the running jobs. */
  #charge(): void {
    const nowMs = this.#deadline.elapsedMs();
    for (const { phase, priority } of this.#running) {
      const spent = this.#spentMs.get(phase) ?? {};
      spent[priority] = (spent[priority] ?? 0) + (nowMs - this.#chargedUntilMs) / this.#running.size;
      this.#spentMs.set(phase, spent);
    }
    this.#chargedUntilMs = nowMs;
  }
}

function toleratesAnyTrial(job: Job): boolean {
  return !job.isExclusive && !decidesOutcome(job);
}
