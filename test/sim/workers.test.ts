/** The threads that run seeds report every seed, even one that ends its thread or never ends. */
import { expect, it } from 'vitest';
import { extrasOf } from '../../src/sim/extras.ts';
import { deal, type Result, runInWorkers } from '../../src/sim/workers.ts';

/** Seed 2 never ends, seed 3 throws, seed 4 exits, and seed 5 waits for what never comes. All others pass. */
const source = `
  import { parentPort, workerData } from 'node:worker_threads';
  for (const run of workerData.runs) {
    while (run.seed === 2);
    if (run.seed === 3) throw new Error('out of luck');
    if (run.seed === 4) process.exit(0);
    if (run.seed === 5) await new Promise(() => {});
    parentPort.postMessage({ ...run, check: null, message: '', requests: 1, elections: 1, digest: 1 });
  }`;
const script = new URL(`data:text/javascript,${encodeURIComponent(source)}`);

async function resultsOf(seeds: readonly number[], jobs: number, isEnough = (_: Result) => false): Promise<Result[]> {
  const results: Result[] = [];
  const runs = seeds.map((seed) => ({ seed, mode: 'quick' as const }));
  await runInWorkers({ runs, members: 3 }, { script, jobs, patienceMs: 1_000 }, (result) => {
    results.push(result);
    return isEnough(result);
  });
  return results.sort((a, b) => a.seed - b.seed);
}

it('names a seed that never ends, and runs those after it', async () => {
  expect(await resultsOf([1, 2, 6], 1)).toMatchObject([
    { seed: 1, check: null },
    { seed: 2, check: 'progress', message: 'the run has not ended after 1 s of processor time' },
    { seed: 6, check: null },
  ]);
});

it('names the seeds that end their threads, and runs all others', async () => {
  expect(await resultsOf([1, 3, 4, 5, 6, 7], 2)).toMatchObject([
    { seed: 1, check: null },
    { seed: 3, check: 'crash', message: expect.stringContaining('out of luck') },
    { seed: 4, check: 'crash' },
    { seed: 5, check: 'crash' },
    { seed: 6, check: null },
    { seed: 7, check: null },
  ]);
});

it('reports nothing after the result that is enough', async () => {
  expect(await resultsOf([1, 6, 7, 2], 1, ({ seed }) => seed === 6)).toMatchObject([{ seed: 1 }, { seed: 6 }]);
});

it.each([2, 4, 8])('deals each seed once, and each of %i workers about as many full runs', (jobs) => {
  const runs = Array.from({ length: 8_000 }, (_, seed) => ({ seed, mode: 'quick' as const }));
  const shares = deal(runs, jobs);
  expect(shares.flat().sort((a, b) => a.seed - b.seed)).toEqual(runs);
  const full = shares.map((own) => own.filter(({ seed, mode }) => extrasOf(seed, mode).isFull).length);
  expect(Math.max(...full)).toBeLessThan((1.3 * 1_000) / jobs);
});
