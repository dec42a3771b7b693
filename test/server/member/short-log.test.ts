/** A leader sends a follower a database that has more entries than the snapshot that it names. */

import { beforeAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { putRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import {
  confChangeType,
  type Entry,
  emptyConfState,
  entryType,
  type Snapshot,
} from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import type { NewCluster } from '../../../src/server/cluster/bootstrap.ts';
import { formatId } from '../../../src/server/cluster/ids.ts';
import { memberJson } from '../../../src/server/cluster/member.ts';
import { encodeV2Store } from '../../../src/server/cluster/v2-store.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import { putMember } from '../../../src/server/storage/schema/cluster.ts';
import { saveSnapshotFile } from '../../../src/server/storage/snapshot/snapshot-files.ts';
import { Wal } from '../../../src/server/storage/wal/wal.ts';
import { SimDisk } from '../../simulator/world/disk.ts';
import { request } from '../../support/member/applied-state.ts';
import { encodePutRequest } from '../../support/member/kv-requests.ts';
import {
  layOutMember,
  leaderTerm,
  memberDisk,
  openSim,
  SimMember,
  simCluster,
  simConfig,
} from '../../support/member/sim-member.ts';

const lastIndex = 60;
/**
 * The index of the snapshot that the leader names, of a membership change that all members refuse, and of the last entry in its database.
 */
const named = 40;
const refusedAt = 42;
const databaseEnd = 43;

let config: EtcdConfig;
let cluster: NewCluster;
let log: Entry[];
let leader = 0n;
let database: Buffer;

beforeAll(async () => {
  config = await simConfig(['--snapshot-count=9', '--snapshot-catchup-entries=5']);
  cluster = await simCluster();
  leader = cluster.members.find(({ id }) => id !== cluster.memberId)?.id ?? 0n;
  log = [
    ...cluster.entries,
    { type: entryType.normal, term: leaderTerm, index: cluster.entries.length + 1, data: null },
  ];
  while (log.length < lastIndex) {
    const index = log.length + 1;
    log.push({ ...(index === refusedAt ? takenPeerUrl() : put(index)), term: leaderTerm, index });
  }
  database = await databaseAt(cluster, databaseEnd);
});

function put(number: number): Entry {
  const key = Buffer.from(`key ${number}`);
  return request(internalField.put, encodePutRequest(putRequest.create({ key, value: Buffer.from('value') })));
}

/** Makes the entry of a `member add` with a peer URL that another member already has. */
function takenPeerUrl(): Entry {
  const id = 0x77n;
  const peerUrls = cluster.members[0]?.peerUrls ?? [];
  const context = Buffer.from(memberJson({ id, name: '', peerUrls, clientUrls: [], isLearner: false }));
  const data = confChange.encode({ id: 5n, type: confChangeType.addNode, nodeId: id, context });
  return { type: entryType.confChange, term: leaderTerm, index: 0, data };
}

async function started(disk: SimDisk): Promise<SimMember> {
  const sim = await SimMember.start(disk, config, leader);
  if (!sim.ok) throw new Error(sim.error);
  return sim.value;
}

/** Opens the disk as a start does. */
async function opening(disk: SimDisk): Promise<OpenedMember> {
  const opened = await openSim(disk, config);
  if (!opened.ok) throw new Error(opened.error);
  await close(opened.value);
  return opened.value;
}

async function close({ state, wal }: OpenedMember): Promise<void> {
  await state.backend.close().catch(() => undefined);
  await wal.close().catch(() => undefined);
}

async function newDisk(founded: NewCluster, seed = 1): Promise<SimDisk> {
  const disk = new SimDisk(seededRandom(seed));
  await layOutMember(disk, config, founded);
  return disk;
}

async function databaseAt(founded: NewCluster, index: number): Promise<Buffer> {
  const sim = await started(await newDisk(founded));
  sim.append(log, founded.entries.length, index);
  expect(await sim.reaches(index)).toBe(true);
  const bytes = await sim.database();
  await sim.stop();
  return bytes;
}

function namedSnapshot(): Snapshot {
  const { members } = cluster;
  const confState = { ...emptyConfState, voters: members.map(({ id }) => id) };
  const data = encodeV2Store({ members, removed: [], version: null });
  return { data, metadata: { confState, index: named, term: leaderTerm } };
}

/** Starts a member that follows the leader and has received its database. */
async function installed(disk: SimDisk): Promise<SimMember> {
  const sim = await started(disk);
  sim.append(log, cluster.entries.length, 10);
  await sim.reaches(10);
  expect(await sim.sendSnapshot(namedSnapshot(), database)).toBe(true);
  expect(await sim.reaches(named)).toBe(true);
  return sim;
}

describe('a follower whose leader sends a database that is ahead of its snapshot', () => {
  it('starts again after it was killed, and goes on', async () => {
    const disk = await newDisk(cluster);
    const sim = await installed(disk);
    disk.crash();
    await sim.stop();
    disk.restart();
    const again = await started(disk);
    expect(again.member.appliedIndex()).toBe(databaseEnd);
    again.append(log, databaseEnd, lastIndex);
    expect(await again.reaches(lastIndex)).toBe(true);
    await again.stop();
  });

  it('knows no voter that was refused', async () => {
    const disk = await newDisk(cluster);
    const sim = await installed(disk);
    // The leader continues after the entry that it named, until it learns how far the follower is.
    sim.append(log, named, lastIndex);
    sim.append(log, databaseEnd, lastIndex);
    expect(await sim.reaches(lastIndex)).toBe(true);
    await sim.settle();
    await sim.stop();
    const opened = await opening(disk);
    // By now, this is the member's own snapshot.
    expect(opened.snapshot?.metadata.index).toBe(lastIndex);
    expect(opened.snapshot?.metadata.confState?.voters).toHaveLength(3);
  });
});

describe('a database that holds more than the log', () => {
  /** Makes a disk whose log ends with the snapshot that the leader named, or with entry `last` and one of the member's own snapshots. */
  async function diskWith(file: string, seed: number, last = cluster.entries.length): Promise<SimDisk> {
    const disk = await newDisk(cluster, seed);
    const options = { segmentBytes: 4096, zeroWindowBytes: 0, monotonicMs: () => 0 };
    const opened = await Wal.open(disk, '/data/member/wal', { index: 0, term: 0 }, options);
    if (!opened.ok) throw new Error(opened.error.message);
    const { wal } = opened.value;
    const save = (commit: number, entries: readonly Entry[]) =>
      new Promise((done) => wal.save({ term: leaderTerm, vote: leader, commit }, entries, true, done));
    await save(last, log.slice(cluster.entries.length, last));
    const snapshot = namedSnapshot();
    await saveSnapshotFile(disk, '/data/member/snap', snapshot);
    await wal.saveSnapshot(snapshot.metadata);
    await save(named, []);
    await wal.close();
    await saveFile(disk, `/data/member/snap/${file}`);
    return disk;
  }

  async function saveFile(disk: SimDisk, path: string): Promise<void> {
    const file = await disk.open(path, 'create');
    await file.writev([database], 0);
    await file.sync();
    await file.close();
    await disk.syncDirectory('/data/member/snap');
  }

  it.each([
    ['in its place', 'db'],
    ['not in its place yet', '0000000000000028.snap.db'],
  ])('is where the log goes on, whenever power fails: %s', { tags: 'slow' }, async (_, file) => {
    const whole = await diskWith(file, 0);
    const before = whole.operations;
    await opening(whole);
    const operations = whole.operations - before;
    expect(operations).toBeGreaterThan(10);
    for (let operation = 0; operation <= operations; operation++) {
      const disk = await diskWith(file, operation);
      disk.crashAt(disk.operations + operation);
      const first = await openSim(disk, config);
      disk.crash();
      if (first.ok) await close(first.value);
      disk.restart();
      const { state, snapshot, entries, hardState } = await opening(disk);
      expect(state.applied).toEqual({ index: databaseEnd, term: leaderTerm });
      expect(snapshot?.metadata).toMatchObject({ index: databaseEnd, term: leaderTerm });
      expect(entries).toEqual([]);
      expect(hardState).toEqual({ term: leaderTerm, vote: leader, commit: databaseEnd });
    }
    const sim = await started(whole);
    sim.append(log, databaseEnd, lastIndex);
    expect(await sim.reaches(lastIndex)).toBe(true);
    await sim.stop();
  });

  it('gives no vote to members of an earlier cluster that it still lists', async () => {
    const disk = await diskWith('db', 1);
    const backend = await memberDisk(disk).openDatabase('/data/member/snap/db');
    if (!backend.ok) throw new Error(backend.error);
    const id = 0x77n;
    putMember(
      backend.value,
      formatId(id),
      memberJson({ id, name: '', peerUrls: [], clientUrls: [], isLearner: false }),
    );
    backend.value.mark(databaseEnd, leaderTerm);
    await backend.value.commit();
    await backend.value.close();
    const { state, snapshot } = await opening(disk);
    expect(snapshot?.metadata.index).toBe(databaseEnd);
    expect(snapshot?.metadata.confState?.voters).toHaveLength(3);
    expect(state.confState.voters).toHaveLength(3);
  });

  it('is refused where the log had the entries once, which may have been acknowledged', async () => {
    const error = expect.stringMatching(/ends with 40: WAL files may be missing$/);
    expect(await openSim(await diskWith('db', 1, named), config)).toMatchObject({ ok: false, error });
    const disk = await newDisk(cluster);
    await saveFile(disk, '/data/member/snap/db');
    expect(await openSim(disk, config)).toMatchObject({ ok: false, error: expect.stringContaining('ends with 3: ') });
    expect(await openSim(disk, { ...config, forceNewCluster: true })).toMatchObject({
      error: expect.stringContaining('adjusted commit index is ahead of the last WAL entry'),
    });
  });
});
