/** The launcher limits the heap of the programs that run members, without a flag on their command line. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { scratchFolder } from '../../support/clusters/clusters.ts';

const dist = resolve(import.meta.dirname, '../../../dist');

/** Prints the size of the young generation in MiB: under load, after V8 has shrunk it, and under load again. */
const bundle = `
  const v8 = require('node:v8');
  const launch = globalThis[Symbol.for('clusterctl.launch')];
  const turn = () => new Promise(setImmediate);
  const young = () => v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size / 2 ** 20;
  async function load() {
    const kept = [];
    let largest = 0;
    for (let i = 0; i < 2_500_000; i++) {
      kept[i % 200_000] = { i };
      if (i % 5_000 === 0) largest = Math.max(largest, await turn().then(young));
    }
    return largest;
  }
  (async () => {
    launch.warmedUp();
    const first = await load();
    gc({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    const idle = young();
    await turn();
    const second = await load();
    console.log(JSON.stringify({ first, idle, second }));
  })();`;

async function youngOf(program: string, ...flags: string[]): Promise<Record<'first' | 'idle' | 'second', number>> {
  const folder = scratchFolder();
  copyFileSync(join(dist, `${program}.js`), join(folder, `${program}.js`));
  writeFileSync(join(folder, `${program}.bundle.js`), bundle);
  const env = { XDG_CACHE_HOME: folder, HOME: folder };
  return JSON.parse(
    (await execa(process.execPath, ['--expose-gc', ...flags, join(folder, `${program}.js`)], { env })).stdout,
  );
}

it.each(['etcd', 'member-host'])(
  'the young generation of %s grows to 8 MiB, also after it has shrunk',
  async (program) => {
    const { first, idle, second } = await youngOf(program);
    expect(idle).toBeLessThan(4);
    for (const size of [first, second]) {
      expect(size).toBeGreaterThan(6);
      expect(size).toBeLessThan(9);
    }
  },
);

it('other programs, and a member with a flag of the user, have no limit', async () => {
  expect((await youngOf('clusterctl')).first).toBeGreaterThan(9);
  expect((await youngOf('etcd', '--max-semi-space-size=16')).first).toBeGreaterThan(9);
});
