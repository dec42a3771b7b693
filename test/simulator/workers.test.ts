/** The threads that run seeds report every seed, even one that ends its thread or never ends. */
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { expect, it } from 'vitest';
import { type Result, runInWorkers } from './workers.ts';

/**
 * Seed 2 never ends, seed 3 throws, seed 4 exits, and seed 5 waits for what never comes. Seed 8 ends when all seeds have been taken. All
 * others pass at once.
 */
const contents = `
  import { parentPort, workerData } from 'node:worker_threads';
  import { runsOf } from './workers.ts';
  for (const run of runsOf(workerData)) {
    while (run.seed === 2);
    if (run.seed === 3) throw new Error('out of luck');
    if (run.seed === 4) process.exit(0);
    if (run.seed === 5) await new Promise(() => {});
    while (run.seed === 8 && Atomics.load(workerData.next, 0) < workerData.runs.length) Atomics.wait(workerData.current, 0, 0, 1);
    parentPort.postMessage({ ...run, check: null, message: '', requests: 1, elections: 1, digest: 1 });
  }`;
const stdin = { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
const [bundle] = buildSync({ stdin, bundle: true, platform: 'node', format: 'esm', write: false }).outputFiles;
const script = new URL(`data:text/javascript,${encodeURIComponent(bundle?.text ?? '')}`);

async function resultsOf(seeds: readonly number[], jobs: number, isEnough = (_: Result) => false): Promise<Result[]> {
  const results: Result[] = [];
  const runs = seeds.map((seed) => ({ seed, mode: 'quick' as const }));
  await runInWorkers({ runs, members: 3 }, { script, jobs, timeoutMs: 1_000 }, (result) => {
    results.push(result);
    return isEnough(result);
  });
  return results.sort((a, b) => a.seed - b.seed);
}

it('names a seed that never ends, and runs those after it', { tags: 'slow' }, async () => {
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

it('runs each seed once, and lets other workers go on while one has a long seed', async () => {
  const seeds = Array.from({ length: 500 }, (_, at) => 8 + at);
  expect(await resultsOf(seeds, 2)).toMatchObject(seeds.map((seed) => ({ seed, check: null })));
});
