/**
 * Runs a follower that takes snapshots, purges, and receives and installs its leader's databases, on a disk that fails. Reports what is
 * wrong with the state that a restart finds.
 */

import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { putRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type ConfState, type Entry, emptyConfState, type Snapshot } from '../../../src/etcd/proto/raftpb.ts';
import type { NewCluster } from '../../../src/server/cluster/bootstrap.ts';
import { encodeV2Store } from '../../../src/server/cluster/v2-store.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import { BoltDb } from '../../../src/server/storage/bolt/db.ts';
import { SimDisk, type SimDiskOptions } from '../../simulator/world/disk.ts';
import { AppliedState, request } from '../../support/member/applied-state.ts';
import { check } from '../../support/member/bolt-check.ts';
import {
  encodeCompactionRequest,
  encodeDeleteRangeRequest,
  encodePutRequest,
} from '../../support/member/kv-requests.ts';
import { MemoryBackend } from '../../support/member/memory-backend.ts';
import {
  layOutMember,
  leaderTerm,
  openSim,
  SimMember,
  simCluster,
  simConfig,
} from '../../support/member/sim-member.ts';

const lastIndex = 90;
/**
 * Where the leader's databases end, and which entries their snapshots name. A leader that has just started may have a database that is
 * ahead of its snapshot.
 */
const sentAt = [
  { index: 40, named: 40 },
  { index: 70, named: 66 },
] as const;
const purgeIntervalMs = 30_000;

interface Leader {
  readonly cluster: NewCluster;
  readonly id: bigint;
  readonly log: readonly Entry[];
  /** The HashKV after each entry. */
  readonly hashes: readonly number[];
  readonly confState: ConfState;
  readonly snapshots: readonly SentDatabase[];
}

interface SentDatabase {
  readonly snapshot: Snapshot;
  readonly database: Buffer;
  /** The index of the last entry in the database. */
  readonly index: number;
}

const flags = ['--snapshot-count=9', '--snapshot-catchup-entries=5', '--max-wals=2', '--max-snapshots=2'];

/** What all runs share. */
export interface World {
  readonly config: EtcdConfig;
  readonly leader: Leader;
}

export async function makeWorld(): Promise<World> {
  return { config: await simConfig(flags), leader: await makeLeader() };
}

async function makeLeader(): Promise<Leader> {
  const cluster = await simCluster();
  const log: Entry[] = cluster.entries.map((entry) => entry);
  log.push({ type: 0, term: leaderTerm, index: log.length + 1, data: null });
  while (log.length < lastIndex) log.push({ ...operation(log.length), term: leaderTerm, index: log.length + 1 });
  const id = cluster.members.find((member) => member.id !== cluster.memberId)?.id ?? 0n;
  const confState = { ...emptyConfState, voters: cluster.members.map((member) => member.id) };
  const snapshots = await databasesOf(cluster, id, log, confState);
  return { cluster, id, log, hashes: await hashesOf(log), confState, snapshots };
}

/** Makes puts, some of them large, deletions, and two compactions. */
function operation(number: number): Entry {
  const key = Buffer.from(`key ${number % 11}`);
  if (number % 10 === 9)
    return request(
      internalField.deleteRange,
      encodeDeleteRangeRequest({ key, rangeEnd: Buffer.from('key 3'), prevKv: false }),
    );
  if (number === 30 || number === 60)
    return request(internalField.compaction, encodeCompactionRequest({ revision: number - 12, physical: false }));
  const value = Buffer.alloc(number % 7 === 0 ? 1500 : 40, 65 + (number % 26));
  return request(internalField.put, encodePutRequest(putRequest.create({ key, value })));
}

async function hashesOf(log: readonly Entry[]): Promise<number[]> {
  const backend = new MemoryBackend();
  const calm = await AppliedState.over(backend);
  const hash = () => {
    backend.commitNow();
    const hashed = calm.state.store.hashKv(0);
    return hashed.ok ? hashed.value.hash : -1;
  };
  const hashes = [hash()];
  for (const entry of log) {
    calm.apply(entry);
    hashes.push(hash());
  }
  return hashes;
}

