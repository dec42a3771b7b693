import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sqliteFiles } from '../../../src/faults/disk/sqlite-files.ts';

it('an open SQLite database is recognized by its header, whatever its name', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ store: 'SQLite format 3\0pages', 'log.db': 'text' })) {
    const file = await open(join(folder, name), 'w+');
    onTestFinished(() => file.close());
    await file.write(content);
  }
  expect(await sqliteFiles([{ name: 'web', pids: () => [process.pid] }])).toMatchObject([
    { process: 'web', what: 'the SQLite database store' },
  ]);
});
