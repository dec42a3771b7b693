import { expect, it } from 'vitest';
import { choicesOf } from '../../../src/chaos/phases/faults/choices.ts';
import { singleFault } from '../../../src/chaos/phases/faults/move.ts';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import { confirm } from '../../../src/chaos/search/confirm.ts';
import type { Ran } from '../../../src/chaos/search/lab.ts';
import type { Sighting } from '../../../src/chaos/search/phase.ts';
import type { Symptom } from '../../../src/chaos/search/symptom.ts';
import { faultPhaseOf, scenarioOf, shop } from '../phases/faults/shop.ts';

const symptom = { key: 'down' } as Symptom;
const pair = choicesOf(shop)
  .slice(0, 2)
  .map((choice) => singleFault(choice, 1_000));

function ranOf(hasFailed: boolean): Ran {
  const result = { outcome: hasFailed ? 'failed' : 'passed' } as ScenarioResult;
  return { result, symptoms: hasFailed ? [symptom] : [], logs: [], evidence: null };
}

it.each([
  ['trial', pair],
  ['stack', pair.slice(1)],
])('keeps all faults of a %s if fewer fail only sometimes', async (_, trial) => {
  let shortRuns = 0;
  const failure = await confirm(
    { trial, history: pair, symptom, ran: ranOf(true), isDelayed: false },
    {
      phase: faultPhaseOf(scenarioOf('load: false')),
      repeat: async (moves) => ranOf(moves.length === 2 || shortRuns++ === 0),
      hasTime: () => true,
      onOther() {},
    },
  );
  expect(failure).toMatchObject({ trial: pair, failures: 3, runs: 3 });
});

it.each([
  ['twice', 2, { failures: 3, runs: 3, isRepeated: true }],
  ['always', Number.POSITIVE_INFINITY, { failures: 1, runs: 1, isRepeated: false }],
])('does not count repetitions whose stack crashes before the fault, %s', async (_, crashes, expected) => {
  const trial = pair.slice(1);
  const crash = { key: 'crash' } as Symptom;
  const crashed: Ran = { ...ranOf(true), result: { ...ranOf(true).result, faults: [] }, symptoms: [crash] };
  const others: Sighting[] = [];
  let runs = 0;
  const failure = await confirm(
    { trial, history: trial, symptom, ran: ranOf(true), isDelayed: false },
    {
      phase: faultPhaseOf(scenarioOf('load: false')),
      repeat: async () => (runs++ < crashes ? crashed : ranOf(true)),
      hasTime: () => true,
      onOther: (other) => others.push(other),
    },
  );
  expect(failure).toMatchObject(expected);
  expect(runs).toBe(4);
  expect(others[0]).toMatchObject({ trial: [], symptom: crash });
});
