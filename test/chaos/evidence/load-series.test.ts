import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LoadMeter } from '../../../src/chaos/evidence/load-series.ts';

const put = (call: number, end: number | undefined, outcome = 'ok') =>
  JSON.stringify({ type: 'put', client: 1, call, return: end, outcome, key: 'k', value: 'v' });

function seriesOf(lines: readonly string[]) {
  const meter = new LoadMeter();
  for (const line of lines) meter.push(line);
  return meter.series();
}

it('counts requests when they end, and knows how long answers took', () => {
  const quick = Array.from({ length: 98 }, () => put(10, 12));
  const lines = [...quick, put(0, 80), put(1, 90), put(5, 150, 'failed'), put(310, undefined, 'unknown')];
  const series = seriesOf([
    '{"version":1}',
    ...lines,
    '{"type":"lock","call":1,"return":2,"outcome":"ok"}',
    'no JSON "call"',
  ]);
  expect(series?.widthMs).toBe(100);
  expect(series?.buckets.map(({ fromMs, ok, failed, unknown }) => [fromMs, ok, failed, unknown])).toEqual([
    [0, 100, 0, 0],
    [100, 0, 1, 0],
    [200, 0, 0, 0],
    [300, 0, 0, 1],
  ]);
  const [first, second] = series?.buckets ?? [];
  expect(Math.abs((first?.p50Ms ?? 0) - 2)).toBeLessThan(0.2);
  expect(Math.abs((first?.p99Ms ?? 0) - 80)).toBeLessThan(8);
  expect([second?.p50Ms, second?.p99Ms]).toEqual([null, null]);
  expect(seriesOf(['{"version":1}'])).toBeNull();
});

it('counts everything once, in few buckets, however long the history is and in whatever order', async () => {
  const times = fc.array(fc.double({ min: 0, max: 1e8, noNaN: true }), { minLength: 1, maxLength: 200 });
  await fc.assert(
    fc.property(times, (calls) => {
      const series = seriesOf(calls.map((call) => put(call, call + 1)));
      const counted = series?.buckets.reduce((sum, { ok }) => sum + ok, 0);
      expect(counted).toBe(calls.length);
      expect(series?.buckets.length).toBeLessThanOrEqual(400);
      const sorted = seriesOf([...calls].sort((a, b) => a - b).map((call) => put(call, call + 1)));
      expect(series).toEqual(sorted);
    }),
    { numRuns: 50 },
  );
});
