import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { copyVariables } from '../../../../src/run/isolation/files/copies.ts';
import { isDataFolder, isTooLarge } from '../../../../src/run/isolation/files/named-folders.ts';
import { needsGit } from '../../../support/machine/git.ts';

function project(...files: readonly string[]): string {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => folder.remove());
  for (const file of files) {
    mkdirSync(dirname(join(folder.path, file)), { recursive: true });
    writeFileSync(join(folder.path, file), 'text');
  }
  return realpathSync(folder.path);
}

it.each([
  ['FILES', './media', '../copy'],
  ['FILES', '/app/media/', '/copy/'],
  ['THUMBS', 'media/small', '../copy/small'],
  ['UPLOAD_DIR', 'media', '../copy'],
  ['MEDIA', 'media', '../copy'],
  ['MEDIA_URL', 'media/', undefined],
  ['QUEUE', 'media', undefined],
  ['FILES', './media-old', undefined],
])('gives %s=%s the value %s', (name, value, expected) => {
  const moved = copyVariables({ [name]: value }, '/app', (real) => (real === '/app/media' ? '/copy' : undefined));
  expect(moved[name]).toBe(expected);
});

it('leaves out the root, a database, a virtual environment, a cache, a file, and a folder outside the project', () => {
  const root = project('app/uploads/a', 'app/pg/PG_VERSION', 'app/env/pyvenv.cfg', 'app/node_modules/x/a', 'other/a');
  symlinkSync(join(root, 'other'), join(root, 'app/linked'));
  const paths = [
    'uploads',
    'linked',
    '.',
    '..',
    'pg',
    'env',
    'node_modules',
    'node_modules/x',
    'uploads/a',
    '../other',
  ];
  const copied = paths.filter((path) => isDataFolder(join(root, 'app', path), join(root, 'app')));
  expect(copied).toEqual(['uploads', 'linked']);
});

it('leaves out a folder in which git tracks more than placeholders', (context) => {
  needsGit(context);
  const root = project('views/index.html', 'uploads/.gitkeep', 'uploads/small/.gitignore', 'uploads/1.jpg');
  execFileSync('sh', ['-c', 'git init -q && git add views uploads/.gitkeep uploads/small'], { cwd: root });
  expect(['views', 'uploads'].map((name) => isDataFolder(join(root, name), root))).toEqual([false, true]);
});

it('counts bytes and files, also behind links, and ends at a cycle', () => {
  const root = project('media/a', 'other/b');
  symlinkSync(join(root, 'other'), join(root, 'media/linked'));
  symlinkSync(join(root, 'media'), join(root, 'media/self'));
  const limits = [
    { bytes: 8, files: 4 },
    { bytes: 7, files: 4 },
    { bytes: 8, files: 3 },
  ];
  expect(limits.map((limit) => isTooLarge(join(root, 'media'), limit))).toEqual([false, true, true]);
});
