import { expect, it } from 'vitest';
import { shortfallText } from '../../../../src/chaos/history/coverage.ts';
import { HistoryCoverage } from '../../../../src/chaos/runner/loads/history-coverage.ts';

const put = (call: number, outcome = 'ok') => ({ type: 'put', call, outcome });
const get = (call: number) => ({ type: 'get', call, outcome: 'ok' });

it.for([
  ['writes before the fault and reads after it', [put(1), get(30)], []],
  ['ends before the heal', [put(1), get(15)], ['no responses after the last heal']],
  ['begins after the heal', [put(25), get(30)], ['no writes before the first fault']],
  ['never writes again', [put(1), put(25, 'unknown'), get(30)], ['no writes after the last heal']],
  ['has a clock of its own', [put(1_000), get(1_001)], undefined],
] as const)('finds what is missing if a load %s', ([, lines, shortfalls]) => {
  const counts = new HistoryCoverage({ fromMs: 0, toMs: 40 }, [{ fromMs: 10, toMs: 20 }], (ms) => ms);
  for (const line of lines) counts.push(JSON.stringify(line));
  expect(
    counts
      .coverage('lost writes')
      ?.filter(({ seen, required }) => seen < required)
      .map(shortfallText),
  ).toEqual(shortfalls);
});
