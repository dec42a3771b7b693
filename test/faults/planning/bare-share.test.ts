import { expect, it } from 'vitest';
import { bareShareWarning } from '../../../src/faults/planning/bare-share.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';

it.each([
  ['loss 0.05', '0.05 is taken as 0.05%: if you mean 5%, write 5%'],
  ['throttle leader 0.5 --for 1s', '0.5 is taken as 0.5%: if you mean 50%, write 50%'],
  ['loss 0.05%', null],
  ['loss 5', null],
  ['kill 1', null],
])('fault %s says how it took a share that looks like a fraction', (line, warning) => {
  const words = line.split(' ');
  const parsed = parseFault(words);
  expect(parsed.ok && (bareShareWarning(parsed.value, words)?.text ?? null)).toBe(warning);
});
