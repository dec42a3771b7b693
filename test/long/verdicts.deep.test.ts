/** Fresh draws of the store with planted defects. VERDICT_DRAWS and VERDICT_FROM choose the seeds. */
import { describe, expect, it } from 'vitest';
import { type DrawResult, drawOf, runDraw } from '../chaos/verdict/draw.ts';

const count = Number(process.env['VERDICT_DRAWS'] ?? 200);
const from = Number(process.env['VERDICT_FROM'] ?? Math.floor(Date.now() / 1_000));
const results: DrawResult[] = [];

describe.concurrent('the verdict', () => {
  it.for(Array.from({ length: count }, (_, index) => from + index))(
    'is neither a false green nor a false red for seed %i',
    async (seed, test) => {
      const result = await runDraw(test, drawOf(seed));
      results.push(result);
      if (result.outcome === 'inconclusive' || result.truth === 'unclear')
        process.stdout.write(`${result.truth}: ${result.text}\n`);
      if (result.truth !== 'unclear')
        expect(result.outcome, result.text).not.toBe(result.truth === 'broken' ? 'passed' : 'failed');
    },
  );
});

it('at most 5% of the runs are inconclusive', () => {
  const groups = Map.groupBy(results, ({ truth, outcome }) => `${truth} and ${outcome}`);
  process.stdout.write(
    `seeds from ${from}: ${[...groups].map(([name, { length }]) => `${length} ${name}`).join(', ')}\n`,
  );
  const inconclusive = results.filter(({ outcome }) => outcome === 'inconclusive');
  expect(inconclusive.length).toBeLessThanOrEqual(count * 0.05);
});