async function databasesOf(
  cluster: NewCluster,
  id: bigint,
  log: readonly Entry[],
  confState: ConfState,
): Promise<Leader['snapshots']> {
  const disk = new SimDisk(seededRandom(1));
  const calm = await simConfig([]);
  await layOutMember(disk, calm, cluster);
  const donor = await SimMember.start(disk, calm, id);
  if (!donor.ok) throw new Error(donor.error);
  const snapshots: SentDatabase[] = [];
  let from = cluster.entries.length;
  for (const { index, named } of sentAt) {
    donor.value.append(log, from, index);
    if (!(await donor.value.reaches(index))) throw new Error(`the donor stops before ${index}`);
    from = index;
    const data = encodeV2Store({ members: cluster.members, removed: [], version: null });
    const snapshot = { data, metadata: { confState, index: named, term: leaderTerm } };
    snapshots.push({ snapshot, database: await donor.value.database(), index });
  }
  await donor.value.stop();
  return snapshots;
}

export interface Trouble {
  readonly type: 'crash' | 'error';
  readonly operation: number;
}

export interface Life {
  /** Empty if nothing is wrong. */
  readonly fault: string;
  readonly operations: number;
}

/**
 * Runs the follower until the trouble or to the end, then cuts the power, and judges what a restart finds. With `again`, power fails a
 * second time, that many operations after the restart.
 */
export async function live(
  world: World,
  seed: number,
  trouble: Trouble | null,
  { again = null, ...diskOptions }: SimDiskOptions & { readonly again?: number | null } = {},
): Promise<Life> {
  const { config, leader } = world;
  const diskSeed = seed * 1009 + (trouble?.operation ?? 0);
  const disk = new SimDisk(seededRandom(diskSeed), { delay: someTurns(diskSeed + 1), ...diskOptions });
  await layOutMember(disk, config, leader.cluster);
  const begun = disk.operations;
  if (trouble?.type === 'crash') disk.crashAt(begun + trouble.operation);
  if (trouble?.type === 'error') disk.failAt(begun + trouble.operation, 'EIO');
  let acknowledged = await followAndCrash(world, disk);
  const operations = disk.operations - begun;
  disk.crash();
  disk.restart();
  if (again !== null) {
    disk.crashAt(disk.operations + again);
    acknowledged = Math.max(acknowledged, await catchUp(world, disk));
    disk.crash();
    disk.restart();
  }
  return { fault: await judge(world, disk, acknowledged), operations };
}

/** Waits for a random number of turns, so that operations overtake each other, as in a pool of threads. */
function someTurns(seed: number): () => Promise<void> {
  const random = seededRandom(seed);
  return async () => {
    for (let turns = random.below(20); turns > 0; turns--) await Promise.resolve();
  };
}

/** Follows the leader from the current state to the end, or until power fails. Returns the last index that was acknowledged. */
async function catchUp({ config, leader }: World, disk: SimDisk): Promise<number> {
  const started = await SimMember.start(disk, config, leader.id);
  if (!started.ok) return 0;
  const sim = started.value;
  sim.append(leader.log, sim.member.raftView().lastIndex, lastIndex);
  await sim.reaches(lastIndex);
  const { acknowledged } = sim;
  disk.crash();
  await sim.stop();
  return acknowledged;
}

/**
 * Starts on a prepared directory, and follows the leader's log for a while, and then gets its database, twice. Then power fails. Returns
 * the last index that was acknowledged.
 */
export async function followAndCrash({ config, leader }: World, disk: SimDisk): Promise<number> {
  const started = await SimMember.start(disk, config, leader.id);
  if (!started.ok) return leader.cluster.entries.length;
  const sim = started.value;
  await follow(sim, leader);
  const { acknowledged } = sim;
  // Cuts the power first, because a member that stops cleanly would still write what it has in memory.
  disk.crash();
  await sim.stop();
  return Math.max(acknowledged, leader.cluster.entries.length);
}

