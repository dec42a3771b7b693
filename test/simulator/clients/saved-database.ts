/** Opens a database that a client has saved, as `etcdutl snapshot restore` and the member that starts from it do. */
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import { MemberState } from '../../../src/server/member/state/state.ts';
import { openBackend } from '../../../src/server/storage/backend/open.ts';
import { BoltDb } from '../../../src/server/storage/bolt/db.ts';
import { check } from '../../support/member/bolt-check.ts';
import { Violation } from '../violation.ts';
import { SimDisk } from '../world/disk.ts';
import type { World } from '../world/world.ts';

const path = '/saved';

/** Resolves to the state in the database. It is a violation if a page is damaged, missing or used twice. */
export async function openSaved(
  bytes: Uint8Array,
  clusterId: bigint,
  config: EtcdConfig,
  world: World,
): Promise<MemberState> {
  const disk = new SimDisk(seededRandom(1));
  const file = await disk.open(path, 'create');
  await file.writev([bytes], 0);
  await file.close();
  const db = await BoltDb.open(disk, path, { isReadOnly: true });
  const [problem] = await check(db);
  await db.close();
  if (problem !== undefined) throw new Violation('saved databases', problem);
  const clock = {
    now: () => world.nowMs,
    monotonicMs: () => world.nowMs,
    after: () => ({ cancel: () => undefined }),
    every: () => ({ cancel: () => undefined }),
  };
  const backend = await openBackend({ disk, clock, path, initialMapBytes: 0 });
  if (!backend.ok) throw new Violation('saved databases', backend.error);
  const state = new MemberState(backend.value, clusterId, 0n, config);
  await state.restore(backend.value, () => Promise.resolve());
  return state;
}
