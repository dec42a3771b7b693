/** The ignore rules of `watch`, in real repositories. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { WatchedPaths } from '../../../src/supervisor/watch/watched-paths.ts';
import { needsGit } from '../../support/machine/git.ts';

const globalFile = '../config/git/ignore';

beforeEach((test) => needsGit(test));

function project(files: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), 'ctl-ignore-'));
  const folder = join(root, 'app');
  vi.stubEnv('XDG_CONFIG_HOME', join(root, 'config'));
  vi.stubEnv('GIT_CONFIG_GLOBAL', '/dev/null');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  for (const [path, text] of Object.entries({ 'bin/www.js': '', 'bin/new.js': '', '.env.development': '', ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, stdio: 'ignore' });
  const watch = (checkout = '.') => {
    const top = join(folder, checkout);
    const paths = new WatchedPaths({ folder: top, paths: ['**/*.js', '.env*'], ignore: [], debounceMs: 0 });
    const counted = (...names: string[]) =>
      names.filter((name) => paths.enters(dirname(join(top, name))) && paths.counts(join(top, name)));
    return { paths, counted };
  };
  return { folder, git, watch };
}

it.each([
  [globalFile, '.gitignore'],
  ['.git/info/exclude', '.gitignore'],
  ['.gitignore', 'a/.gitignore'],
])('a folder that %s ignores counts if %s includes the folder again', (outer, inner) => {
  const { git, watch } = project({ [outer]: 'bin/\n*.local.js\nout', [inner]: '!bin/' });
  git('init');
  const files = ['a/bin/www.js', 'a/bin/b/c.js', 'a/bin/k.local.js', 'a/bin/out/d.js'];
  expect(watch().counted(...files)).toEqual(['a/bin/www.js', 'a/bin/b/c.js']);
});

it.each([globalFile, '.gitignore'])('%s hides no tracked file, but the other files of its folder', (rules) => {
  const { git, watch } = project({ [rules]: 'bin/\n.env*' });
  git('init');
  git('add', '-f', 'bin/www.js', '.env.development');
  const files = ['bin/www.js', '.env.development', 'bin/new.js', 'bin/a/b.js', '.env.local'];
  const { paths, counted } = watch();
  expect(counted(...files)).toEqual(files.slice(0, 2));
  git('add', '-f', 'bin/new.js');
  expect(paths.refresh()).toBe(true);
  expect(counted(...files)).toEqual(files.slice(0, 3));
  git('add', '.');
  expect(paths.refresh()).toBe(false);
});

it('the global file applies only inside a repository, and only if git can be asked', () => {
  const { git, watch } = project({ [globalFile]: 'bin/' });
  git('init', 'lib');
  expect(watch().counted('bin/www.js', 'lib/bin/www.js')).toEqual(['bin/www.js']);
  vi.stubEnv('PATH', '/nonexistent');
  expect(watch().counted('lib/bin/www.js')).toEqual(['lib/bin/www.js']);
});

it('a linked worktree obeys info/exclude of its repository, also after a change', () => {
  const { folder, git, watch } = project({ '.git/info/exclude': 'out.js' });
  git('init');
  git('-c', 'user.name=a', '-c', 'user.email=a@example.com', 'commit', '--allow-empty', '-m', 'first');
  git('worktree', 'add', '../linked');
  const { paths, counted } = watch('../linked');
  expect(counted('out.js', 'main.js')).toEqual(['main.js']);

  writeFileSync(join(folder, '.git/info/exclude'), 'main.js');
  expect(paths.refresh()).toBe(true);
  expect(counted('out.js', 'main.js')).toEqual(['out.js']);
});

it.each([
  ['yes', []],
  ['false', ['bin/www.js']],
])('with core.ignoreCase %s, the rule BIN/ leaves %j', (value, expected) => {
  const { git, watch } = project({ '.gitignore': 'BIN/' });
  git('init');
  git('config', 'core.ignoreCase', value);
  expect(watch().counted('bin/www.js')).toEqual(expected);
});

it('a .gitignore that is a symbolic link has no effect in a repository, as in git', () => {
  const { folder, git, watch } = project({ rules: 'bin/' });
  git('init');
  symlinkSync('rules', join(folder, '.gitignore'));
  expect(watch().counted('bin/www.js')).toEqual(['bin/www.js']);
});
