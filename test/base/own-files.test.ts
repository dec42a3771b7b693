import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { toolCalledAs } from '../../src/base/launch/executable/tool-name.ts';
import { ownFilesBelow } from '../../src/base/own-files.ts';

describe('the files of an installation', () => {
  it('are listed at any depth, without their folders', () => {
    const folder = mkdtempSync(join(tmpdir(), 'own-files-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'app', 'empty'), { recursive: true });
    for (const file of ['z.yaml', 'app/a.yaml']) writeFileSync(join(folder, file), '');
    expect(ownFilesBelow(folder)).toEqual(['app/a.yaml', 'z.yaml']);
  });

  it('are never given to Node by their path, which the single executable could not open', () => {
    const src = fileURLToPath(new URL('../../src', import.meta.url));
    const direct = /new Worker\(|spawn\(process\.execPath, (?!argumentsOfSelf)/;
    const files = readdirSync(src, { recursive: true, encoding: 'utf8' })
      // The executable has no library.
      .filter((file) => /\.tsx?$/.test(file) && !file.startsWith('library/'))
      .filter((file) => direct.test(readFileSync(join(src, file), 'utf8')));
    expect(files).toEqual(['base/own-files.ts']);
  });
});

describe('the single executable', () => {
  it.each([
    ['etcd', 'etcd'],
    ['/usr/local/bin/etcdctl', 'etcdctl'],
    ['./etcdutl', 'etcdutl'],
    ['etcd-3.6', 'etcd'],
    ['etcdctl3', 'etcdctl'],
    ['/opt/etcd/clusterctl', null],
    ['etcdlab', null],
  ])('called as %s is the tool %s', (name, tool) => {
    expect(toolCalledAs(name)).toBe(tool);
  });
});
