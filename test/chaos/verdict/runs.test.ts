/** Scenarios with an action, on a virtual clock. test/e2e/chaos/actions.slow.test.ts has a real run for each kind of fault. */

import { describe, expect, it } from 'vitest';
import type { Script } from '../../../src/chaos/search/lab.ts';
import { plainDraw, type SearchDraw, simulateRun } from './simulated-search.ts';

const orders = 'insert into orders';
const loss = (what: 'request' | 'response'): string => `call --link web=db --match orders --lose-${what}`;
const trial = (what: 'request' | 'response'): Script['steps'] => [{ action: 'order', under: loss(what) }];

/** Resolves to the outcome, and to a text with a line for each step and check that has this outcome. */
async function run(draw: Partial<SearchDraw>, steps: Script['steps']): Promise<readonly [string, string]> {
  const result = await simulateRun({ ...plainDraw, calls: [orders], culprit: orders, ...draw }, steps);
  const lines = [
    ...result.steps.map(({ outcome, detail }) => ({ outcome, text: `step: ${detail}` })),
    ...result.checks.map(({ outcome, name, detail }) => ({ outcome, text: `${name}: ${detail}` })),
  ];
  return [result.outcome, lines.flatMap(({ outcome, text }) => (outcome === result.outcome ? text : [])).join('\n')];
}

describe('a trial', () => {
  it.each([
    ['none', 'request', 'passed', 'step: order failed (exit code 1), and works again'],
    ['reports-success', 'request', 'failed', 'step: order succeeded, and the check "command audit" did not pass'],
    ['resends', 'response', 'failed', 'step: order failed (exit code 1), and the check "command audit" did not pass'],
    ['hangs', 'response', 'failed', 'action order: hangs: not done within 10 s'],
    ['stuck', 'response', 'failed', 'action order: does not work again within 3 s'],
  ] as const)('with the variant %s and a lost %s has %s', async (variant, what, outcome, text) => {
    expect(await run({ variant }, trial(what))).toEqual([outcome, expect.stringContaining(text)]);
  });

  it('lists the calls of an action whose fault hits none', async () => {
    expect(await run({}, [{ action: 'order', under: 'call --link web=db --match delete --lose-request' }])).toEqual([
      'inconclusive',
      expect.stringMatching(/the calls were: .*insert into orders.*aim the fault at one of its calls/),
    ]);
  });
});

describe('a fault in a step of its own', () => {
  it.each([
    ['none', `${loss('request')} --nth 2`, 'inconclusive', 'no call was hit'],
    ['none', 'call --link web=db --match delete --lose-request', 'inconclusive', '"insert into orders" ×1'],
    ['stuck', loss('request'), 'failed', 'does not work again'],
  ] as const)('with the variant %s: %s is %s', async (variant, fault, outcome, text) => {
    const steps = [{ action: 'order' }, { fault }, { action: 'order' }];
    expect(await run({ variant }, steps)).toEqual([outcome, expect.stringContaining(text)]);
  });
});

describe('an atomic action', () => {
  const atomic = { atomic: 'true', storesIds: true };

  it.each(['true', '{ strict: true }', '{ strict: false }'])('has one judge with atomic: %s', async (value) => {
    const commits = ['update users', orders];
    const draw = { ...atomic, atomic: value, commits, calls: commits, optionalCall: 'update users' };
    expect(await run(draw, trial('request'))).toEqual(['inconclusive', expect.stringContaining('mayRemain')]);
    expect(await run({ ...draw, atomic: '{ mayRemain: [users] }' }, trial('request'))).toContain('passed');
  });

  it('is done twice when a retry follows its response', async () => {
    expect(await run({ ...atomic, commits: [orders], variant: 'late-retry' }, trial('response'))).toEqual([
      'failed',
      expect.stringContaining('done twice'),
    ]);
  });
});
