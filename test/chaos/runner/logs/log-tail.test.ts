import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { exitErrorOf, lastLinesOf } from '../../../../src/chaos/runner/logs/log-tail.ts';

it('returns only whole lines from the end of a large log', ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const line = 'x'.repeat(99);
  writeFileSync(join(folder, 'log'), `${line}\n`.repeat(4_000));
  expect([...new Set(lastLinesOf(join(folder, 'log'), 5_000))]).toEqual([line]);
});

it.each([
  [['GET /', 'FATAL: no manifest', 'shutting down'], null, 'FATAL: no manifest'],
  [['GET /', 'FATAL: no manifest', 'Error: stopped'], null, 'FATAL: no manifest / Error: stopped'],
  [['ERROR: peer 1 is down', 'GET /', 'ERROR: peer 2 is down', 'FATAL: no manifest'], null, 'FATAL: no manifest'],
  [['FATAL: no manifest', 'bye', 'start', 'FATAL: no manifest', 'bye'], null, 'FATAL: no manifest'],
  [['GET /', 'the index is damaged', ''], null, 'the index is damaged'],
  [['GET /', 'assertion n > 0 does not hold'], 'SIGABRT', 'assertion n > 0 does not hold'],
  [['GET /'], 'SIGSEGV', undefined],
  [['panic: nil map', '', 'main.f()', '\t/src/main.go:5 +0x1d'], 'SIGSEGV', 'panic: nil map'],
  [[], null, undefined],
])('after the lines %j and the signal %s, the error of an exit is %j', (lines, signal, error) => {
  expect(exitErrorOf(lines, signal)).toBe(error);
});
