import { expect, it } from 'vitest';
import { refusalText } from '../../../src/faults/kinds/elect.ts';

it.each([
  ['follower', 7, 7, 'c did not elect b'],
  ['follower', null, 9, 'c did not elect b'],
  ['follower', 7, 9, 'c did not elect b, whose commit index is 7, while that of c is 9'],
  ['leader', 7, 7, 'c did not elect b, and c has not stepped down'],
] as const)('a refusal by a %s, with the commit indexes %s and %s, says: %s', (role, own, raftIndex, text) => {
  const reports = new Map([
    ['b', { role: 'follower' as const, term: 2, raftIndex: own }],
    ['c', { role, term: 2, raftIndex }],
  ]);
  expect(refusalText('b', ['c'], reports)).toBe(text);
});
