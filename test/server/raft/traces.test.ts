/**
 * Runs transcripts of Raft, in which the same commands must give the same text. Ours are in this repository. Those of etcd-io/raft have the
 * same format, and are read from the folder that RAFT_TRACES names.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/prng.ts';
import { runTrace } from './harness/trace-file.ts';

const root = resolve(import.meta.dirname, '../../..');
const ours = join(root, 'test/testdata/raft-scenarios');
const theirs = process.env['RAFT_TRACES'] ?? '';

function traceFiles(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const entries = readdirSync(path, { withFileTypes: true, recursive: true });
  const files = entries.filter((entry) => entry.isFile() && !entry.name.startsWith('.') && !entry.name.endsWith('.md'));
  return files.map((entry) => join(entry.parentPath, entry.name)).sort();
}

describe('our transcripts', () => reproduce(ours));

if (theirs === '')
  test('the transcripts of etcd-io/raft', ({ skip }) => skip('RAFT_TRACES does not name their folder'));
else describe('the transcripts of etcd-io/raft', () => reproduce(resolve(theirs)));

function reproduce(folder: string): void {
  const files = traceFiles(folder);

  test('are there', () => {
    expect(files.length).toBeGreaterThan(0);
  });

  for (const file of files) {
    const name = relative(folder, file) || file;
    // The result must not depend on the random election timeouts.
    test.each([1, 2, 3])(`${name} is reproduced (seed %i)`, (seed) => {
      const difference = runTrace(relative(process.cwd(), file), readFileSync(file, 'utf8'), seededRandom(seed));
      expect(difference, difference ?? '').toBeNull();
    });
  }
}
