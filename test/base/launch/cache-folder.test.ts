import { chmodSync, chownSync, mkdtempSync, readdirSync, rmSync, symlinkSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { cacheFilesMax, readPrivateFile, writePrivateFile } from '../../../src/base/launch/cache-folder.ts';

const code = () => Buffer.from('code');
const refusal = 'others can write to the cache';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  writePrivateFile(folder, 'first', code);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('the cache folder', () => {
  it('loses its oldest file when it has one too many', () => {
    utimesSync(join(folder, 'first'), 1, 1);
    for (let count = 2; count <= cacheFilesMax; count++) writePrivateFile(folder, `file${count}`, code);
    expect(readPrivateFile(folder, 'first')).toEqual(code());
    writePrivateFile(folder, 'last', code);
    expect([readPrivateFile(folder, 'first'), readdirSync(folder).length]).toEqual([null, cacheFilesMax]);
  });

  it('keeps nothing of a write that has failed', () => {
    const fail = () => {
      throw new Error('no space');
    };
    expect(() => writePrivateFile(folder, 'first', fail)).toThrow('no space');
    expect([readdirSync(folder), readPrivateFile(folder, 'first')]).toEqual([['first'], code()]);
  });

  it.each(['.', 'first'])('is not read if others can write to "%s"', (name) => {
    chmodSync(join(folder, name), 0o770);
    expect(() => readPrivateFile(folder, 'first')).toThrow(refusal);
  });

  it('is not read through a link', () => {
    symlinkSync('first', join(folder, 'link'));
    expect(() => readPrivateFile(folder, 'link')).toThrow('ELOOP');
  });

  it.runIf(process.geteuid?.() === 0)(
    'is neither read nor made if it is that of another user, as under sudo (needs root)',
    () => {
      chownSync(folder, 12345, 12345);
      expect(() => readPrivateFile(folder, 'first')).toThrow(refusal);
      expect(() => writePrivateFile(join(folder, '.cache/code'), 'first', code)).toThrow('belongs to another user');
      expect(readdirSync(folder)).toEqual(['first']);
    },
  );
});
