import { describe, expect, it } from 'vitest';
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
    expect(folders.map((folder) => paths.matters(`/my [app]${folder}`))).toEqual([
      true,
      true,
      true,
      false,
      false,
      false,
    ]);
  });
});
