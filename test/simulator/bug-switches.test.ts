/** A random bug does what its description says, and only while its switch is on. Otherwise the share that is found would mean nothing. */
import { expect, it } from 'vitest';
import { randomBugs } from './bug-switches.ts';

interface Change {
  readonly what: string;
}

const script: {
  changesIn(text: string): Change[];
  withChanges(text: string, changes: readonly (Change & { readonly number: number })[]): string;
} = await import(new URL('../../scripts/small-changes.mjs', import.meta.url).href);

const text =
  'return (last) => { const all = []; for (let i = 0; i < 3; i++) if (i + 1 <= last) all.push(i); return all; }';
const changes = script.changesIn(text.replace('return', '      ')).map((change, number) => ({ ...change, number }));
const count = new Function('randomBugs', script.withChanges(text, changes))(randomBugs);

it('changes a function in one way for each switch', () => {
  const results = changes.map(({ what, number }) => {
    randomBugs.begin(number);
    return [what, count(2)];
  });
  expect(Object.fromEntries(results)).toEqual({
    '>= instead of < in `i < 3`': [],
    '<= instead of < in `i < 3`': [0, 1],
    'without `if (i + 1 <= last) all.push(i);`': [],
    '> instead of <= in `i + 1 <= last`': [2],
    '< instead of <= in `i + 1 <= last`': [0],
    '0 instead of 1 in `i + 1`': [0, 1, 2],
    'without `all.push(i);`': [],
  });
});

it('changes nothing without a bug, and knows which bugs would make no difference', () => {
  const reached = randomBugs.begin(undefined);
  expect(count(0)).toEqual([]);
  expect(changes.filter(({ number }) => !reached.has(number)).map(({ what }) => what)).toEqual([
    '< instead of <= in `i + 1 <= last`',
    'without `all.push(i);`',
  ]);
});
