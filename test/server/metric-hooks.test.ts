/** What the metrics of a member show. The disk is simulated, and the leader is a list of entries. */
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import { confChangeType, emptyConfState } from '../../src/etcd/proto/raftpb.ts';
import type { NewCluster } from '../../src/server/cluster/bootstrap.ts';
import { formatId } from '../../src/server/cluster/ids.ts';
import { encodeV2Store } from '../../src/server/cluster/v2-store.ts';
import type { MemberMetrics } from '../../src/server/member/member-metrics.ts';
import { measureMember, memberMetrics } from '../../src/server/metric-hooks.ts';
import { type AllMetrics, createMetrics } from '../../src/server/metrics/scrape.ts';
import { SimDisk } from '../simulator/world/disk.ts';
import { confChange } from '../support/member/applied-state.ts';
import {
  heartbeatMs,
  layOutMember,
  leaderTerm,
  SimMember,
  simCluster,
  simConfig,
} from '../support/member/sim-member.ts';

let cluster: NewCluster;
let metrics: AllMetrics;
let sim: SimMember;

beforeEach(async () => {
  cluster = await simCluster();
  metrics = createMetrics({ mode: 'basic', features: [] });
  sim = await start(memberMetrics(metrics.etcd));
  measureMember(metrics.registry, metrics.etcd, sim.member);
});

afterEach(() => sim.stop());

async function start(counters?: MemberMetrics): Promise<SimMember> {
  const config = await simConfig([]);
  const disk = new SimDisk(seededRandom(1));
  await layOutMember(disk, config, cluster);
  const started = await SimMember.start(disk, config, others()[0] ?? 0n, counters);
  if (!started.ok) throw new Error(started.error);
  return started.value;
}

function others(): bigint[] {
  return cluster.members.map(({ id }) => id).filter((id) => id !== cluster.memberId);
}

/** Returns the samples of one metric family, without its name. */
function samples(name: string): string[] {
  return [...metrics.scrape().matchAll(new RegExp(`^${name}(.*)$`, 'gm'))].map(([, sample = '']) => sample.trim());
}

it('known peers are all members, this one included, and 0 once they are removed', async () => {
  const known = (id: bigint, value: number) =>
    `{Local="${formatId(cluster.memberId)}",Remote="${formatId(id)}"} ${value}`;
  const all = [cluster.memberId, ...others()];
  expect(samples('etcd_network_known_peers').sort()).toEqual(all.map((id) => known(id, 1)).sort());
  const removed = others()[1] ?? 0n;
  const index = cluster.entries.length + 1;
  const removal = { ...confChange(confChangeType.removeNode, removed), term: leaderTerm, index };
  sim.append([...cluster.entries, removal], index - 1, index);
  expect(await sim.reaches(index)).toBe(true);
  expect(samples('etcd_network_known_peers').sort()).toEqual(all.map((id) => known(id, id === removed ? 0 : 1)).sort());
});

it('a defragmentation shows while it runs', async () => {
  const finished = sim.member.defragment();
  expect(samples('etcd_disk_defrag_inflight')).toEqual(['1']);
  expect(await finished).toMatchObject({ ok: true });
  expect(samples('etcd_disk_defrag_inflight')).toEqual(['0']);
});

it('a snapshot of the leader shows while it is put in place', async () => {
  const index = cluster.entries.length + 1;
  const donor = await start();
  donor.append([...cluster.entries, { type: 0, term: leaderTerm, index, data: null }], index - 1, index);
  expect(await donor.reaches(index)).toBe(true);
  const database = await donor.database();
  await donor.stop();

  const { members } = cluster;
  const confState = { ...emptyConfState, voters: members.map(({ id }) => id) };
  const data = encodeV2Store({ members, removed: [], version: null });
  const { rename } = SimDisk.prototype;
  let whileRenamed: readonly string[] = [];
  const spy = vi.spyOn(SimDisk.prototype, 'rename').mockImplementation(function (this: SimDisk, from, to) {
    if (to.endsWith('/db')) whileRenamed = samples('etcd_server_snapshot_apply_in_progress_total');
    return rename.call(this, from, to);
  });
  onTestFinished(() => spy.mockRestore());
  expect(await sim.sendSnapshot({ data, metadata: { confState, index, term: leaderTerm } }, database)).toBe(true);
  expect(await sim.reaches(index)).toBe(true);
  expect(whileRenamed).toEqual(['1']);
  await sim.settle();
  expect(samples('etcd_server_snapshot_apply_in_progress_total')).toEqual(['0']);
});

it('heartbeats are late more than two intervals after the last one', async () => {
  await sim.lead();
  const beatAfter = async (elapsedMs: number) => {
    sim.pass(elapsedMs);
    sim.fire(heartbeatMs);
    await sim.settle();
    return samples('etcd_server_heartbeat_send_failures_total');
  };
  expect(await beatAfter(1000)).toEqual(['0']);
  expect(await beatAfter(2 * heartbeatMs)).toEqual(['0']);
  // There is one late heartbeat for each follower.
  expect(await beatAfter(2 * heartbeatMs + 1)).toEqual(['2']);
  expect(await beatAfter(heartbeatMs)).toEqual(['2']);
});
