/** The store of the guide "Test your own Raft". client-guides.test.ts runs the whole page, with the tap. */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { system } from '../../src/base/system/system.ts';

const root = join(import.meta.dirname, '../..');
/** Debian's Python has the module. */
const python = '/usr/bin/python3';

beforeEach(async ({ skip }) => {
  if ((await execa(python, ['-c', 'import pysyncobj'], { reject: false })).failed) skip('needs python3-pysyncobj');
});

it('raft-kv listens only on loopback', async ({ onTestFinished }) => {
  const store = execa(python, [join(root, 'examples/chaos/raft-kv/store.py'), '0', '0'], { reject: false });
  onTestFinished(async () => {
    store.kill();
    await store;
  });

  const hosts = async () => (await system.listeners())?.of(store.pid ?? 0).map(({ host }) => host);
  await expect.poll(hosts, { timeout: 30_000 }).toHaveLength(2);
  expect(await hosts()).toEqual(['127.0.0.1', '127.0.0.1']);
});
