import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RotatingSink } from '../../../src/server/log/rotating-sink.ts';
import { parseRotation, type RotationConfig } from '../../../src/server/log/rotation-config.ts';

const plain = { bytesMax: 4, ageDaysMax: 0, backupsMax: 0, isLocalTime: false, isCompressed: false };

/** Writes lines of two bytes, all at the same moment, and resolves to the files with their contents. */
async function logged(lines: string, config: Partial<RotationConfig>, before: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-rotation-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(before)) writeFileSync(join(folder, name), text);
  const sink = new RotatingSink(join(folder, 'e.log'), { ...plain, ...config }, () => Date.UTC(2030, 0, 10));
  for (const line of lines) sink.write(`${line}\n`);
  sink.close();
  await sink.tidied;
  const read = (name: string) => (name.endsWith('.gz') ? gunzipSync : Buffer.from)(readFileSync(join(folder, name)));
  return Object.fromEntries(readdirSync(folder).map((name) => [name, read(name).toString().replaceAll('\n', '')]));
}

describe('a rotated log', () => {
  it('continues its file, and loses no line when that is put aside', async () => {
    expect(await logged('bcde', {}, { 'e.log': 'a\n' })).toEqual({
      'e-2030-01-10T00-00-00.000.log': 'ab',
      'e-2030-01-10T00-00-00.001.log': 'cd',
      'e.log': 'e',
    });
  });

  it('keeps and compresses the newest files', async () => {
    expect(await logged('abcde', { backupsMax: 1, isCompressed: true })).toEqual({
      'e-2030-01-10T00-00-00.001.log.gz': 'cd',
      'e.log': 'e',
    });
  });

  it('deletes its old files, and no others', async () => {
    const kept = { 'e-2030-01-09T00-00-00.000.log': 'new', 'e-notes.log': 'x', 'f-2020-01-01T00-00-00.000.log': 'y' };
    expect(await logged('', { ageDaysMax: 2 }, { ...kept, 'e-2030-01-07T00-00-00.000.log': 'old' })).toEqual({
      ...kept,
      'e.log': '',
    });
  });

  it('has its settings in JSON', () => {
    const value = { ...plain, bytesMax: 100 * 1024 * 1024, backupsMax: 3, isCompressed: true };
    expect(parseRotation('{"MaxBackups": 3, "compress": true, "other": 1}')).toEqual({ ok: true, value });
    expect(['{', '[]', '{"maxage": 1.5}', '{"compress": 1}'].filter((json) => parseRotation(json).ok)).toEqual([]);
  });
});
