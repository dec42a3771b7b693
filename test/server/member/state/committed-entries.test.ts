import { expect, it } from 'vitest';
import { putRequest, rangeRequest } from '../../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseGrantRequest, leaseRevokeRequest } from '../../../../src/etcd/proto/etcdserverpb-lease.ts';
import { internalField } from '../../../../src/etcd/proto/raft-internal.ts';
import { type Entry, emptyConfState } from '../../../../src/etcd/proto/raftpb.ts';
import { CommittedEntries, type CommittedEntriesPorts } from '../../../../src/server/member/state/committed-entries.ts';
import { Slices } from '../../../../src/server/member/state/slices.ts';
import type { MemberState } from '../../../../src/server/member/state/state.ts';
import { readRange } from '../../../simulator/checks/read-range.ts';
import { silentLogger } from '../../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { AppliedState, request } from '../../../support/member/applied-state.ts';
import { encodePutRequest } from '../../../support/member/kv-requests.ts';
import { MemoryBackend } from '../../../support/member/memory-backend.ts';

const open = Uint8Array.of(0);

/** Stands for all who are told of entries. */
const nobody: Omit<CommittedEntriesPorts, 'slices' | 'resume'> = {
  consensus: {
    raftTerm: () => 3,
    applyConfChange: () => emptyConfState,
    reconfiguration: { applied: () => {}, isAwaited: () => false },
  },
  requests: { applied: () => {} },
  leases: { termOpened: () => {} },
  changes: { membershipChanged() {}, membershipRefused() {}, versionChanged() {} },
  upkeep: { listener: null },
  tokens: { assign: () => {} },
  slowApplyMs: 100,
};

function put(name: string, lease: bigint): Entry {
  return request(
    internalField.put,
    encodePutRequest(putRequest.create({ key: Buffer.from(name), value: open, lease })),
  );
}

/** Returns what a client can see, and whether the lease exists. */
function seen({ store, lessor }: MemberState): string {
  const read = readRange(store, rangeRequest.create({ key: open, rangeEnd: open, countOnly: true }));
  return `${read.ok && read.value.count} keys at ${store.revision}, ${lessor.exists(7n) ? 'leased' : 'revoked'}`;
}

it('a lease with many keys is revoked in many turns, and nobody sees half of it, not after a crash either', async () => {
  const backend = new MemoryBackend();
  const { state } = await AppliedState.over(backend);
  const turns: (() => void)[] = [];
  let nowMs = 0;
  // Each step takes 1 ms on this clock, so a turn has room for a few.
  const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs++ });
  const slicing = { sliceMs: 4, keysAtOnce: 1, rest: (callback: () => void) => turns.push(callback) };
  let held: readonly Entry[] = [];
  const apply = (entries: readonly Entry[]): void => {
    held = entries.slice(committed.apply(entries));
  };
  const environment = { clock, metrics: unmeasured, logger: silentLogger, schedule: () => {} };
  const committed = new CommittedEntries(environment, state, {
    ...nobody,
    slices: new Slices({ clock, schedule: () => {}, slicing }),
    resume: () => apply(held),
  });
  const keys = 50;
  const log = [
    request(internalField.leaseGrant, leaseGrantRequest.encode({ id: 7n, ttl: 60 })),
    ...Array.from({ length: keys }, (_, n) => put(`k${n}`, 7n)),
    request(internalField.leaseRevoke, leaseRevokeRequest.encode({ id: 7n })),
    put('after', 0n),
  ].map((entry, at) => ({ ...entry, index: at + 1 }));

  apply(log);
  let restarted = '';
  let count = 0;
  for (; held.length > 0; count++) {
    expect(seen(state)).toBe(`${keys} keys at ${keys + 1}, leased`);
    // A compaction has deleted something, the batch interval has passed, and then power fails.
    state.markAgain();
    backend.commitNow();
    restarted = seen((await AppliedState.over(backend.reopen())).state);
    expect(restarted).toBe(`${keys} keys at ${keys + 1}, leased`);
    for (const turn of turns.splice(0)) turn();
  }
  expect(count).toBeGreaterThan(keys / 5);
  expect(seen(state)).toBe(`1 keys at ${keys + 3}, revoked`);
  backend.commitNow();
  expect(seen((await AppliedState.over(backend.reopen())).state)).toBe(`1 keys at ${keys + 3}, revoked`);
});

it('a member that catches up applies many small entries in many turns', async () => {
  const { state } = await AppliedState.over(new MemoryBackend());
  const turns: (() => void)[] = [];
  let nowMs = 0;
  // Each look at the clock takes 0.1 ms, and there are two for each entry.
  const clock = Object.assign(new ManualClock(), { monotonicMs: () => (nowMs += 0.1) });
  const schedule = (callback: () => void) => void turns.push(callback);
  let held: readonly Entry[] = Array.from({ length: 1_000 }, (_, n) => ({ ...put(`k${n}`, 0n), index: n + 1 }));
  const apply = (): void => {
    held = held.slice(committed.apply(held));
  };
  const committed = new CommittedEntries({ clock, metrics: unmeasured, logger: silentLogger, schedule }, state, {
    ...nobody,
    slices: new Slices({ clock, schedule }),
    resume: apply,
  });
  committed.pace.isServing = true;

  let longestMs = 0;
  for (let turn: (() => void) | undefined = apply; turn !== undefined; turn = turns.shift()) {
    const begunMs = nowMs;
    turn();
    longestMs = Math.max(longestMs, nowMs - begunMs);
  }
  expect(seen(state)).toBe('1000 keys at 1001, revoked');
  expect(longestMs).toBeLessThan(20);
});
