/** etcdutl prints about database files what the real one was recorded to print. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { etcdutl } from '../../../../src/cli/etcd-tools/etcdutl/commands.ts';
import { lockFile } from '../../../../src/server/storage/directory-lock.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  for (const name of ['etcd-3.6.5.db', 'etcd-3.4.23.db']) {
    const packed = readFileSync(new URL(`../../../testdata/bolt/${name}.gz`, import.meta.url));
    writeFileSync(join(folder, name), gunzipSync(packed));
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('etcdutl', () => {
  it.each([
    ['simple', '29292736, 15, 12, 57 kB, 3.6.0\n'],
    ['json', '{"hash":690562870,"revision":15,"totalKey":12,"totalSize":57344,"version":"3.6.0"}\n'],
    ['fields', '"Hash" : 690562870\n"Revision" : 15\n"Keys" : 12\n"Size" : 57344\n"Version" : 3.6.0\n'],
    [
      'table',
      `+----------+----------+------------+------------+---------+
|   HASH   | REVISION | TOTAL KEYS | TOTAL SIZE | VERSION |
+----------+----------+------------+------------+---------+
| 29292736 |       15 |         12 |      57 kB |   3.6.0 |
+----------+----------+------------+------------+---------+
`,
    ],
  ])('prints the status of a snapshot as %s', async (format, stdout) => {
    const file = join(folder, 'etcd-3.6.5.db');
    expect(await runTool(etcdutl, ['snapshot', 'status', file, '-w', format])).toMatchObject({ code: 0, stdout });
  });

  it.each([
    ['the type of a field', 5, 0x12, /cannot unmarshal value, key: ".*" value: ".*" err: \S/],
    ['the length of a key', 1, 0x7f, /cannot unmarshal value, key: ".*" value: ".*" err: \S/],
    ['a revision', -9, 0x60, /cannot parse revision key: ".*"/],
  ])('finds a snapshot damaged in %s', async (_what, offset, byte, reason) => {
    const database = readFileSync(join(folder, 'etcd-3.6.5.db'));
    const record = database.indexOf('\n\x03big\x10');
    database[record + offset] = byte;
    const file = join(folder, 'damaged.db');
    writeFileSync(file, database);
    const { code, stdout, stderr } = await runTool(etcdutl, ['snapshot', 'status', file]);
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
    expect(stderr).toMatch(/^Error: error during bucket key iteration, name: "key" err: /);
    expect(stderr).toMatch(reason);
  });

  it.each(['etcd-3.6.5.db', 'etcd-3.4.23.db'])('hashes the history in %s and leaves the file alone', async (name) => {
    const file = join(folder, name);
    const before = readFileSync(file);
    expect(await runTool(etcdutl, ['hashkv', file])).toMatchObject({ code: 0, stdout: '10273181, 15, -1\n' });
    expect(readFileSync(file).equals(before)).toBe(true);
  });

  it.each([
    [['snapshot', 'status'], '29292736, 15, 12, 57 kB, 3.6.0\n'],
    [['hashkv'], '10273181, 15, -1\n'],
  ])('%j waits until nobody writes to the database', async (words, stdout) => {
    const file = join(folder, 'etcd-3.6.5.db');
    const writer = await lockFile(file);
    if (!writer.ok) throw new Error(writer.error.message);
    const stderr = expect.stringMatching(/^waiting for etcd to close and release its lock on ".*"\. /);
    const waited = runTool(etcdutl, [...words, file], { onComplaint: writer.value });
    expect(await waited).toMatchObject({ code: 0, stdout, stderr });
    const other = await lockFile(file, { isShared: true });
    expect(await runTool(etcdutl, [...words, file])).toMatchObject({ code: 0, stdout, stderr: '' });
    if (other.ok) await other.value();
  });

  it.each([
    [['snapshot', 'status'], 128, 'snapshot status requires exactly one argument'],
    [['snapshot', 'status', 'a', '-w', 'yaml'], 4, 'unsupported output format'],
    [['snapshot', 'status', '/no/file'], 1, 'stat /no/file: no such file or directory'],
    [['snapshot', 'restore', 'a', '--mark-compacted'], 128, '--mark-compacted required if --revision-bump > 0'],
    [['migrate', '--data-dir=a', '--target-version=3'], 128, 'wrong target version format, expected "X.Y", got "3"'],
    [['migrate', '--data-dir=a', '--target-version=3.4'], 128, 'target version "3.4" not supported. Minimal "3.5"'],
  ])('refuses %j', async (words, code, message) => {
    expect(await runTool(etcdutl, words)).toMatchObject({ code, stdout: '', stderr: `Error: ${message}\n` });
  });

  it('says why it cannot write what it restores', async () => {
    const file = join(folder, 'etcd-3.6.5.db');
    const restore = ['snapshot', 'restore', file, '--skip-hash-check'];
    const stderr = expect.stringMatching(/\nError: mkdir .*: not a directory\n$/);
    expect(await runTool(etcdutl, [...restore, '--data-dir', join(file, 'data')])).toMatchObject({ code: 1, stderr });
    const folders = ['--data-dir', join(folder, 'data'), '--wal-dir', join(file, 'wal')];
    expect(await runTool(etcdutl, [...restore, ...folders])).toMatchObject({ code: 1, stderr });
  });

  it('restores into a --wal-dir that a refused start has left empty, but not over a log', async () => {
    const walDir = join(folder, 'left-empty');
    mkdirSync(walDir);
    const restore = ['snapshot', 'restore', join(folder, 'etcd-3.6.5.db'), '--skip-hash-check', '--wal-dir', walDir];
    expect(await runTool(etcdutl, [...restore, '--data-dir', join(folder, 'first')])).toMatchObject({ code: 0 });
    expect(existsSync(join(walDir, '0000000000000000-0000000000000000.wal'))).toBe(true);
    const again = await runTool(etcdutl, [...restore, '--data-dir', join(folder, 'second')]);
    expect(again).toMatchObject({ code: 1, stderr: expect.stringContaining(`Error: wal-dir "${walDir}" exists\n`) });
  });

  it.each(['4503599627370496', '1766351999123456789'])('does not raise revisions by %s', async (bump) => {
    const folders = ['--data-dir', join(folder, `bumped ${bump}`), '--skip-hash-check'];
    const words = ['snapshot', 'restore', join(folder, 'etcd-3.6.5.db'), ...folders, '--mark-compacted'];
    const stderr = expect.stringMatching(/Error: --bump-revision is too large, because revisions end at 2\^53\. /);
    expect(await runTool(etcdutl, [...words, '--bump-revision', bump])).toMatchObject({ code: 1, stderr });
  });

  it('restores nothing from an empty file, even if it need not have a hash', async () => {
    const file = join(folder, 'empty.db');
    writeFileSync(file, '');
    const restore = ['snapshot', 'restore', file, '--skip-hash-check', '--data-dir', join(folder, 'nothing')];
    const stderr = expect.stringMatching(/\nError: seek .*: invalid argument\n$/);
    expect(await runTool(etcdutl, restore)).toMatchObject({ code: 1, stderr });
  });

  it('restores nothing from a snapshot that was changed', async () => {
    const database = readFileSync(join(folder, 'etcd-3.6.5.db'));
    const file = join(folder, 'changed.db');
    writeFileSync(file, Buffer.concat([database, Buffer.alloc(32)]));
    const target = join(folder, 'restored');
    const { code, stderr } = await runTool(etcdutl, ['snapshot', 'restore', file, '--data-dir', target]);
    expect(code).toBe(1);
    expect(stderr).toMatch(/Error: expected sha256 \[0 0 .*\], got \[\d+ .*\]\n$/);
    expect(() => readFileSync(target)).toThrow('ENOENT');
  });
});
