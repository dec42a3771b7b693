/** etcdctl and etcdutl are there for people and for supervised processes, unless these have their own. */

import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { defaultRelease } from '../../../src/etcd/releases.ts';
import { type Run, run } from '../../support/real-etcd/real-etcd.ts';

const root = resolve(import.meta.dirname, '../../..');
const bin = join(root, 'bin/clusterctl');

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  mkdirSync(join(folder, 'node'));
  symlinkSync(process.execPath, join(folder, 'node/node'));
  mkdirSync(join(folder, 'own'));
  writeFileSync(join(folder, 'own/etcdctl'), '#!/bin/sh\n');
  chmodSync(join(folder, 'own/etcdctl'), 0o755);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('a supervised process', () => {
  const where = (program: string, path: string): Promise<Run> =>
    run(bin, ['exec', '/bin/sh', '-c', `command -v ${program}`], { PATH: path }, { cwd: folder });

  it.each([
    ['etcdctl', 'node', join(root, 'dist/shims/etcdctl')],
    ['etcdutl', 'node', join(root, 'dist/shims/etcdutl')],
    ['etcd', 'node', join(root, 'dist/path-first/etcd')],
  ])('finds the bundled %s', async (program, path, found) => {
    expect(await where(program, join(folder, path))).toMatchObject({ code: 0, stdout: `${found}\n` });
  });

  it('finds the etcdctl that the user has', async () => {
    const own = join(folder, 'own');
    expect(await where('etcdctl', `${join(folder, 'node')}:${own}`)).toMatchObject({ stdout: `${own}/etcdctl\n` });
  });
});

describe('clusterctl', () => {
  it.each(['etcdctl', 'etcdutl'])('runs %s', async (tool) => {
    expect(await run(bin, [tool, 'version'])).toMatchObject({
      code: 0,
      stdout: `${tool} version: ${defaultRelease.version}\nAPI version: 3.6\n`,
    });
  });

  it('passes on flags, exit codes and errors', async () => {
    expect(await run(bin, ['etcdctl', '-w', 'json', 'get'])).toEqual({
      code: 128,
      stdout: '',
      stderr: 'Error: get command needs one argument as key and an optional argument as range_end\n',
    });
    expect(await run(bin, ['-f', 'x', 'etcdctl', 'get'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('clusterctl: etcdctl must be the first argument: clusterctl etcdctl …\n'),
    });
  });
});
