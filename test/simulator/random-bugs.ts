/**
 * Runs seeds with one random bug after the other switched on (`npm run sim:random-bugs`). Each seed runs first without any. A bug that this
 * run does not reach would give the same run, so it is skipped, and so is a bug that has been found.
 */
import { isMainThread, parentPort, workerData } from 'node:worker_threads';
import { randomBugs } from './bug-switches.ts';
import { runScenario } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { type Result, type Run, resultOf, runInWorkers, runsOf, type Share, tuneV8 } from './workers.ts';

/** The processor time after which a seed counts as endless. */
const timeoutMs = 15_000;

interface Plan {
  /** The bugs in words, by the numbers of their switches. */
  readonly bugs: readonly string[];
  readonly seeds: number;
  /** The first seed. */
  readonly from: number;
  readonly jobs: number;
}

/** What all threads know. The arrays are in shared memory, and hold 1 for yes. */
interface Knowledge extends Plan {
  readonly isFound: Uint8Array;
  /** For each seed and each bug: see `placeOf`. */
  readonly isUnreached: Uint8Array;
}

/** Rejects if a seed fails without a bug. */
async function tryBugs(plan: Plan): Promise<void> {
  const bugs = [...plan.bugs.keys()];
  const seeds = Array.from({ length: plan.seeds }, (_, at) => plan.from + at);
  const runs = seeds.flatMap((seed): Run[] => [
    { seed, mode: 'quick' },
    ...bugs.map((bug) => ({ seed, mode: 'quick' as const, bug })),
  ]);
  const known: Knowledge = { ...plan, isFound: flags(bugs.length), isUnreached: flags(bugs.length * plan.seeds) };
  const failedAnyway: Result[] = [];
  const take = (result: Result): boolean => {
    if (result.check === null) return false;
    if (result.bug === undefined) failedAnyway.push(result);
    else if (Atomics.exchange(known.isFound, result.bug, 1) === 0)
      console.log(`found by "${result.check}" with seed ${result.seed}: ${plan.bugs[result.bug]}`);
    return failedAnyway.length > 0;
  };
  tuneV8();
  const options = { script: new URL(import.meta.url), jobs: plan.jobs, timeoutMs };
  await runInWorkers({ ...known, runs, members: 3 }, options, take);
  const [failed] = failedAnyway;
  if (failed !== undefined) throw new Error(`seed ${failed.seed} fails without a bug: ${failed.message}`);
  const survivors = bugs.filter((bug) => known.isFound[bug] === 0);
  for (const bug of survivors) {
    const reaching = seeds.filter((seed) => known.isUnreached[placeOf(plan, seed, bug)] === 0);
    console.log(`SURVIVED, with effect in ${reaching.length} seeds: ${plan.bugs[bug]}`);
  }
  console.log(`${bugs.length - survivors.length} found, ${survivors.length} survived`);
}

function flags(count: number): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(count));
}

function placeOf({ from, bugs }: Plan, seed: number, bug: number): number {
  return (seed - from) * bugs.length + bug;
}

async function work(share: Share & Knowledge): Promise<void> {
  const { isFound, isUnreached } = share;
  for (const run of runsOf(share)) {
    const { seed, bug } = run;
    if (bug !== undefined && (isFound[bug] === 1 || isUnreached[placeOf(share, seed, bug)] === 1)) continue;
    const reached = randomBugs.begin(bug);
    const outcome = await runScenario(scenarioOf(seed));
    if (bug === undefined)
      for (const one of share.bugs.keys()) isUnreached[placeOf(share, seed, one)] = Number(!reached.has(one));
    parentPort?.postMessage(resultOf(run, outcome));
  }
}

if (isMainThread) await tryBugs(JSON.parse(process.argv[2] ?? '') as Plan);
else await work(workerData as Share & Knowledge);
