import { expect, it } from 'vitest';
import { KnownFiles } from '../../../src/supervisor/watch/known-files.ts';

it('removes the files below a folder, also after the folder has come back', () => {
  const known = new KnownFiles();
  for (const file of ['/a/b/c/1', '/a/b/2', '/a/bb/3']) known.add(file);
  expect(known.remove('/a/b/c')).toEqual(['/a/b/c/1']);
  known.add('/a/b/c/4');
  expect([known.remove('/a/b'), known.remove('/a/b'), known.size]).toEqual([['/a/b/2', '/a/b/c/4'], [], 1]);
});
