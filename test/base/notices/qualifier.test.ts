/** Which words accept a warning, and which items end a test. */
import { expect, it } from 'vitest';
import {
  acceptanceHints,
  endsTest,
  preventsPass,
  qualifier,
  qualifierCodes,
} from '../../../src/base/notices/qualifier.ts';

it.each([
  ['no-effect', []],
  ['no-efect', ['did you mean no-effect?']],
  ...['stack', 'gap-ended-by-heal', 'changes-data', 'outlasted-fault'].map((word) => [word, ['accepts nothing']]),
] as [string, string[]][])('the accepted word %s gets the hints %j', (word, texts) => {
  expect(acceptanceHints([word])).toMatchObject(
    texts.map((text) => ({ level: 'hint', text: expect.stringContaining(text) })),
  );
});

it('a crash prevents a pass unless its own code is accepted', () => {
  const prevents = (...acceptWarnings: readonly string[]) =>
    preventsPass(qualifier('crash', 'a'), { failOnWarnings: false, acceptWarnings });
  expect([prevents(), prevents('stack'), prevents('crash')]).toEqual([true, true, false]);
});

it('harm ends a test and prevents a pass, whatever is accepted', () => {
  const harmful = qualifierCodes.map((code) => qualifier(code, 'a')).filter(endsTest);
  expect(harmful.map(({ code }) => code).join(' ')).toBe(
    'changes-data unseen-data stray-etcdctl default-endpoint port-in-use other-run other-host undeclared-server no-private-server private-server-died ' +
      'trials-change-data taken-over reaches-development',
  );
  for (const item of harmful)
    expect(preventsPass(item, { failOnWarnings: false, acceptWarnings: [item.code, 'stack'] })).toBe(true);
});
