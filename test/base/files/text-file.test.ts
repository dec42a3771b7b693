import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readTextFile } from '../../../src/base/files/text-file.ts';

it('a file without an end is refused once the limit is reached', () => {
  expect(() => readTextFile('/dev/zero')).toThrow(/^longer than 4 MiB/);
});

it('a file of just the limit is read, and one more byte is too much', () => {
  const folder = mkdtempSync(join(tmpdir(), 'text-'));
  try {
    const file = join(folder, 'f');
    writeFileSync(file, `${'é'.repeat(99_999)}\n\n`);
    expect(readTextFile(file, 200_000).text).toHaveLength(100_001);
    expect(() => readTextFile(file, 199_999)).toThrow(/longer/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
