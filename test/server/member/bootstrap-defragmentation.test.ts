/** --bootstrap-defrag-threshold-megabytes. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import { putPair } from '../../../src/server/storage/schema/pairs.ts';
import { SimDisk } from '../../simulator/world/disk.ts';
import { layOutMember, openSim, simCluster, simConfig } from '../../support/member/sim-member.ts';

const megabyte = 1024 * 1024;

it.each([
  { threshold: 1, effect: 'shrinks', isSmall: true },
  { threshold: 3, effect: 'keeps', isSmall: false },
])('$effect a database with 2 MB of free pages if it is $threshold', async ({ threshold, isSmall }) => {
  const disk = new SimDisk(seededRandom(1));
  await layOutMember(disk, await simConfig([]), await simCluster());
  const open = async (flags: readonly string[]): Promise<OpenedMember> => {
    const opened = await openSim(disk, await simConfig(flags));
    if (!opened.ok) throw new Error(opened.error);
    return opened.value;
  };
  const first = await open([]);
  const { backend } = first.state;
  const key = Buffer.from('large');
  putPair(backend, 'key', key, Buffer.alloc(2 * megabyte + 4096));
  first.state.markAgain();
  await backend.commit();
  backend.delete('key', key);
  first.state.markAgain();
  await backend.commit();
  await backend.close();
  await first.wal.close();

  const again = await open([`--bootstrap-defrag-threshold-megabytes=${threshold}`]);
  expect(again.state.backend.size() < megabyte).toBe(isSmall);
  await again.state.backend.close();
  await again.wal.close();
});
