import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { adminOrdersSuffix } from '../../../src/etcd/admin-protocol.ts';
import { AdminBackend } from '../../../src/faults/etcd/admin-backend.ts';
import type { FaultProcesses, ProcessHandle } from '../../../src/faults/model/processes.ts';
import { scratchFolder } from '../../support/clusters/clusters.ts';

it('a disk and a clock are healed although a reload has removed their member, which obeys no old order when it returns', async () => {
  const adminSocket = join(scratchFolder(), 'etcd3.sock');
  const member = { name: 'etcd3', state: 'stopped', adminSocket } as ProcessHandle; // only what the backend reads
  let all = [member];
  const backend = new AdminBackend({ all: () => all } as unknown as FaultProcesses, async () => new Map());
  const slow = { slowMs: 1_000, error: null, isFull: false };
  const fast = { jumpMs: 0, strobeMs: 0, rate: 2 };
  const orders = () => JSON.parse(readFileSync(adminSocket + adminOrdersSuffix, 'utf8'));
  const inject = async () => [await backend.setDisk('etcd3', slow), await backend.setClock('etcd3', fast)];
  const heal = async () => [await backend.setDisk('etcd3', null), await backend.setClock('etcd3', null)];

  for (const after of [[], [{ ...member, adminSocket: null }]]) {
    expect(await inject()).toEqual([ok(undefined), ok(undefined)]);
    expect(orders()).toMatchObject({ disk: { syncDelayMs: 1_000 }, clock: fast });
    all = after;
    expect(await heal()).toEqual([ok(undefined), ok(undefined)]);
    expect(orders()).toMatchObject({ disk: null, clock: null });
    expect(await inject()).toMatchObject([{ ok: false }, { ok: false }]);
    all = [member];
  }
});
