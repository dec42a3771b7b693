/** How long a run goes on after its last step. */
import { expect, it } from 'vitest';
import { holdMs, openFaults, settledAtMs } from '../../../src/chaos/scenario/ending.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';

it.each([
  ['{ fault: pause a }', 1, 5_100],
  ['{ repeat: 2, do: [{ random: [{ fault: pause a }, { wait: 1s }] }] }', 1, 5_100],
  ['{ fault: kill a }', 1, 0],
  ['{ fault: pause a, for: 1s }', 0, 0],
  ['{ fault: pause a }, { wait: 1s }', 0, 0],
  ['{ fault: restart a }', 0, 0],
])('%s ends with %i open faults, kept for %i ms', (steps, count, ms) => {
  const parsed = parseScenario('a.yaml', `probes: { a: { tcp: "localhost:1", outage: < 2s } }\nsteps: [${steps}]`);
  if (!parsed.ok) return expect.unreachable();
  expect([openFaults(parsed.value.steps).length, holdMs(parsed.value, ['pause', 'kill'])]).toEqual([count, ms]);
});

it.each([
  [0, null, 5_000],
  [20_000, null, 20_000],
  [90_000, null, 30_000],
  [20_000, 0, 0],
])('with a back-off of %i ms and settle %s, the application has %i ms', (backOffMs, settleMs, expected) => {
  expect(settledAtMs([{ toMs: 1_000, backOffMs }], settleMs) - 1_000).toBe(expected);
});
