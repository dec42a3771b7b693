import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lastLinesOf } from '../../../../src/chaos/runner/logs/log-tail.ts';

it('returns only whole lines from the end of a large log', ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const line = 'x'.repeat(99);
  writeFileSync(join(folder, 'log'), `${line}\n`.repeat(4_000));
  expect([...new Set(lastLinesOf(join(folder, 'log'), 5_000))]).toEqual([line]);
});
