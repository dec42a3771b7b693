import { expect, it } from 'vitest';
import { inconclusive } from '../../../../src/chaos/runner/judge.ts';
import { type FailedStart, StartAttempts } from '../../../../src/chaos/runner/startup/start-attempts.ts';

const starts = {
  silent: { cluster: 'kv', hasTraffic: false, report: inconclusive('start', 'not ready') },
  unled: {
    cluster: 'kv',
    hasTraffic: true,
    report: { kind: 'election', outcome: 'failed', code: 'no-leader', detail: '' },
  },
} satisfies Record<string, FailedStart>;

function after(setting: boolean | null, failed: readonly (keyof typeof starts)[]): StartAttempts {
  const attempts = new StartAttempts(setting);
  for (const name of failed) attempts.retry(starts[name]);
  return attempts;
}

it.each([
  [null, ['unled'], { usesRealAddresses: false, mayRetry: true }],
  [null, ['unled', 'unled'], { usesRealAddresses: true, mayRetry: false, peersAreReachable: true }],
  [null, ['silent', 'silent'], { usesRealAddresses: true, peersAreReachable: false }],
  [true, [], { usesRealAddresses: true, mayRetry: false, peersAreReachable: true }],
  [false, [], { usesRealAddresses: false, mayRetry: false }],
] as const)('realAddresses: %s, after the starts %j, gives %j', (setting, failed, expected) => {
  expect(after(setting, failed)).toMatchObject(expected);
});

it.each([
  [['unled'], false],
  [['silent'], true],
  [['unled', 'unled'], true],
] as const)('a cluster that forms after the starts %j can pass: %s', (failed, canPass) => {
  expect(after(null, failed).doubt() === null).toBe(canPass);
});
