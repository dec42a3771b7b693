import { describe, expect, it } from 'vitest';
import { type ConfState, type Entry, emptyConfState, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import { newCluster } from '../../../src/server/cluster/bootstrap.ts';
import { Membership } from '../../../src/server/cluster/membership.ts';
import { type AppliedMembers, type StandaloneLog, standaloneLog } from '../../../src/server/cluster/standalone.ts';

const members = [1n, 2n, 3n].map((id) => ({
  id,
  name: `m${id}`,
  peerUrls: [`http://m${id}:2380`],
  clientUrls: [],
  isLearner: false,
}));

function put(index: number): Entry {
  return { type: entryType.normal, term: 2, index, data: Buffer.from('x') };
}

function changes(entries: readonly Entry[]): unknown[] {
  return entries.map(({ index, term, data }) => {
    const { type, nodeId } = confChange.decode(data ?? Buffer.alloc(0));
    return [index, term, type, nodeId];
  });
}

/** Returns what the member 2 knows of this configuration after an entry. */
function at(applied: number, confState: ConfState): AppliedMembers {
  const listed = [...confState.voters, ...confState.learners].map((id) => {
    return {
      id,
      name: '',
      peerUrls: [`http://m${id}:2380`],
      clientUrls: [],
      isLearner: confState.learners.includes(id),
    };
  });
  const state = { clusterId: 1n, localId: 2n, members: listed, removed: [], version: null };
  return { applied, confState, membership: new Membership(state) };
}

function planned(...given: Parameters<typeof standaloneLog>): StandaloneLog {
  const log = standaloneLog(...given);
  if (!log.ok) throw new Error(log.error);
  return log.value;
}

describe('a member that goes on alone', () => {
  it('removes the others after what was committed, and gives up the rest', () => {
    const { entries } = newCluster(2n, members);
    const log = planned(at(0, emptyConfState), 0, [...entries, put(4), put(5), put(6)], {
      term: 2,
      vote: 2n,
      commit: 4,
    });
    expect(log.discarded).toBe(2);
    expect(changes(log.added)).toEqual([
      [5, 2, 1, 1n],
      [6, 2, 1, 3n],
    ]);
    expect(log.entries.map(({ index }) => index)).toEqual([1, 2, 3, 4, 5, 6]);
    expect(log.hardState).toEqual({ term: 2, vote: 2n, commit: 6 });
  });

  it('knows from a snapshot who took part, and adds itself first if nobody did', () => {
    const confState = { ...emptyConfState, voters: [1n, 3n], learners: [4n] };
    const log = planned(at(10, confState), 10, [put(11)], { term: 5, vote: 0n, commit: 11 });
    expect(changes(log.added)).toEqual([
      [12, 5, 0, 2n],
      [13, 5, 1, 1n],
      [14, 5, 1, 3n],
      [15, 5, 1, 4n],
    ]);
  });

  it('becomes a voter first if it was a learner, because a cluster must never be without voters', () => {
    const confState = { ...emptyConfState, voters: [1n], learners: [2n] };
    const log = planned(at(10, confState), 10, [], { term: 5, vote: 0n, commit: 10 });
    expect(changes(log.added)).toEqual([
      [11, 5, 0, 2n],
      [12, 5, 1, 1n],
    ]);
  });

  it('changes nothing where it is alone already', () => {
    const log = planned(at(10, { ...emptyConfState, voters: [2n] }), 10, [], { term: 5, vote: 2n, commit: 10 });
    expect(log).toMatchObject({ entries: [], added: [], discarded: 0, hardState: { commit: 10 } });
  });
});
