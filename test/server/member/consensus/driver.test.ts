import { describe, expect, it } from 'vitest';
import {
  type ConfState,
  emptyConfState,
  entryType,
  messageType,
  newMessage,
} from '../../../../src/etcd/proto/raftpb.ts';
import { DriverBench, lead } from '../../../support/faults/driver-bench.ts';

describe('the driver', () => {
  it('replays the committed log before anything else', () => {
    expect(new DriverBench(1n, [1n, 2n, 3n]).applied.map((entry) => entry.index)).toEqual([1, 2, 3]);
  });

  it('makes one save and one batch of entries of all proposals of a turn', () => {
    const bench = new DriverBench(1n, [1n]);
    lead(bench);
    for (const text of ['a', 'b', 'c']) bench.driver.propose(Buffer.from(text));
    bench.turn();
    expect(bench.saves.map((save) => save.entries.length)).toEqual([3]);
  });

  it('applies nothing before its own save is durable', () => {
    const bench = new DriverBench(1n, [1n]);
    lead(bench);
    const before = bench.applied.length;
    bench.driver.propose(Buffer.from('a'));
    bench.turn();
    expect(bench.applied).toHaveLength(before);
    bench.disk();
    expect(bench.applied).toHaveLength(before + 1);
  });

  it('votes only once the vote is durable', () => {
    const bench = new DriverBench(2n, [1n, 2n, 3n]);
    bench.driver.step(newMessage(messageType.vote, 1n, 2n, { term: 2, logTerm: 1, index: 3 }));
    bench.turn();
    expect(bench.sentOf(messageType.voteResp)).toEqual([]);
    expect(bench.saves.map((save) => [save.mustSync, save.hardState?.vote])).toEqual([[true, 1n]]);
    bench.disk();
    expect(bench.sentOf(messageType.voteResp).map((message) => message.reject)).toEqual([false]);
  });

  it('asks for votes only once its own term and vote are durable', () => {
    const bench = new DriverBench(1n, [1n, 2n, 3n]);
    bench.driver.update((raft) => raft.campaign());
    bench.turn();
    expect(bench.saves.map((save) => [save.mustSync, save.hardState?.term, save.hardState?.vote])).toEqual([
      [true, 2, 1n],
    ]);
    expect(bench.sentOf(messageType.vote)).toEqual([]);
    bench.disk();
    expect(bench.sentOf(messageType.vote).map((message) => message.to)).toEqual([2n, 3n]);
  });

  it('acknowledges entries only once they are durable, and sends its own on while they are not', () => {
    const bench = new DriverBench(1n, [1n, 2n, 3n]);
    bench.driver.update((raft) => raft.campaign());
    bench.turn();
    bench.disk();
    bench.driver.step(newMessage(messageType.voteResp, 2n, 1n, { term: 2 }));
    bench.turn();
    // The member leads now. It sends its empty entry while its own disk is still writing it.
    expect(bench.sentOf(messageType.app).map((message) => message.to)).toEqual([2n, 3n]);
    expect(bench.saves).toHaveLength(1);

    const follower = new DriverBench(3n, [1n, 2n, 3n]);
    const append = bench.sentOf(messageType.app).find((message) => message.to === 3n);
    if (append === undefined) throw new Error('nothing was sent to 3');
    follower.driver.step(append);
    follower.turn();
    expect(follower.sentOf(messageType.appResp)).toEqual([]);
    follower.disk();
    expect(follower.sentOf(messageType.appResp).map((message) => message.index)).toEqual([4]);
  });

  it('saves and acknowledges nothing after a snapshot before that is in place', async () => {
    const bench = new DriverBench(3n, [1n, 2n, 3n]);
    const snapshot = { data: null, metadata: { index: 10, term: 2, confState: confStateOf([1n, 2n, 3n]) } };
    bench.driver.step(newMessage(messageType.snap, 1n, 3n, { term: 2, snapshot }));
    bench.turn();
    const entry = { index: 11, term: 2, type: entryType.normal, data: Buffer.from('a') };
    bench.driver.step(
      newMessage(messageType.app, 1n, 3n, { term: 2, index: 10, logTerm: 2, entries: [entry], commit: 11 }),
    );
    bench.turn();
    expect(bench.installs.map((install) => [install.snapshot.metadata.index, install.hardState?.commit])).toEqual([
      [10, 10],
    ]);
    expect(bench.saves).toEqual([]);
    expect(bench.sentOf(messageType.appResp)).toEqual([]);
    bench.installs[0]?.done();
    await Promise.resolve();
    bench.turn();
    expect(bench.sentOf(messageType.appResp).map((message) => message.index)).toEqual([10]);
    expect(bench.saves.map((save) => save.entries.map(({ index }) => index))).toEqual([[11]]);
    bench.disk();
    expect(bench.sentOf(messageType.appResp).map((message) => message.index)).toEqual([10, 11]);
    bench.turn();
    expect(bench.applied.map(({ index }) => index)).toEqual([1, 2, 3, 11]);
  });

  it('writes the known commit index before it installs a snapshot, because a snapshot of its own may rely on it', () => {
    const bench = new DriverBench(3n, [1n, 2n, 3n]);
    const entries = [{ index: 4, term: 2, type: entryType.normal, data: null }];
    bench.driver.step(newMessage(messageType.app, 1n, 3n, { term: 2, index: 3, logTerm: 1, entries, commit: 3 }));
    bench.turn();
    bench.disk();
    bench.driver.step(newMessage(messageType.heartbeat, 1n, 3n, { term: 2, commit: 4 }));
    bench.turn();
    expect(bench.saves).toEqual([]);
    const snapshot = { data: null, metadata: { index: 10, term: 2, confState: confStateOf([1n, 2n, 3n]) } };
    bench.driver.step(newMessage(messageType.snap, 1n, 3n, { term: 2, snapshot }));
    bench.driver.tick();
    expect([bench.saves.map((save) => save.hardState?.commit), bench.installs]).toEqual([[4], []]);
    bench.turn();
    expect(bench.installs.map((install) => install.hardState?.commit)).toEqual([10]);
  });

  it.each(['at once', 'when the database has room again'])(
    'tells followers of a commit before it applies it %s',
    (when) => {
      const bench = new DriverBench(1n, [1n, 2n, 3n]);
      bench.driver.update((raft) => raft.campaign());
      bench.turn();
      bench.disk();
      bench.driver.step(newMessage(messageType.voteResp, 2n, 1n, { term: 2 }));
      bench.turn();
      bench.disk();
      bench.mayApply = when === 'at once';
      for (const id of [2n, 3n]) bench.driver.step(newMessage(messageType.appResp, id, 1n, { term: 2, index: 4 }));
      bench.driver.propose(Buffer.from('a'));
      bench.turn();
      bench.disk();
      const told: bigint[] = [];
      bench.onApply = ({ index }) => {
        if (index === 5) told.push(...bench.sent.filter(({ commit }) => commit === 5).map(({ to }) => to));
      };
      bench.driver.step(newMessage(messageType.appResp, 2n, 1n, { term: 2, index: 5 }));
      bench.mayApply = true;
      bench.driver.resumeApplying();
      bench.turn();
      expect(told).toEqual([2n, 3n]);
    },
  );

  it('ends when a snapshot cannot be put in place', async () => {
    const bench = new DriverBench(3n, [1n, 2n, 3n]);
    const snapshot = { data: null, metadata: { index: 10, term: 2, confState: confStateOf([1n, 2n, 3n]) } };
    bench.driver.step(newMessage(messageType.snap, 1n, 3n, { term: 2, snapshot }));
    bench.turn();
    bench.installs[0]?.fail(new Error('no space'));
    await Promise.resolve();
    expect(bench.failures.map((error) => error.message)).toEqual(['no space']);
    expect(bench.sentOf(messageType.appResp)).toEqual([]);
  });

  it('does not sync for a commit index alone, and writes it with the next tick', () => {
    const bench = new DriverBench(1n, [1n]);
    lead(bench);
    bench.driver.propose(Buffer.from('a'));
    bench.turn();
    bench.disk();
    expect(bench.saves).toEqual([]);
    bench.driver.tick();
    expect(bench.saves.map((save) => [save.mustSync, save.entries.length, save.hardState?.commit])).toEqual([
      [false, 0, 3],
    ]);
  });

  it('keeps proposals while there is no leader, and gives back those that are taken back', () => {
    const bench = new DriverBench(1n, [1n]);
    bench.driver.propose(Buffer.from('early'));
    const late = Buffer.from('late');
    bench.driver.propose(late);
    bench.turn();
    expect(bench.driver.dropQueued(new Set([late, Buffer.from('unknown')]))).toEqual(new Set([late]));
    lead(bench);
    while (bench.saves.length > 0) bench.disk();
    expect(bench.applied.map((entry) => entry.data?.toString())).toContain('early');
    expect(bench.applied.map((entry) => entry.data?.toString())).not.toContain('late');
  });

  it('keeps proposals while the leader cannot be reached', () => {
    const bench = new DriverBench(1n, [1n, 2n, 3n]);
    bench.driver.step(newMessage(messageType.heartbeat, 2n, 1n, { term: 2 }));
    bench.turn();
    bench.reachesOthers = false;
    bench.driver.propose(Buffer.from('a'));
    bench.turn();
    expect(bench.sentOf(messageType.prop)).toEqual([]);
    bench.reachesOthers = true;
    bench.driver.tick();
    bench.turn();
    expect(bench.sentOf(messageType.prop).map(({ to }) => to)).toEqual([2n]);
  });

  it('never proposes what nobody waits for any more, though a leader appears in the same turn', () => {
    const bench = new DriverBench(1n, [1n]);
    const [given, kept] = [Buffer.from('given up'), Buffer.from('kept')];
    bench.driver.propose(given);
    bench.driver.propose(kept);
    bench.turn();
    bench.driver.withdraw(given);
    lead(bench);
    const proposedNow = Buffer.from('given up at once');
    bench.driver.propose(proposedNow);
    bench.driver.withdraw(proposedNow);
    bench.turn();
    while (bench.saves.length > 0) bench.disk();
    const applied = bench.applied.map((entry) => entry.data?.toString());
    expect(applied.filter((text) => text === 'kept' || text?.startsWith('given up'))).toEqual(['kept']);
  });

  it('stops for good when the disk fails', () => {
    const bench = new DriverBench(1n, [1n]);
    lead(bench);
    const before = bench.applied.length;
    bench.driver.propose(Buffer.from('a'));
    bench.turn();
    bench.disk(new Error('EIO'));
    expect(bench.failures.map((error) => error.message)).toEqual(['EIO']);
    bench.driver.propose(Buffer.from('b'));
    bench.turn();
    expect(bench.saves).toEqual([]);
    expect(bench.applied).toHaveLength(before);
  });
});

function confStateOf(voters: readonly bigint[]): ConfState {
  return { ...emptyConfState, voters };
}
