import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { WatchedPaths } from '../../../src/supervisor/watch/watched-paths.ts';

const pathsOf = (paths: string[], ignore: string[] = []) =>
  new WatchedPaths({ folder: '/my [app]', paths, ignore, debounceMs: 0 });

describe('the files that a watch means', () => {
  it.each([
    ['src/**', [], 'src/a/.b.ts', true],
    ['src/**', [], 'srcs/a.ts', false],
    ['./src/', [], 'src/a/b.ts', true],
    ['main.go', [], 'main.go', true],
    ['*.go', [], 'cmd/main.go', false],
    ['**/*.{go,sql}', [], 'main.go', true],
    ['{src,lib}/**', [], 'lib/a.ts', true],
    ['../lib/**', [], '../lib/a.ts', true],
    ['**', [], 'a/node_modules/b/c.js', false],
    ['node_modules/mine/**', [], 'node_modules/mine/c.js', true],
    ['src/**', [], 'src/.a.ts.swp', false],
    ['src/**', [], 'src/a.ts~', false],
    ['src/**', [], 'src/4913', false],
    ['src/**', ['*.test.ts'], 'src/a/b.test.ts', false],
    ['src/**', ['generated/'], 'src/generated/b.ts', false],
    ['src/**', ['src/*/out'], 'src/a/out/b.ts', false],
    ['src/**', ['src/*/out'], 'src/out/b.ts', true],
    ['**', ['**/out/**'], 'a/out/b.ts', false],
  ])('%s without %j: %s counts: %s', (pattern, ignore, file, counts) => {
    const path = file.startsWith('../') ? file.slice(2) : `/my [app]/${file}`;
    expect(pathsOf([pattern], ignore).counts(path)).toBe(counts);
  });

  it('leave out the folders in which nothing can match', () => {
    const paths = pathsOf(['*.go', 'web/src/**'], ['web/src/out']);
    const folders = ['', '/web', '/web/src/a/b', '/cmd/deep', '/web/src/out', '/web/src/node_modules'];
    expect(folders.map((folder) => paths.enters(`/my [app]${folder}`))).toEqual([
      true,
      true,
      true,
      false,
      false,
      false,
    ]);
  });
});

it.each([
  ['packages/*/src/**/*.ts', ['packages/a', 'packages/a/src', 'packages/a/src/deep/er'], ['packages/a/test', 'docs']],
  ['{api,web}/*.go', ['api', 'web'], ['docs', 'api/deep']],
  ['{api/v1,web}/*.go', ['api', 'api/v1'], ['api/v1/deep']],
])('%s enters %j, and not %j', (pattern, entered, left) => {
  const paths = pathsOf([pattern]);
  expect([...entered, ...left].filter((folder) => paths.enters(`/my [app]/${folder}`))).toEqual(entered);
});

describe('in a project inside a repository', () => {
  const root = mkdtempSync(join(tmpdir(), 'ctl-watch-'));
  const folder = join(root, 'shop');
  afterAll(() => rmSync(root, { recursive: true }));
  const files = {
    '../.git/info/exclude': 'notes',
    '../.gitignore': '*.log\n.env',
    '.gitignore': '/dist/\nout/*',
    'src/.gitignore': '!kept.log',
    'py/pyvenv.cfg': '',
    'app/(shop)/[id]/page.tsx': '',
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }

  it.each([
    ['.', 'src/a.ts', true],
    ['.', 'notes', false],
    ['src', 'src/a.log', false],
    ['src', 'src/kept.log', true],
    ['**/*.js', 'dist/a.js', false],
    ['**/*.js', 'src/dist/a.js', true],
    ['dist/**/*.js', 'dist/a.js', true],
    ['out', 'out/a.js', true],
    ['.env', '.env', true],
    ['**/.env', 'src/.env', true],
    ['**/*.py', 'py/lib/a.py', false],
    ['py/lib', 'py/lib/a.py', true],
    ['app/(shop)/[id]', 'app/(shop)/[id]/page.tsx', true],
    ['app/(shop)/[id]/*.tsx', 'app/(shop)/[id]/page.tsx', true],
    ['app/(shop)/[id]/*.tsx', 'app/shop/i/page.tsx', false],
  ])('%s: %s counts: %s', (pattern, file, counts) => {
    const paths = new WatchedPaths({ folder, paths: [pattern], ignore: [], debounceMs: 0 });
    expect(paths.counts(join(folder, file))).toBe(counts);
    if (counts) expect(paths.enters(dirname(join(folder, file)))).toBe(true);
  });
});
