/** Runs seeds in threads. A seed that ends its thread, or never ends, fails like any other, and a new thread runs the rest. */
import { Worker } from 'node:worker_threads';
import { seededRandom } from '../base/prng.ts';
import type { Mode } from './choices.ts';

export interface Run {
  readonly seed: number;
  readonly mode: Mode;
}

/** The task of a worker. */
export interface Share {
  readonly runs: readonly Run[];
  readonly members: number;
}

/** The answer of a worker for each seed. */
export interface Result extends Run {
  readonly check: string | null;
  readonly message: string;
  readonly requests: number;
  readonly elections: number;
  readonly digest: number;
}

export interface WorkerOptions {
  /** The program of the workers. It gets a Share, and posts a Result for each run, in order. */
  readonly script: URL;
  readonly jobs: number;
  /** The processor time that a seed may take. The clock would not do, because other programs may leave the simulator little time. */
  readonly patienceMs: number;
}

/** How often the workers are looked at. */
const lookMs = 250;

/** Deals the seeds to `jobs` workers. `take` gets the results as they come, and returns true if no more are wanted. */
export async function runInWorkers(
  { runs, members }: Share,
  { script, jobs, patienceMs }: WorkerOptions,
  take: (result: Result) => boolean,
): Promise<void> {
  const takeOrStop = (result: Result): void => {
    if (take(result)) for (const job of all) job.stop();
  };
  const all = deal(runs, jobs).map((own) => new Job(script, { runs: own, members }, takeOrStop));
  let beforeMs = processorMs();
  const looking = setInterval(() => {
    const working = all.filter((job) => !job.isOver);
    const nowMs = processorMs();
    // Node tells the time of the whole process only, which all workers share evenly.
    for (const job of working) job.spend((nowMs - beforeMs) / working.length, patienceMs);
    beforeMs = nowMs;
  }, lookMs);
  try {
    await Promise.all(all.map((job) => job.run()));
  } finally {
    clearInterval(looking);
  }
}

/**
 * Gives each worker one run of each round, in order. Rounds begin at a random worker, because the number of a seed decides what it has: with
 * every second seed, one of two workers would get all the long runs.
 */
export function deal(runs: readonly Run[], jobs: number): readonly (readonly Run[])[] {
  const random = seededRandom(0);
  const shares = Array.from({ length: jobs }, (): Run[] => []);
  let first = 0;
  for (const [at, run] of runs.entries()) {
    if (at % jobs === 0) first = random.below(jobs);
    shares[(first + at) % jobs]?.push(run);
  }
  return shares;
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

type Failure = Pick<Result, 'check' | 'message'>;

/** A share of the seeds, and the worker that runs them now. */
class Job {
  readonly #script: URL;
  readonly #share: Share;
  readonly #take: (result: Result) => void;
  #worker: Worker | null = null;
  /** The number of runs that have their result. */
  #done = 0;
  /** The processor time since the last result. */
  #spentMs = 0;
  /** Why the worker ends, if that is known. */
  #failure: Failure | null = null;
  #isStopped = false;

  constructor(script: URL, share: Share, take: (result: Result) => void) {
    this.#script = script;
    this.#share = share;
    this.#take = take;
  }

  get isOver(): boolean {
    return this.#isStopped || this.#done === this.#share.runs.length;
  }

  /** Resolves when the job is over and its last worker has ended. */
  async run(): Promise<void> {
    while (!this.isOver) {
      const code = await this.#runWorker();
      const run = this.#share.runs[this.#done];
      const failure = this.#failure ?? { check: 'crash', message: `the run ends its thread with code ${code}` };
      if (run !== undefined) this.#report({ ...run, ...failure, requests: 0, elections: 0, digest: 0 });
    }
  }

  /** Counts processor time for the current seed, and gives it up after `patienceMs`. */
  spend(ms: number, patienceMs: number): void {
    this.#spentMs += ms;
    if (this.#spentMs < patienceMs) return;
    const message = `the run has not ended after ${patienceMs / 1000} s of processor time`;
    this.#failure ??= { check: 'progress', message };
    void this.#worker?.terminate();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#worker?.terminate();
  }

  /** Resolves to the worker's exit code, after all results that it has posted. */
  #runWorker(): Promise<number> {
    const { runs, members } = this.#share;
    const rest: Share = { runs: runs.slice(this.#done), members };
    const worker = new Worker(this.#script, { workerData: rest });
    this.#worker = worker;
    this.#failure = null;
    worker.on('message', (result: Result) => this.#report(result));
    worker.on('error', (error) => {
      this.#failure ??= { check: 'crash', message: error.stack ?? error.message };
    });
    return new Promise((resolve) => worker.on('exit', resolve));
  }

  #report(result: Result): void {
    if (this.#isStopped) return;
    this.#done++;
    this.#spentMs = 0;
    this.#take(result);
  }
}
