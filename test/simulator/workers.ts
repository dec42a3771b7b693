/** Runs seeds in threads. A seed that ends its thread, or never ends, fails like any other, and a new thread runs the rest. */

import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import type { Recovery } from '../../src/etcd/recovery.ts';
import type { Mode } from './choices.ts';
import type { Outcome } from './run.ts';

export interface Run {
  readonly seed: number;
  readonly mode: Mode;
  /** The random bug that is switched on, if any (random-bugs.ts). */
  readonly bug?: number;
}

export interface Task {
  readonly runs: readonly Run[];
  readonly members: number;
  /** Default: fast. */
  readonly recovery?: Recovery;
}

/** What a worker gets. Both arrays hold one position in `runs`, in shared memory. */
export interface Share extends Task {
  /** The first run that no worker has taken. */
  readonly next: Int32Array;
  /** The run that this worker is at. It tells which seed has ended a thread. */
  readonly current: Int32Array;
}

/** Yields the runs of a worker. Each is taken only when the one before is over, so no worker is idle while others have seeds left. */
export function* runsOf(share: Share): Generator<Run> {
  for (let run = currentRun(share); run !== undefined; run = takeRun(share)) yield run;
}

function currentRun({ runs, current }: Share): Run | undefined {
  return runs[Atomics.load(current, 0)];
}

function takeRun(share: Share): Run | undefined {
  Atomics.store(share.current, 0, Atomics.add(share.next, 0, 1));
  return currentRun(share);
}

function sharedPosition(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
}

/** The answer of a worker for each seed. */
export interface Result extends Run {
  readonly check: string | null;
  readonly message: string;
  readonly requests: number;
  readonly elections: number;
  readonly digest: number;
}

export function resultOf(run: Run, { violation, requests, elections, digest }: Outcome): Result {
  return { ...run, check: violation?.check ?? null, message: violation?.message ?? '', requests, elections, digest };
}

/**
 * Nothing outlives a seed, so objects stay in the young generation, which has room for two seeds. All processors are busy with seeds,
 * so the collector gains nothing from other threads.
 */
const workerFlags = [
  '--no-allocation-site-pretenuring',
  // Otherwise the turn of the event loop after each seed starts full collections, which cost up to a tenth of the time.
  '--no-incremental-marking-task',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--no-parallel-scavenge',
  '--no-concurrent-array-buffer-sweeping',
];

/** Must be called before workers are started. */
export function tuneV8(): void {
  for (const flag of workerFlags) setFlagsFromString(flag);
}

export interface WorkerOptions {
  /** The program of the workers. It gets a Share, and posts a Result for each of `runsOf`. */
  readonly script: URL;
  readonly jobs: number;
  /** The processor time that a seed may take. The clock would not do, because other programs may leave the simulator little time. */
  readonly timeoutMs: number;
}

/** How often the workers are looked at. */
const pollMs = 250;

/** Runs the seeds in `jobs` workers. `take` gets the results as they come, and returns true if no more are wanted. */
export async function runInWorkers(
  task: Task,
  { script, jobs, timeoutMs }: WorkerOptions,
  take: (result: Result) => boolean,
): Promise<void> {
  const takeOrStop = (result: Result): void => {
    if (take(result)) for (const job of all) job.stop();
  };
  const next = sharedPosition();
  const newJob = () => new Job(script, { ...task, next, current: sharedPosition() }, takeOrStop);
  const all = Array.from({ length: jobs }, newJob);
  let beforeMs = processorMs();
  const looking = setInterval(() => {
    const working = all.filter((job) => !job.isOver);
    const nowMs = processorMs();
    // Node tells the time of the whole process only, which all workers share evenly.
    for (const job of working) job.spend((nowMs - beforeMs) / working.length, timeoutMs);
    beforeMs = nowMs;
  }, pollMs);
  try {
    await Promise.all(all.map((job) => job.run()));
  } finally {
    clearInterval(looking);
  }
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

type Failure = Pick<Result, 'check' | 'message'>;

/** One worker after the other, as long as there are seeds. */
class Job {
  readonly #script: URL;
  readonly #share: Share;
  readonly #take: (result: Result) => void;
  #worker: Worker | null = null;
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
    return this.#isStopped || currentRun(this.#share) === undefined;
  }

  /** Resolves when the job is over and its last worker has ended. */
  async run(): Promise<void> {
    while (!this.#isStopped && takeRun(this.#share) !== undefined) {
      const code = await this.#runWorker();
      const run = currentRun(this.#share);
      const failure = this.#failure ?? { check: 'crash', message: `the run ends its thread with code ${code}` };
      if (run !== undefined) this.#report({ ...run, ...failure, requests: 0, elections: 0, digest: 0 });
    }
  }

  /** Counts processor time for the current seed, and gives it up after `timeoutMs`. */
  spend(ms: number, timeoutMs: number): void {
    this.#spentMs += ms;
    if (this.#spentMs < timeoutMs) return;
    const message = `the run has not ended after ${timeoutMs / 1000} s of processor time`;
    this.#failure ??= { check: 'progress', message };
    void this.#worker?.terminate();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#worker?.terminate();
  }

  /** Resolves to the worker's exit code, after all results that it has posted. */
  #runWorker(): Promise<number> {
    const worker = new Worker(this.#script, { workerData: this.#share });
    this.#worker = worker;
    this.#failure = null;
    worker.on('message', (result: Result) => this.#report(result));
    worker.on('error', (error) => {
      this.#failure ??= { check: 'crash', message: (error instanceof Error && error.stack) || String(error) };
    });
    return new Promise((resolve) => worker.on('exit', resolve));
  }

  #report(result: Result): void {
    if (this.#isStopped) return;
    this.#spentMs = 0;
    this.#take(result);
  }
}
