import type { AdminStatus } from '../../../src/etcd/admin-protocol.ts';

/** Returns the status that a leader sends over its admin socket, with some changes. */
export function adminStatus(changes: Partial<AdminStatus> = {}): AdminStatus {
  return {
    name: 'etcd1',
    memberId: 'a1',
    clusterId: 'c1',
    atMs: 1_000,
    role: 'leader',
    isLearner: false,
    term: 2,
    leader: 'a1',
    firstIndex: 1,
    lastIndex: 12,
    committed: 10,
    applied: 9,
    revision: 3,
    dbBytes: 20_480,
    dbInUseBytes: 16_384,
    clockMs: 1_000,
    syncP99Ms: 1.5,
    syncsHit: 0,
    links: [],
    ...changes,
  };
}
