/** What `stack` accepts, and which warnings end a test. */
import { expect, it } from 'vitest';
import {
  type AcceptedCode,
  endsTest,
  parseAcceptedCode,
  preventsPass,
  qualifier,
  qualifierCodes,
  rowOf,
  underPolicy,
} from '../../src/base/qualifier.ts';
import { err, ok } from '../../src/base/result.ts';

const strict = (...acceptWarnings: readonly AcceptedCode[]) => ({ failOnWarnings: true, acceptWarnings });
const warnings = qualifierCodes.filter((code) => rowOf(code).level === 'warning').map((code) => qualifier(code, 'a'));

it('stack accepts the causes that had this code in 0.10.0, and no other', () => {
  const accepted = warnings.filter((item) => !preventsPass(item, strict('stack'))).map(({ code }) => code);
  expect(accepted.join(' ')).toBe(
    'changes-data unseen-data bypassed-cluster stray-etcdctl port-in-use other-run ignored-file procfile-line env-line ' +
      'unset-variable ignored-setting missing-program missing-member not-saved no-control no-tracer http-proxy relay-error',
  );
});

it('stack is valid, but never advised', () => {
  expect(parseAcceptedCode('stack')).toEqual(ok('stack'));
  expect(parseAcceptedCode('stak')).toEqual(err(expect.not.stringContaining('stack')));
});

it.each<[string, 'changes-data' | 'ignored-file', readonly AcceptedCode[], number]>([
  ['a warning about data', 'changes-data', ['stack'], 1],
  ['a warning about data whose own code is accepted too', 'changes-data', ['stack', 'changes-data'], 0],
  ['a harmless warning', 'ignored-file', ['stack'], 0],
])('if stack accepts %s, the number of hints is right', (_, code, accepted, count) => {
  const once = underPolicy([qualifier(code, 'a'), qualifier(code, 'b')], strict(...accepted));
  const hint = { code: 'stack-accepts-harm', text: expect.stringContaining(code) };

  expect(once.filter(({ level }) => level === 'warning')).toMatchObject([{ isAccepted: true }, { isAccepted: true }]);
  expect(once.filter(({ level }) => level === 'hint')).toMatchObject(Array(count).fill(hint));
  expect(underPolicy(once, strict(...accepted))).toEqual(once);
});

it('only an unaccepted warning about development or data ends a test, and only with failOnWarnings', () => {
  const harmful = warnings.filter((item) => endsTest(item, strict()));
  expect(harmful.map(({ code }) => code).join(' ')).toBe(
    'changes-data unseen-data bypassed-cluster stray-etcdctl port-in-use other-run other-host trials-change-data ' +
      'default-endpoint taken-over reaches-development',
  );
  for (const item of harmful) {
    expect(endsTest(item, strict(item.code))).toBe(false);
    expect(endsTest(item, { failOnWarnings: false, acceptWarnings: [] })).toBe(false);
  }
});
