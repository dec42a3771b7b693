import { expect, it } from 'vitest';
import { sweepScenario } from '../../../src/chaos/sweep/stacks.ts';
import { scenarioOf } from '../explore/shop.ts';

it.each([
  ['watches for longer than settleWithin', '', 11_000],
  ["keeps the user's settle", 'settle: 1s', 1_000],
])('a scenario of the sweep %s', (_title, settle, expectedMs) => {
  const text = `actions: { order: { exec: ./order, settleWithin: 6s } }\n${settle}`;
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const subject = { file: 'shop.yaml', text, scenario: scenarioOf(text), flags };
  expect(scenarioOf(sweepScenario(subject, 'order', [[]], { seed: 1, cwd: '.' })).settleMs).toBe(expectedMs);
});
