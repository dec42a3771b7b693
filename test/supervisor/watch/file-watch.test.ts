import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it, type MockInstance, onTestFinished, vi } from 'vitest';
import { deferred } from '../../../src/base/deferred.ts';
import { FileTree, type TreeOptions } from '../../../src/supervisor/watch/file-tree.ts';
import { watchFiles } from '../../../src/supervisor/watch/file-watch.ts';
import { WatchedPaths } from '../../../src/supervisor/watch/watched-paths.ts';

/** Files share their modules, so vi.mock() would reach other tests. */
function spyOn(name: 'lstatSync' | 'readdirSync' | 'watch') {
  const spy: MockInstance = vi.spyOn(fs, name);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}

function project(...files: readonly string[]) {
  const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'ctl-watch-')));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const at = (path: string) => join(folder, path);
  const write = (path: string, text = '') => {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.writeFileSync(at(path), text);
  };
  for (const file of files) write(file);
  return { folder, at, write };
}

async function mirror(folder: string, patterns: readonly string[], method: TreeOptions['method']) {
  const changed = new Set<string>();
  const scanned = deferred();
  const tree = new FileTree(folder, {
    paths: new WatchedPaths({ folder, paths: patterns, ignore: [], debounceMs: 0 }),
    method,
    sinceMs: Number.POSITIVE_INFINITY,
    onChanged: (file) => changed.add(relative(folder, file)),
    onScanned: scanned.resolve,
    onUnwatched: (error) => expect.unreachable(String(error)),
  });
  onTestFinished(() => tree.close());
  await scanned.promise;
  const expectChanged = async (...files: readonly string[]) => {
    await expect.poll(() => [...changed].sort(), { interval: 5, timeout: 20_000 }).toEqual(files);
    changed.clear();
  };
  return { tree, expectChanged };
}

describe.each([process.platform === 'darwin' ? 'tree' : 'folders', 5] as const)('by the method %s', (method) => {
  it('reports atomic saves, and folders that are moved, replaced or new', async () => {
    const { folder, at, write } = project('src/a.ts', 'src/lib/b.ts', 'src/c.md');
    const { tree, expectChanged } = await mirror(folder, ['src/**/*.ts', 'later/d.ts'], method);
    write('src/a.tmp', 'new');
    fs.renameSync(at('src/a.tmp'), at('src/a.ts'));
    await expectChanged('src/a.ts');
    fs.renameSync(at('src/lib'), at('src/core'));
    await expectChanged('src/core/b.ts', 'src/lib/b.ts');
    fs.rmSync(at('src'), { recursive: true });
    write('src/core/e.ts');
    await expectChanged('src/a.ts', 'src/core/b.ts', 'src/core/e.ts');
    write('src/core/e.ts', 'changed');
    write('later/d.ts');
    await expectChanged('later/d.ts', 'src/core/e.ts');
    expect(tree.size).toBe(2);
  });

  it('follows only the symbolic link with which a pattern begins', async () => {
    const { folder, at, write } = project('real/a.ts', 'other/b.ts');
    fs.symlinkSync(at('real'), at('src'));
    fs.symlinkSync(at('other'), at('real/link'));
    const { expectChanged } = await mirror(folder, ['src/**/*.ts'], method);
    write('other/b.ts', 'changed');
    write('real/a.ts', 'changed');
    await expectChanged('src/a.ts');
  });

  it('follows a link whose target comes late, and is replaced', async () => {
    const { folder, at, write } = project('next/a.ts');
    fs.symlinkSync(at('real'), at('src'));
    const { expectChanged } = await mirror(folder, ['src/**/*.ts'], method);
    write('real/a.ts');
    await expectChanged('src/a.ts');
    fs.renameSync(at('real'), at('old'));
    fs.renameSync(at('next'), at('real'));
    await expectChanged('src/a.ts');
    write('real/b.ts');
    await expectChanged('src/b.ts');
  });

  it('passes through a folder that it may not list', async () => {
    const { folder, write } = project('a/b/c.ts');
    spyOn('readdirSync').mockImplementationOnce(() => {
      throw new Error('EACCES');
    });
    const { tree, expectChanged } = await mirror(folder, ['a/b/**'], method);
    expect(tree.size).toBe(1);
    write('a/b/c.ts', 'changed');
    await expectChanged('a/b/c.ts');
  });
});

it('watches a tree at its root, whose events name paths', async () => {
  const { folder, write } = project('src/lib/a.ts');
  const watch = spyOn('watch');
  const { expectChanged } = await mirror(folder, ['src'], 'tree');
  write('src/lib/a.ts', 'changed');
  await expectChanged('src/lib/a.ts');
  // On Linux, Node makes further calls by itself.
  expect(watch.mock.calls[0]).toEqual([folder, { persistent: false, recursive: true }, expect.anything()]);
});

it('stats each matching file once, and lists no folder in which nothing can match', async () => {
  const { folder } = project('packages/a/src/a.ts', 'packages/a/src/a.png', 'packages/a/test/b.ts', 'docs/c.ts');
  const [lstat, readdir] = [spyOn('lstatSync'), spyOn('readdirSync')];
  await mirror(folder, ['packages/*/src/*.ts'], 3_600_000);
  const pathsOf = (spy: MockInstance) => spy.mock.calls.map(([path]) => relative(folder, String(path)));
  expect(pathsOf(lstat)).toEqual(['packages/a/src/a.ts']);
  expect(pathsOf(readdir)).toEqual(['', 'packages', 'packages/a', 'packages/a/src']);
});

it("says how to raise the system's limit on watches", async () => {
  const { folder } = project();
  spyOn('watch').mockImplementationOnce(() => {
    throw Object.assign(new Error('System limit for number of file watchers reached'), { code: 'ENOSPC' });
  });
  const notes: string[] = [];
  const settings = { folder, paths: ['.'], ignore: [], debounceMs: 0 };
  onTestFinished(watchFiles(settings, Date.now(), { onNote: (text) => notes.push(text), onChanged() {} }));
  await expect.poll(() => notes.join()).toMatch(/limit on watches is reached.*(?:max_user_watches|ulimit)/);
});
