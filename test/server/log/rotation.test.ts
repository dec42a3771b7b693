import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RotatingSink } from '../../../src/server/log/rotating-sink.ts';
import { parseRotation, type RotationConfig } from '../../../src/server/log/rotation-config.ts';

const plain = { bytesMax: 4, ageDaysMax: 0, backupsMax: 0, isLocalTime: false, isCompressed: false };

function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-rotation-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Writes lines of two bytes, all at the same moment. */
async function log(path: string, lines: string, config: Partial<RotationConfig>): Promise<void> {
  const sink = new RotatingSink(path, { ...plain, ...config }, () => Date.UTC(2030, 0, 10));
  for (const line of lines) sink.write(`${line}\n`);
  sink.close();
  await sink.tidied;
}

/** Resolves to the files with their contents. */
async function logged(lines: string, config: Partial<RotationConfig>, before: Readonly<Record<string, string>> = {}) {
  const folder = scratchFolder();
  for (const [name, text] of Object.entries(before)) writeFileSync(join(folder, name), text);
  await log(join(folder, 'e.log'), lines, config);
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

  it('takes no folder and no impossible date for one of its files', async () => {
    const folder = scratchFolder();
    const files = ['2029-02-30', '2029-13-01', '2020-01-01'].map((day) => `e-${day}T00-00-00.000.log`);
    for (const name of files) writeFileSync(join(folder, name), '');
    mkdirSync(join(folder, 'e-2029-01-01T00-00-00.000.log'));
    await log(join(folder, 'e.log'), '', { backupsMax: 1 });
    expect(readdirSync(folder)).toHaveLength(5);
  });

  it.each([
    ['e', 'e-2030-01-10T00-00-00.000'],
    ['.e', '-2030-01-10T00-00-00.000.e'],
    ['e.1.log', 'e.1-2030-01-10T00-00-00.000.log'],
  ])('puts %s aside as %s', async (name, backup) => {
    const folder = scratchFolder();
    await log(join(folder, name), 'abc', { isCompressed: true });
    expect(readdirSync(folder).sort()).toEqual([name, `${backup}.gz`].sort());
  });

  it('gives its mode and owner to the new file and the archive', async () => {
    const folder = scratchFolder();
    const path = join(folder, 'e.log');
    writeFileSync(path, 'a\n', { mode: 0o740 });
    if (process.getuid?.() === 0) chownSync(path, 12, 34);
    const { mode, uid, gid } = statSync(path);
    await log(path, 'bc', { isCompressed: true });
    const like = { mode, uid, gid };
    expect(readdirSync(folder).map((name) => statSync(join(folder, name)))).toMatchObject([like, like]);
  });
});

describe('the settings of rotation', () => {
  it.each([
    ['{"MaxBackups": 3, "compress": true, "other": {"maxage": "x"}}', { backupsMax: 3, isCompressed: true }],
    ['{"maxsize": -1, "maxage": -1, "maxbackups": -1}', {}],
    ['{"maxage": 2, "maxage": null, "localtime": true}', { ageDaysMax: 2, isLocalTime: true }],
    ['null', {}],
  ])('may be %s', (json, fields) => {
    expect(parseRotation(json)).toEqual({ ok: true, value: { ...plain, bytesMax: 100 * 1024 * 1024, ...fields } });
  });

  const field = 'into Go struct field logRotationConfig.Logger';
  it.each([
    ['', 'improperly formatted log rotation config: unexpected end of JSON input'],
    ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
    ['{"maxsize":1} x', "invalid character 'x' after top-level value"],
    ['1', 'invalid log rotation config: json: cannot unmarshal number into Go value of type embed.logRotationConfig'],
    ['{"maxsize":1.0}', `number 1.0 ${field}.maxsize of type int`],
    ['{"maxsize":9223372036854775808}', `number 9223372036854775808 ${field}.maxsize of type int`],
    ['{"maxage":[1],"maxage":1}', `array ${field}.maxage of type int`],
    ['{"Compress":1}', `number ${field}.compress of type bool`],
  ])('are refused as by etcd if they are %j', (json, text) => {
    expect(parseRotation(json)).toEqual({ ok: false, error: expect.stringContaining(text) });
  });
});
