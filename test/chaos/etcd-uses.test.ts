import { expect, it } from 'vitest';
import { awaitedEtcdOf } from '../../src/chaos/etcd-uses.ts';
import type { EtcdUse } from '../../src/faults/model/etcd-use.ts';
import { etcdUse, oneLasting } from '../support/faults/etcd-use.ts';
import { shop } from './phases/faults/shop.ts';

const plain = etcdUse('web');
const renewing = etcdUse('web', { features: ['renewal'], ttls: [3] });
const holding = { ...renewing, leases: oneLasting };
const leading: EtcdUse = { ...holding, features: ['lock', 'renewal'] };

it.each<[string, EtcdUse[], EtcdUse[], watchers: number, leaseHolders: number]>([
  ['a lease after a warm-up', [plain], [holding], 0, 1],
  ['a late lease that a fault has ended', [plain], [renewing], 0, 1],
  ["another process's late lease", [holding], [{ ...holding, process: 'mailer' }], 0, 2],
  ['a late election', [plain], [leading, { ...leading, process: 'mailer' }], 0, 1],
  [
    'a late watch, and then a lease',
    [],
    [
      { ...plain, features: ['watch'] },
      { ...holding, features: ['watch', 'renewal'] },
    ],
    1,
    1,
  ],
  ['a standby that takes over', [leading], [{ ...leading, process: 'mailer' }], 0, 1],
  [
    'a request that waits for a lock',
    [{ ...plain, ttls: [3] }],
    [{ ...renewing, features: ['lock', 'renewal', 'watch'] }],
    0,
    0,
  ],
])('knows what to await after %s', (_, first, later, watchers, leaseHolders) => {
  const awaited = awaitedEtcdOf({ ...shop, etcdUses: first }, { ...shop, etcdUses: [...first, ...later] });
  expect(awaited).toEqual({ callers: ['web'], watchers, leaseHolders });
});
