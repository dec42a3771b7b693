import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { copyHistory, copyLogs } from '../../../src/chaos/evidence/redacted-copy.ts';

const [first, second] = ['first-secret-0123', 'second-secret-456'];
const redactor = new Redactor([first, second]);
let from: string;
let to: string;

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  [from, to] = [join(folder, 'raw'), join(folder, 'evidence')];
  for (const path of [from, to]) mkdirSync(path);
  return () => rmSync(folder, { recursive: true });
});

function copiedHistory(lines: readonly object[]): readonly unknown[] {
  writeFileSync(join(from, 'history'), lines.map((line) => JSON.stringify(line)).join('\n'));
  copyHistory(join(from, 'history'), join(to, 'history'), redactor);
  return readFileSync(join(to, 'history'), 'utf8')
    .split('\n')
    .map((line): unknown => JSON.parse(line));
}

it('masks a secret of a log that lies across two blocks', () => {
  const before = `${'x'.repeat(79)}\n`.repeat(13_107);
  writeFileSync(join(from, 'web.log'), `${before}token ${first}\nlast ${second}`);
  copyLogs(from, to, redactor);
  expect(readFileSync(join(to, 'web.log'), 'utf8').slice(before.length)).toBe('token ***\nlast ***');
});

it('keeps the bytes of a log without secrets', () => {
  const bytes = Buffer.from([0xff, 0xfe, 0x0a]);
  writeFileSync(join(from, 'web.log'), bytes);
  copyLogs(from, to, redactor);
  expect(readFileSync(join(to, 'web.log'))).toEqual(bytes);
});

it('keeps the values of a history equal or different', () => {
  const values = [first, second, first, 'plain', 'db://ann:one@db', 'db://ann:two@db'];
  expect(copiedHistory(values.map((value) => ({ value })))).toEqual(
    ['***1', '***2', '***1', 'plain', 'db://ann:***@db3', 'db://ann:***@db4'].map((value) => ({ value })),
  );
});

it('masks a password of a history also where its key is missing, and a secret that is a key', () => {
  expect(copiedHistory([{ value: 'hunter2' }, { password: 'hunter2' }, { [first]: 1 }])).toEqual([
    { value: '***1' },
    { password: '***1' },
    { '***': 1 },
  ]);
});
