import { expect, it } from 'vitest';
import { mapAnswers } from '../../../src/chaos/scenario/answers.ts';
import { scenarioOfCommands } from '../../../src/chaos/scenario/from-commands.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

it.each([
  [null, 10_000],
  [45_000, 45_000],
])('--settle-within %s gives each action the limit %i ms', (settleWithinMs, limitMs) => {
  const commands = { commands: ['a', 'b'], prepare: null, settleWithinMs, answers: mapAnswers(() => []) };
  const { actions } = scenarioOf(scenarioOfCommands(commands, { procfile: 'Procfile' }));
  expect(actions.map((action) => action.settleWithinMs)).toEqual([limitMs, limitMs]);
});
