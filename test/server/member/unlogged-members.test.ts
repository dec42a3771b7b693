/**
 * A database that lists members which the log does not name (yet), or lacks some that it names. Those of etcd 3.4 and 3.5 do after some
 * restores and kills.
 */
import { beforeEach, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { confChangeType, type Entry, emptyConfState, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import type { NewCluster } from '../../../src/server/cluster/bootstrap.ts';
import { formatId } from '../../../src/server/cluster/ids.ts';
import { memberJson } from '../../../src/server/cluster/member.ts';
import { encodeV2Store } from '../../../src/server/cluster/v2-store.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import type { Backend } from '../../../src/server/storage/backend/backend.ts';
import { forgetMember, putMember } from '../../../src/server/storage/schema/cluster.ts';
import { SimDisk } from '../../simulator/world/disk.ts';
import {
  layOutMember,
  leaderTerm,
  openSim,
  SimMember,
  simCluster,
  simConfig,
} from '../../support/member/sim-member.ts';

const fourth = { id: 0x77n, name: '', peerUrls: ['http://127.0.0.1:7004'], clientUrls: [], isLearner: false };

let config: EtcdConfig;
let cluster: NewCluster;
let leader = 0n;
let disk: SimDisk;
/** The founding entries, and some empty ones. */
let log: readonly Entry[];

beforeEach(async () => {
  config = await simConfig([]);
  cluster = await simCluster();
  leader = cluster.members.find(({ id }) => id !== cluster.memberId)?.id ?? 0n;
  disk = new SimDisk(seededRandom(1));
  log = [...cluster.entries, ...[4, 5, 6, 7, 8].map(emptyEntry)];
  await layOutMember(disk, config, cluster);
  const member = await started();
  member.append(log, cluster.entries.length, log.length);
  expect(await member.reaches(log.length)).toBe(true);
  await member.database();
  await member.stop();
});

function emptyEntry(index: number): Entry {
  return { type: entryType.normal, term: leaderTerm, index, data: null };
}

async function started(): Promise<SimMember> {
  const sim = await SimMember.start(disk, config, leader);
  if (!sim.ok) throw new Error(sim.error);
  return sim.value;
}

/** Adds the fourth member to the stopped member's database, and nowhere else. */
function listFourth<T>(then: (backend: Backend) => Promise<T>): Promise<T> {
  return change((backend) => putMember(backend, formatId(fourth.id), memberJson(fourth)), then);
}

/** Changes the stopped member's database, and nothing else. */
async function change<T>(edit: (backend: Backend) => void, then: (backend: Backend) => Promise<T>): Promise<T> {
  const opened = await openSim(disk, config);
  if (!opened.ok) throw new Error(opened.error);
  const { state, wal } = opened.value;
  edit(state.backend);
  state.markAgain();
  await state.backend.commit();
  const result = await then(state.backend);
  await state.backend.close();
  await wal.close();
  return result;
}

const voters = () => cluster.members.map(({ id }) => id);

it('gives them no vote, and forgets them', async () => {
  await listFourth(async () => undefined);
  const sim = await started();
  expect(sim.member.members().map(({ id }) => id)).toEqual(voters());
  expect(sim.member.raftVoters()).toEqual(voters());
  await sim.stop();
});

it('adds a member when the log does, although the database lists it already', async () => {
  await listFourth(async () => undefined);
  const sim = await started();
  await addFourth(sim);
  expect(sim.member.members().map(({ id }) => id)).toContain(fourth.id);
  expect(sim.member.raftVoters()).toContain(fourth.id);
  await sim.stop();
});

/** Appends and applies the entry that adds the fourth member. */
async function addFourth(sim: SimMember): Promise<void> {
  const context = Buffer.from(memberJson(fourth));
  const data = confChange.encode({ id: 5n, type: confChangeType.addNode, nodeId: fourth.id, context });
  const addition = { type: entryType.confChange, term: leaderTerm, index: log.length + 1, data };
  sim.append([...log, addition], log.length, addition.index);
  expect(await sim.reaches(addition.index)).toBe(true);
}

/** Starts a new member that gets a database with a snapshot of the three founders at this index. */
async function receiving(database: Buffer, index: number): Promise<SimMember> {
  disk = new SimDisk(seededRandom(1));
  await layOutMember(disk, config, cluster);
  const sim = await started();
  const metadata = { confState: { ...emptyConfState, voters: voters() }, index, term: leaderTerm };
  const data = encodeV2Store({ members: cluster.members, removed: [], version: null });
  expect(await sim.sendSnapshot({ data, metadata }, database)).toBe(true);
  expect(await sim.reaches(log.length)).toBe(true);
  return sim;
}

async function copyOf(backend: Backend): Promise<Buffer> {
  const snapshot = await backend.snapshot();
  const chunks: Uint8Array[] = [];
  for await (const chunk of snapshot.chunks()) chunks.push(Uint8Array.from(chunk));
  snapshot.release();
  return Buffer.concat(chunks);
}

it.each([
  ['a database that the leader has sent', 0],
  ['one that is ahead of the snapshot', 2],
])('goes by the leader’s snapshot for %s', async (_, ahead) => {
  const sim = await receiving(await listFourth(copyOf), log.length - ahead);
  expect(sim.member.members().map(({ id }) => id)).toEqual(voters());
  await sim.stop();
  const again = await started();
  expect(again.member.raftVoters()).toEqual(voters());
  await again.stop();
});

it('knows a member that was added after the snapshot, but before the end of the database that came with it', async () => {
  const leading = await started();
  await addFourth(leading);
  const database = await leading.database();
  await leading.stop();
  const sim = await receiving(database, log.length);
  expect(sim.member.members().map(({ id }) => id)).toContain(fourth.id);
  expect(sim.member.raftVoters()).toContain(fourth.id);
  await sim.stop();
});

it('finds members that the database lacks in the snapshot of the log', async () => {
  const sim = await receiving(await listFourth(copyOf), log.length);
  await sim.stop();
  await change(
    (backend) => {
      for (const id of voters()) forgetMember(backend, formatId(id));
    },
    async () => undefined,
  );
  const again = await started();
  expect(again.member.members().map(({ id }) => id)).toEqual(voters());
  expect(again.member.raftVoters()).toEqual(voters());
  await again.stop();
});
