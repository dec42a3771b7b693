/** What `stack` accepts, and which warnings end a test. */
import { expect, it } from 'vitest';
import {
  type AcceptedCode,
  endsTest,
  parseAcceptedCode,
  preventsPass,
  qualifier,
  qualifierCodes,
  retiredCodes,
  rowOf,
} from '../../src/base/qualifier.ts';
import { err, ok } from '../../src/base/result.ts';

const strict = (...acceptWarnings: readonly AcceptedCode[]) => ({ failOnWarnings: true, acceptWarnings });
const warnings = qualifierCodes.filter((code) => rowOf(code).level === 'warning').map((code) => qualifier(code, 'a'));

it('stack accepts the causes that had this code in 0.10.0 and do no harm, and no other', () => {
  const accepted = warnings.filter((item) => !preventsPass(item, strict('stack'))).map(({ code }) => code);
  expect(accepted.join(' ')).toBe(
    'ignored-file procfile-line env-line ' +
      'unset-variable ignored-setting missing-program missing-member not-saved no-control no-tracer http-proxy relay-error',
  );
});

it('stack is valid, but never advised', () => {
  expect(parseAcceptedCode('stack')).toEqual(ok('stack'));
  expect(parseAcceptedCode('stak')).toEqual(err(expect.not.stringContaining('stack')));
});

it('harm ends a test and prevents a pass, whatever is accepted', () => {
  const harmful = qualifierCodes.map((code) => qualifier(code, 'a')).filter(endsTest);
  expect(harmful.map(({ code }) => code).join(' ')).toBe(
    'changes-data unseen-data stray-etcdctl default-endpoint port-in-use other-run other-host undeclared-server ' +
      'trials-change-data taken-over reaches-development',
  );
  for (const item of harmful)
    expect(preventsPass(item, { failOnWarnings: false, acceptWarnings: [item.code, 'stack'] })).toBe(true);
});

it.each([...retiredCodes, 'changes-data'])('a file that accepts %s stays valid', (code) => {
  expect(parseAcceptedCode(code)).toEqual(ok(code));
});
