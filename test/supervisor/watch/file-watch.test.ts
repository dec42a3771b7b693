import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it, type MockInstance, onTestFinished, vi } from 'vitest';
import { FileTree, type TreeOptions } from '../../../src/supervisor/watch/file-tree.ts';
import { watchFiles } from '../../../src/supervisor/watch/file-watch.ts';
import { WatchedPaths } from '../../../src/supervisor/watch/watched-paths.ts';
import { needsGit } from '../../support/machine/git.ts';

/** Files share their modules, so vi.mock() would reach other tests. */
function spyOn(name: 'existsSync' | 'lstatSync' | 'readdirSync' | 'watch') {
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

async function mirror(
  folder: string,
  patterns: readonly string[],
  method: TreeOptions['method'],
  project = folder,
  ignore: readonly string[] = [],
) {
  const changed = new Set<string>();
  const scanned = Promise.withResolvers<void>();
  const paths = new WatchedPaths({ folder: project, paths: patterns, ignore, debounceMs: 0 });
  const tree = new FileTree(folder, {
    paths,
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
  return { tree, paths, expectChanged };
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

  it('ignores a named pipe, whose time changes at each read, and which its writer may replace', async () => {
    const { folder, at, write } = project('a');
    execFileSync('mkfifo', [at('.env'), at('target')]);
    fs.symlinkSync(at('target'), at('link'));
    const { expectChanged } = await mirror(folder, ['.env', 'link', 'a'], method);
    for (const name of ['.env', 'target']) fs.utimesSync(at(name), 1, 1);
    write('a', 'changed');
    await expectChanged('a');
    fs.rmSync(at('.env'));
    execFileSync('mkfifo', [at('.env')]);
    write('a', 'changed again');
    await expectChanged('a');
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

  it('follows a link to a file, whose target is edited, saved atomically, removed, or comes late', async () => {
    const { folder, at, write } = project('shared/env');
    fs.symlinkSync(at('shared/env'), at('.env'));
    fs.symlinkSync(at('shared/late'), at('app.conf'));
    const { expectChanged } = await mirror(folder, ['.env', '*.conf'], method);
    write('shared/env', 'edited');
    write('shared/late');
    await expectChanged('.env', 'app.conf');
    write('shared/new', 'saved');
    fs.renameSync(at('shared/new'), at('shared/env'));
    fs.rmSync(at('shared/late'));
    await expectChanged('.env', 'app.conf');
  });

  it('passes through a folder that may not be listed', async () => {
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

it.each([
  ['.', 'app/dist/app.css', false],
  ['public/*.css', 'app/dist/app.css', false],
  ['.', 'app/node_modules/app.css', false],
  ['.', 'app/generated/app.css', false],
  ['.', 'lib/dist/app.css', false],
  ['.', 'lib/app.css', true],
  ['public', 'app/src/app.css', true],
  ['public/app.css', 'app/dist/app.css', true],
  ['**/app.css', 'app/dist/app.css', true],
])('with the pattern %s, a write to %s changes the link public/app.css: %s', async (pattern, target, isChanged) => {
  const { at, write } = project('.git/HEAD', 'app/public/index.html', target);
  write('.gitignore', 'dist');
  fs.symlinkSync(`../../${target}`, at('app/public/app.css'));
  const { tree, expectChanged } = await mirror(at('app'), [pattern], 3_600_000, at('app'), ['generated/**']);

  write(target, 'changed');
  tree.pollLinks();
  await expectChanged(...(isChanged ? ['public/app.css'] : []));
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

it('reports a change that comes before the event stream of a tree runs', async () => {
  const { folder, at, write } = project('src/a.ts', 'src/lib/b.ts');
  spyOn('watch').mockImplementation(() => ({ on() {}, close() {} }));
  const { expectChanged } = await mirror(folder, ['src'], 'tree');
  write('src/a.ts', 'changed');
  write('src/new/c.ts');
  fs.rmSync(at('src/lib/b.ts'));
  await expectChanged('src/a.ts', 'src/lib/b.ts', 'src/new/c.ts');
});

it('takes no old file for a change if an event leads to its folder while a rescan is due', async () => {
  const { folder, at, write } = project('.git/HEAD', 'lib/old.js', 'lib/new.js');
  fs.utimesSync(at('lib/old.js'), 1, 1);
  write('.gitignore', 'lib/');
  const watch = spyOn('watch').mockImplementation(() => ({ on() {}, close() {} }));
  const { tree, paths, expectChanged } = await mirror(folder, ['**/*.js'], 'tree');
  write('.gitignore', '# nothing');
  expect(paths.refresh()).toBe(true);
  tree.rescan(2_000);
  watch.mock.calls[0]?.[2]('change', 'lib/new.js');
  await expectChanged('lib/new.js');
});

it('stats each matching file once, and lists no folder in which nothing can match', async () => {
  const { folder } = project('packages/a/src/a.ts', 'packages/a/src/a.png', 'packages/a/test/b.ts', 'docs/c.ts');
  const [lstat, readdir] = [spyOn('lstatSync'), spyOn('readdirSync')];
  await mirror(folder, ['packages/*/src/*.ts'], 3_600_000);
  const pathsOf = (spy: MockInstance) => spy.mock.calls.map(([path]) => relative(folder, String(path)));
  expect(pathsOf(lstat)).toEqual(['packages/a/src/a.ts']);
  // The first listing finds the stored spelling of `packages`.
  expect(pathsOf(readdir)).toEqual(['', '', 'packages', 'packages/a', 'packages/a/src']);
});

it("says how to raise the system's limit on watches", async () => {
  const { folder } = project();
  spyOn('watch').mockImplementationOnce(() => {
    throw Object.assign(new Error('System limit for number of file watchers reached'), { code: 'ENOSPC' });
  });
  const notes: string[] = [];
  const settings = { folder, paths: ['.'], ignore: [], debounceMs: 0 };
  onTestFinished(watchFiles(settings, Date.now(), { onNote: (text) => notes.push(text), onChanged() {} }));
  await expect
    .poll(() => notes.join())
    .toMatch(
      process.platform === 'linux' ? /limit on watches is reached.*max_user_watches/ : /limit on watches is reached/,
    );
});

/** Resolves after the first scan. */
async function watching(folder: string, ...paths: readonly string[]) {
  const [notes, changed]: [string[], string[]] = [[], []];
  const events = {
    onNote: (text: string) => notes.push(text),
    onChanged: (files: readonly string[]) => changed.push(...files),
  };
  onTestFinished(watchFiles({ folder, paths, ignore: [], debounceMs: 0 }, Date.now() + 1, events));
  await expect.poll(() => notes.join(), { interval: 5 }).toContain('watching');
  const expectChanged = (file: string) => expect.poll(() => changed, { interval: 5, timeout: 20_000 }).toContain(file);
  return { notes, changed, expectChanged };
}

it('does not blame ulimit if FSEvents does not start', async () => {
  const platform = Object.getOwnPropertyDescriptor(process, 'platform') ?? {};
  Object.defineProperty(process, 'platform', { value: 'darwin', configurable: true });
  onTestFinished(() => void Object.defineProperty(process, 'platform', platform));
  spyOn('watch').mockImplementationOnce(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  const { notes } = await watching(project().folder, '.');
  expect(notes[0]).toMatch(/FSEvents did not start.*WATCHPACK_POLLING/);
});

it('puts no watcher of a tree on the parent of the project, and still sees the changes there', async () => {
  const { folder, at, write } = project('app/a.ts', 'lib/deep/b.ts', 'other/c.ts', '.env');
  const watch = spyOn('watch');
  const patterns = ['a.ts', '../lib/**', '../.env', '../later'];
  const { expectChanged } = await mirror(folder, patterns, 'tree', at('app'));
  const trees = watch.mock.calls.filter(([, options]) => options?.recursive).map(([path]) => relative(folder, path));
  expect(trees.sort()).toEqual(['app', 'lib']);
  for (const file of ['.env', 'app/a.ts', 'later/d.ts', 'lib/deep/b.ts']) write(file, 'changed');
  await expectChanged('.env', 'app/a.ts', 'later/d.ts', 'lib/deep/b.ts');
});

it('finds a folder by any spelling that opens the folder, also if the folder is created later', async () => {
  const { folder, write } = project('donne\u0301es/a.js', 'src/b.js');
  for (const name of ['existsSync', 'lstatSync', 'readdirSync'] as const) {
    const real: (path: string, ...rest: never[]) => unknown = fs[name];
    const stored = (path: string) => folder + path.slice(folder.length).normalize('NFD').toLowerCase();
    spyOn(name).mockImplementation((path, ...rest: never[]) =>
      real(path.startsWith(folder) ? stored(path) : path, ...rest),
    );
  }
  const { notes, expectChanged } = await watching(folder, 'donn\u00e9es', 'Src/*.js', 'LATER');
  expect(notes[0]).toBe('watching 2 files');
  for (const file of ['donne\u0301es/a.js', 'src/b.js', 'later/c.js']) {
    write(file, 'changed');
    await expectChanged(file);
  }
});

it('looks again after so many events that the kernel may have dropped some', async () => {
  const { folder, write } = project('a');
  const watch = spyOn('watch').mockImplementation(() => ({ on() {}, close() {} }));
  const { expectChanged } = await watching(folder, '.');
  write('feature/page.js');
  for (let count = 0; count < 1_000; count++) watch.mock.calls[0]?.[2]('change', 'a');
  await expectChanged('feature/page.js');
});

it.each(['app/.gitignore', '.gitignore', '.git/info/exclude'])('looks again when %s changes', async (rules) => {
  const { at, write } = project('.git/HEAD', 'app/lib/a.js', 'app/lib/old.js');
  fs.utimesSync(at('app/lib/old.js'), 1, 1);
  write(rules, 'lib/');
  const { changed, expectChanged } = await watching(at('app'), '**/*.js');
  write(rules, '# nothing');
  await expect
    .poll(
      () => {
        write('app/lib/a.js', String(performance.now()));
        return changed;
      },
      { interval: 100, timeout: 20_000 },
    )
    .toContain('lib/a.js');
  write('app/lib/new.js');
  await expectChanged('lib/new.js');
  expect(changed).not.toContain('lib/old.js');
});

it('takes no old file for a change if a burst has brought new ignore rules', async () => {
  const { folder, at, write } = project('.git/HEAD', 'a.js', 'lib/old.js');
  fs.utimesSync(at('lib/old.js'), 1, 1);
  write('.gitignore', 'lib/');
  const watch = spyOn('watch').mockImplementation(() => ({ on() {}, close() {} }));
  const { changed, expectChanged } = await watching(folder, '**/*.js');
  const notify = watch.mock.calls[0]?.[2];
  write('.gitignore', '# nothing');
  write('a.js', 'changed');
  notify('change', 'a.js');
  await expectChanged('a.js');
  write('lib/new.js');
  notify('rename', 'lib');
  await expectChanged('lib/new.js');
  expect(changed).not.toContain('lib/old.js');
});

it.for(['config/git/ignore', 'chosen'])(
  "leaves out what the user's %s ignores, unless a pattern names the file",
  async (rules, test) => {
    needsGit(test);
    const { at, write } = project('app/.idea/a.xml', 'app/a.js', 'app/.env', 'app/b/.envrc', 'gitconfig');
    write(rules, '.idea/\n.env*');
    vi.stubEnv('XDG_CONFIG_HOME', at('config'));
    vi.stubEnv('GIT_CONFIG_GLOBAL', at('gitconfig'));
    onTestFinished(() => void vi.unstubAllEnvs());
    execFileSync('git', ['init', '-q', at('app')]);
    if (rules === 'chosen') execFileSync('git', ['config', '--global', 'core.excludesFile', at(rules)]);
    expect((await watching(at('app'), '**')).notes).toEqual(['watching 1 file']);
    expect((await watching(at('app'), '.env', '**/{.envrc,.envx}')).notes).toEqual(['watching 2 files']);
  },
);

it('warns of each pattern that matches no file', async () => {
  const { folder } = project('server/main.js', 'packages/lib/src/index.js');
  const { notes } = await watching(folder, 'server', '**/main.js', 'packages/*/src', 'sever');
  expect(notes).toEqual([
    'watching 1 file',
    'warning: the watch pattern packages/*/src matches only folders: write packages/*/src/** for the files in them',
    expect.stringMatching(/^warning: the watch pattern sever matches no file yet/),
  ]);
});
