/** --force-new-cluster with a database that is ahead of the entries that the log knows to be committed, and on a learner. */

import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { putRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type ConfChange, confChangeType, type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import type { NewCluster } from '../../../src/server/cluster/bootstrap.ts';
import { type MemberRecord, memberJson } from '../../../src/server/cluster/member.ts';
import { SimDisk } from '../../simulator/world/disk.ts';
import { request } from '../../support/member/applied-state.ts';
import { encodePutRequest } from '../../support/member/kv-requests.ts';
import {
  layOutMember,
  leaderTerm,
  openSim,
  SimMember,
  simCluster,
  simConfig,
} from '../../support/member/sim-member.ts';

it('keeps what the database holds, and is alone after it', async () => {
  const cluster = await simCluster();
  const log: Entry[] = [...cluster.entries];
  while (log.length < 12) {
    const put = putRequest.create({ key: Buffer.from(`k${log.length}`), value: Buffer.from('v') });
    log.push({ ...request(internalField.put, encodePutRequest(put)), term: leaderTerm, index: log.length + 1 });
  }
  const disk = new SimDisk(seededRandom(1));
  const config = await simConfig([]);
  await layOutMember(disk, config, cluster);
  const started = await SimMember.start(disk, config, cluster.members[0]?.id ?? 0n);
  if (!started.ok) throw new Error(started.error);
  started.value.append(log, cluster.entries.length, 10);
  expect(await started.value.reaches(10)).toBe(true);
  await started.value.database();
  // Nobody knows whether these entries are committed.
  started.value.append(log, 10, 12, 10);
  await started.value.settle();
  disk.crash();
  await started.value.stop();
  disk.restart();

  const before = await openSim(disk, config);
  if (!before.ok) throw new Error(before.error);
  expect(before.value.state.applied.index).toBe(10);
  expect(before.value.entries).toHaveLength(12);
  await before.value.state.backend.close();
  await before.value.wal.close();

  const alone = await SimMember.start(disk, await simConfig(['--force-new-cluster']), 0n);
  if (!alone.ok) throw new Error(alone.error);
  const { member } = alone.value;
  expect(member.members().map(({ id }) => id)).toEqual([cluster.memberId]);
  // The member leads at once. After what the database holds, the log has the two removals, the leader's first entry, and the member's
  // attributes.
  await alone.value.settle();
  expect(member.isLeader()).toBe(true);
  expect(member.store.index.liveKeys).toBe(7);
  expect(member.raftView()).toMatchObject({ lastIndex: 14, committed: 14 });
  await alone.value.stop();

  const again = await SimMember.start(disk, config, 0n);
  if (!again.ok) throw new Error(again.error);
  expect(again.value.member.members()).toHaveLength(1);
  await again.value.stop();
});

type Change = readonly [type: ConfChange['type'], member: MemberRecord];

/** Returns the disk of a member that has these committed changes in its log, and has not applied them yet. */
async function diskWith(cluster: NewCluster, changes: readonly Change[]): Promise<SimDisk> {
  const entries = changes.map(([type, member], i) => {
    const context = Buffer.from(memberJson(member));
    const data = confChange.encode({ id: 0n, type, nodeId: member.id, context });
    return { type: entryType.confChange, term: 1, index: i + 1, data };
  });
  const disk = new SimDisk(seededRandom(1));
  const hardState = { term: 1, vote: 0n, commit: entries.length };
  await layOutMember(disk, await simConfig([]), { ...cluster, entries, hardState });
  return disk;
}

/** Returns the member itself, as a learner, and a voter. */
function learnerAndVoter({ members, memberId }: NewCluster): [MemberRecord, MemberRecord] {
  const voter = members.find(({ id }) => id !== memberId);
  if (voter === undefined) throw new Error('there is no other member');
  return [{ ...voter, id: memberId, peerUrls: ['http://127.0.0.1:7001'], isLearner: true }, voter];
}

it('makes a learner the voter of its own cluster', async () => {
  const cluster = await simCluster();
  const [learner, voter] = learnerAndVoter(cluster);
  const { addNode, addLearnerNode } = confChangeType;
  const disk = await diskWith(cluster, [
    [addNode, voter],
    [addLearnerNode, learner],
  ]);
  for (const flags of [['--force-new-cluster'], []]) {
    const sim = await SimMember.start(disk, await simConfig(flags), 0n);
    if (!sim.ok) throw new Error(sim.error);
    await sim.value.lead();
    expect(sim.value.member.members()).toMatchObject([{ id: cluster.memberId, isLearner: false }]);
    await sim.value.stop();
  }
});

describe('leaves the log as it is', () => {
  const { addNode, addLearnerNode, updateNode, removeNode } = confChangeType;

  it.each<[string, string, (learner: MemberRecord, voter: MemberRecord) => readonly Change[]]>([
    [
      'of a removed member',
      'membership: ID removed',
      (self, voter) => [
        [addNode, voter],
        [addNode, self],
        [removeNode, self],
      ],
    ],
    [
      'of a learner that an update of its URLs has made look like a voter',
      'membership: can only promote a learner member',
      (learner, voter) => [
        [addNode, voter],
        [addLearnerNode, learner],
        [updateNode, { ...learner, isLearner: false }],
        // Refused, so Raft still has a learner.
        [addNode, { ...learner, isLearner: false }],
      ],
    ],
    [
      'that does not name the member, if another one has its URL',
      'membership: peerURL exists',
      (_, voter) => [[addNode, { ...voter, peerUrls: ['http://localhost:2380'] }]],
    ],
  ])('%s', async (_, reason, changes) => {
    const cluster = await simCluster();
    const logged = changes(...learnerAndVoter(cluster));
    const disk = await diskWith(cluster, logged);
    const alone = await openSim(disk, await simConfig(['--force-new-cluster']));
    expect(alone).toMatchObject({ ok: false, error: expect.stringContaining(reason) });
    const opened = await openSim(disk, await simConfig([]));
    if (!opened.ok) throw new Error(opened.error);
    expect(opened.value.entries).toHaveLength(logged.length);
    await opened.value.state.backend.close();
    await opened.value.wal.close();
  });
});
