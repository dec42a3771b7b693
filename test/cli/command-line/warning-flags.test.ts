import { expect, it } from 'vitest';
import { mergedPolicy } from '../../../src/base/notices/qualifier.ts';
import { valuesOf } from '../../../src/cli/command-line/flags.ts';
import { policyOf, warningFlags } from '../../../src/cli/command-line/warning-flags.ts';
import { parsed } from '../command-line.ts';

it.each([
  [[], false, false],
  [[], true, true],
  [['--fail-on-warnings'], false, true],
  [['--fail-on-warnings=false'], true, false],
])('with the flags %j and failOnWarnings: %s in the file, the setting is %s', async (flags, ofFile, expected) => {
  const { given } = await parsed('chaos', 'run', 's.yaml', '--accept-warnings', 'crash', ...flags);
  const file = { failOnWarnings: ofFile, acceptWarnings: ['no-effect'] } as const;

  expect(mergedPolicy(file, policyOf(valuesOf(warningFlags, given)))).toEqual({
    failOnWarnings: expected,
    acceptWarnings: ['no-effect', 'crash'],
  });
});
