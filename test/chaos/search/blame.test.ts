import { expect, it } from 'vitest';
import { culpritOf } from '../../../src/chaos/search/blame.ts';

const [kill, pair, suspect] = [{ trial: ['kill 6s'] }, { trial: ['pause 6s', 'stop 6s'] }, { trial: ['cut 6s'] }];
const nameOf = (move: string) => move.replace(/ .*/, '');

it.each([
  [['cut 6s'], suspect],
  [['kill 6s'], kill],
  [['kill 3s'], kill],
  [['pause 6s', 'stop 6s'], pair],
  [['kill 6s', 'cut 6s'], null],
  [['kill 6s', 'stop 6s'], null],
  [null, null],
  [[], suspect],
])('if %j fail on a fresh stack, %j is blamed', (moves, culprit) => {
  expect(culpritOf({ suspect, begun: [kill, pair, suspect], moves, nameOf })).toBe(culprit);
});

it.each([[[]], [[suspect]]])('a trial that was alone on its stack is blamed without a repetition', (begun) => {
  expect(culpritOf({ suspect, begun, moves: null, nameOf })).toBe(suspect);
});
