/** Power fails, or the process is killed, at any moment of a lone member's first start. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import { SimDisk } from '../../simulator/world/disk.ts';
import { SimMember, simConfig } from '../../support/member/sim-member.ts';

const url = 'http://127.0.0.1:7001';

/** Starts the member until it leads. Returns what went wrong. */
async function start(disk: SimDisk, config: EtcdConfig): Promise<string> {
  const sim = await SimMember.start(disk, config, 0n);
  if (!sim.ok) return sim.error;
  try {
    await sim.value.lead();
    return '';
  } catch (error) {
    return String(error);
  } finally {
    await sim.value.stop();
  }
}

it.each(['crashAt', 'killAt'] as const)('can be repeated after %s any operation of the disk', async (trouble) => {
  const config = await simConfig([`--initial-cluster=one=${url}`, `--initial-advertise-peer-urls=${url}`]);
  const calm = new SimDisk(seededRandom(1));
  expect(await start(calm, config)).toBe('');
  const found: string[] = [];
  for (let operation = 0; operation < calm.operations; operation++) {
    const disk = new SimDisk(seededRandom(operation));
    disk[trouble](operation);
    await start(disk, config);
    disk.restart();
    const problem = await start(disk, config);
    if (problem !== '') found.push(`${operation}: ${problem}`);
  }
  expect(found).toEqual([]);
});