async function follow(sim: SimMember, leader: Leader): Promise<void> {
  let at = leader.cluster.entries.length;
  const [first, second] = leader.snapshots;
  const appendTo = async (last: number) => {
    while (at < last) {
      const next = Math.min(last, at + 4);
      sim.append(leader.log, at, next);
      at = next;
      if (at % 3 === 0 && !(await sim.reaches(at))) return false;
    }
    return sim.reaches(last);
  };
  const install = async (sent: typeof first) => {
    if (sent === undefined) return false;
    // The leader tries once more if sending failed, so this does the same.
    if (
      !(await sim.sendSnapshot(sent.snapshot, sent.database)) &&
      !(await sim.sendSnapshot(sent.snapshot, sent.database))
    )
      return false;
    at = sent.index;
    return sim.reaches(at);
  };
  if (!(await appendTo(32))) return;
  sim.fire(purgeIntervalMs);
  if (!(await install(first))) return;
  if (!(await appendTo(55))) return;
  sim.fire(purgeIntervalMs);
  if (!(await appendTo(58))) return;
  if (!(await install(second))) return;
  if (!(await appendTo(85))) return;
  sim.fire(purgeIntervalMs);
  await sim.settle();
}

/** Opens what is left on the disk, and then follows the leader to the end of its log. */
async function judge(world: World, disk: SimDisk, acknowledged: number): Promise<string> {
  const { config, leader } = world;
  const opened = await openSim(disk, config);
  if (!opened.ok) return opened.error;
  const { state, wal, snapshot, entries, hardState } = opened.value;
  const snapshotIndex = snapshot?.metadata.index ?? 0;
  const end = snapshotIndex + entries.length;
  const { index } = state.applied;
  await state.backend.commit();
  const hashed = state.store.hashKv(0);
  const hash = hashed.ok ? hashed.value.hash : -1;
  const members = state.membership.members().length;
  await state.backend.close();
  await wal.close();
  if (end < acknowledged) return `the log ends with ${end}, but ${acknowledged} was acknowledged`;
  if (hardState.commit < index || hardState.commit > end)
    return `commit ${hardState.commit}, applied ${index}, end ${end}`;
  if (index < snapshotIndex) return `the database ends at ${index}, the snapshot at ${snapshotIndex}`;
  if (hash !== leader.hashes[index]) return `not the state after entry ${index}`;
  if (index >= leader.cluster.members.length && members !== leader.cluster.members.length) return `${members} members`;
  return goOn(world, disk, end);
}

async function goOn({ config, leader }: World, disk: SimDisk, end: number): Promise<string> {
  const started = await SimMember.start(disk, config, leader.id);
  if (!started.ok) return started.error;
  const sim = started.value;
  sim.append(leader.log, end, lastIndex);
  const reached = await sim.reaches(lastIndex);
  await sim.settle();
  await sim.stop();
  if (sim.failure !== null) return sim.failure.message;
  if (!reached) return `stopped at ${sim.acknowledged}`;
  const reopened = await openSim(disk, config);
  if (!reopened.ok) return reopened.error;
  const { state, wal } = reopened.value;
  const hashed = state.store.hashKv(0);
  await state.backend.close();
  await wal.close();
  if (!hashed.ok || hashed.value.hash !== leader.hashes[state.applied.index]) return 'not the state of the leader';
  if (state.applied.index !== lastIndex) return `ends at ${state.applied.index}`;
  return filesOf(disk);
}

async function filesOf(disk: SimDisk): Promise<string> {
  const db = await BoltDb.open(disk, '/data/member/snap/db');
  const problems = await check(db);
  await db.close();
  if (problems.length > 0) return problems.join('; ');
  const names = await disk.list('/data/member/snap');
  const left = names.filter((name) => name !== 'db' && !name.endsWith('.snap'));
  return left.length === 0 ? '' : `left behind: ${left.join(' ')}`;
}
