/** The launcher limits the heap of the programs that run members, without a flag on their command line. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { withoutNodeOptions } from '../../../src/base/launch/own-program.ts';
import type { EnvironmentVariables } from '../../../src/base/shell/environment-variables.ts';
import { scratchFolder } from '../../support/clusters/clusters.ts';

const dist = resolve(import.meta.dirname, '../../../dist');

/**
 * While other threads mark the old generation, V8 lets the young one exceed its capacity, and on a busy machine for longer. With pretenuring,
 * V8 may allocate the load's objects in the old generation, and the young one stops growing even without a limit.
 */
const deterministicFlags = ['--no-incremental-marking', '--no-allocation-site-pretenuring'];

/** Prints the capacity of a semi-space in MiB: under load, after V8 has shrunk it, and under load again. */
const bundle = `
  const v8 = require('node:v8');
  const launch = globalThis[Symbol.for('clusterctl.launch')];
  const turn = () => new Promise(setImmediate);
  function young() {
    const space = v8.getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    return Math.round((space.space_used_size + space.space_available_size) / 2 ** 20);
  }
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

async function youngOf(
  program: string,
  flags: readonly string[] = [],
  variables: EnvironmentVariables = {},
): Promise<Record<'first' | 'idle' | 'second', number>> {
  const folder = scratchFolder();
  copyFileSync(join(dist, `${program}.js`), join(folder, `${program}.js`));
  writeFileSync(join(folder, `${program}.bundle.js`), bundle);
  const env = { XDG_CACHE_HOME: folder, HOME: folder, ...variables };
  const words = ['--expose-gc', ...deterministicFlags, ...flags, join(folder, `${program}.js`)];
  return JSON.parse((await execa(process.execPath, words, { env })).stdout);
}

it.each(['etcd', 'member-host'])('a semi-space of %s grows to 4 MiB, also after it has shrunk', async (program) => {
  expect(await youngOf(program)).toEqual({ first: 4, idle: 1, second: 4 });
});

it("a flag in the NODE_OPTIONS of the user's processes does not lift the limit", async () => {
  const variables = withoutNodeOptions({ NODE_OPTIONS: '--max-semi-space-size=16' });
  expect((await youngOf('etcd', [], variables)).first).toBe(4);
});

it('other programs, and a member with a flag of the user, have no limit', async () => {
  expect((await youngOf('clusterctl')).first).toBeGreaterThanOrEqual(16);
  expect((await youngOf('etcd', ['--max-semi-space-size=16'])).first).toBe(16);
});
