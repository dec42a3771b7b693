import { expect, it } from 'vitest';
import { LogWatch } from '../../../../src/chaos/runner/probes/log-probe.ts';

it.each([
  ['\x1b[31mERROR\x1b[0m: lost', 'failed'],
  ['\x1b[38:5:196mERROR\x1b[4:0m: lost', 'failed'],
  ['\x1b]8;;file:///a b(1)\x1b\\ERROR\x1b]8;;\x1b\\: lost', 'failed'],
  ['\x1b[31mERROR\x1b[0m: lost\roverwritten', 'failed'],
  ['\x1b[31mfine\x1b[0m', 'passed'],
])('a log probe judges the coloured line %j as %s', (line, outcome) => {
  const watch = new LogWatch({ type: 'log', name: 'errors', pattern: /^ERROR: lost|31/u, process: null }, 0);
  watch.onOutput('web', `first\n${line}\n`, 1);
  expect(watch.report(['web'], 2).verdict.outcome).toBe(outcome);
});
