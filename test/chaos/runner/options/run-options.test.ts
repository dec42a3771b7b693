import { expect, it } from 'vitest';
import { runOptionsOf } from '../../../../src/chaos/runner/options/run-options.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';

it.each([
  ['etcd', 'build/shims', 'etcd'],
  ['fast', 'build/shims', null],
  ['fast', 'bundled', 'fast'],
])('recovery: %s with --etcd %s runs as %s', (recovery, etcd, expected) => {
  const flags = { etcd, members: null, procfile: null, formation: null };
  expect(runOptionsOf(scenarioOf(`cluster: { recovery: ${recovery} }`), 's.yaml', flags).recovery).toBe(expected);
});

it('plans the cut that measures the election timeout, so that a sequence without link faults gets the relay', () => {
  const flags = { etcd: null, members: null, procfile: null, formation: null };
  const scenario = scenarioOf('steps: [{ sequence: [{ run: ./rotate-keys }] }]');
  expect(runOptionsOf(scenario, 's.yaml', flags).plannedFaults).toMatchObject([{ type: 'partition' }]);
});
