import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DataFolders } from '../../../src/run/folder-watch/data-folders.ts';
import type { SupervisedProcess } from '../../../src/supervisor/process/process.ts';

it.each([
  ['while it runs', 1, 1],
  ['between two starts, as by a fault', 2, 0],
])('a member whose data folder is deleted %s gets its notes', (_, starts, count) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'data-'));
  const notes: string[] = [];
  const member = {
    spec: { name: 'etcd1', endpoint: {}, generated: { dataDir } },
    state: { type: 'running' },
    settled: true,
    starts: 1,
    note: (text: string) => notes.push(text),
  };
  const folders = new DataFolders();
  const check = () => folders.check([member as unknown as SupervisedProcess]);
  check();
  rmSync(dataDir, { recursive: true });
  member.starts = starts;
  check();
  check();
  expect(notes).toEqual(Array.from({ length: count }, () => expect.stringContaining(`${dataDir} has disappeared`)));
  expect(folders.warning([member as unknown as SupervisedProcess])).toBe(count === 0 ? null : `etcd1: ${notes[0]}`);
});
