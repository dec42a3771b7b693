import { expect, it } from 'vitest';
import { recheckLeadMs } from '../../../../src/chaos/runner/expect/rechecks.ts';
import { nothingExpected } from '../../../../src/chaos/scenario/scenario.ts';

const writes = { ...nothingExpected, majority: 'accepts' } as const;

it('the recheck of writes has the time of a whole attempt, as after an election in a fault of 6 s', () => {
  expect(recheckLeadMs(writes, 10, 4_500)).toBeGreaterThan(1_600);
});

it('the writes under a short fault are still rechecked', () => {
  expect(recheckLeadMs(writes, 10, 1_000)).toBeLessThan(1_000);
});
