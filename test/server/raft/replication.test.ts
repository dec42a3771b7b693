import { describe, expect, test } from 'vitest';
import {
  type Entry,
  emptyConfState,
  entryType,
  type Message,
  messageType,
  newMessage,
} from '../../../src/etcd/proto/raftpb.ts';
import { Cluster } from './harness/cluster.ts';

const applied = (cluster: Cluster) => cluster.each(({ log }) => log.applied);
const entry = (index: number, term: number): Entry => ({ type: entryType.normal, index, term, data: null });
const appendsTo = (cluster: Cluster, id: number) =>
  cluster.sentOf(messageType.app, id).map(({ entries }) => entries.length);

describe('a proposal', () => {
  test('is applied everywhere without waiting for a heartbeat', () => {
    const cluster = Cluster.led(3);
    cluster.propose(1);
    expect(applied(cluster)).toEqual([3, 3, 3]);
    expect(appendsTo(cluster, 2)).toEqual([1, 0]);
  });

  test('goes from a follower to its leader without a term, and is refused without a leader', () => {
    const cluster = Cluster.led(3);
    cluster.propose(2);
    expect(cluster.sentOf(messageType.prop)).toMatchObject([{ from: 2n, to: 1n, term: 0 }]);
    expect(applied(cluster)).toEqual([3, 3, 3]);
    cluster.raft(2).forgetLeader();
    expect(cluster.raft(2).propose([Buffer.from('a')])).toBe(false);
  });

  test('is committed by the disks of a quorum, and applied only where it is on disk', () => {
    const cluster = Cluster.led(3);
    for (const id of [1, 2]) cluster.node(id).isDiskStalled = true;
    cluster.propose(1);
    expect(cluster.raft(1).log.committed).toBe(2);
    cluster.node(2).isDiskStalled = false;
    cluster.settle();
    expect([cluster.raft(1).log.committed, applied(cluster)]).toEqual([3, [2, 3, 3]]);
  });
});

describe('a leader', () => {
  test('sends what is proposed together in one message, up to the size of a message', () => {
    const cluster = Cluster.led(3, { maxSizePerMsg: 250 });
    cluster.raft(1).propose([100, 100, 100, 1000].map((bytes) => Buffer.alloc(bytes)));
    cluster.settle();
    expect(appendsTo(cluster, 2)).toEqual([2, 1, 1, 0]);
  });

  test('stops sending entries at a full window, but not commits, and asks again after a heartbeat', () => {
    const cluster = Cluster.led(3, { maxInflightMsgs: 2 });
    cluster.loses = ({ from }) => from === 3n;
    cluster.propose(1, 4);
    expect([appendsTo(cluster, 3), applied(cluster)]).toEqual([
      [1, 0, 1, 0],
      [6, 6, 4],
    ]);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([6, 6, 6]);
  });

  test('limits the bytes in flight, and frees them after an acknowledgement or a loss', () => {
    const cluster = Cluster.led(3, { maxSizePerMsg: 1, maxInflightBytes: 250 });
    cluster.isolate(3);
    cluster.raft(1).propose(Array.from({ length: 10 }, () => Buffer.alloc(100)));
    cluster.settle();
    expect(appendsTo(cluster, 3)).toEqual([1, 1, 1, 0]);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([12, 12, 12]);
  });

  test('sends one append at a time to a follower that it could not reach', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.raft(1).reportUnreachable(3n);
    cluster.propose(1, 3);
    cluster.tick(1, 3);
    expect(appendsTo(cluster, 3)).toEqual([1]);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([5, 5, 5]);
  });

  test('replaces a long run of entries that were never committed after a single rejection', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(1);
    cluster.propose(1, 20);
    cluster.elect(2);
    cluster.propose(2, 10);
    cluster.crash(2);
    cluster.isolate();
    cluster.sent.length = 0;
    cluster.elect(3);
    expect(applied(cluster)).toEqual([14, 14, 14]);
    expect(cluster.sent.filter(({ type, reject }) => type === messageType.appResp && reject)).toMatchObject([
      { from: 1n, index: 13, rejectHint: 13, logTerm: 2 },
    ]);
  });

  test('follows the hint of etcd 3.4, which has no term', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.propose(1, 5);
    cluster.forge('appResp', 3, 1, { term: 2, index: 7, reject: true, rejectHint: 4 });
    expect(cluster.sentOf(messageType.app, 3).at(-1)?.index).toBe(4);
  });

  test('does not commit an entry of an earlier term by counting, as in figure 8', () => {
    const cluster = Cluster.led(3, { maxSizePerMsg: 1 });
    cluster.isolate(1);
    cluster.propose(1);
    cluster.crash(1);
    cluster.loses = ({ entries }) => entries.some(({ term }) => term === 3);
    cluster.elect(1);
    cluster.forge('appResp', 2, 1, { term: 3, index: 3, reject: true, rejectHint: 2, logTerm: 2 });
    expect([cluster.raft(1).leadership?.matchOf(2n), cluster.raft(1).log.committed]).toEqual([3, 2]);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([4, 4, 4]);
  });

  test('asks a follower that has lost its log once in a tick, and goes on when the log is back', () => {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.raft(1).reportUnreachable(3n);
    cluster.propose(1);
    for (let answers = 0; answers < 5; answers++) {
      cluster.forge('appResp', 3, 1, { term: 2, index: 2, reject: true });
      cluster.forge('heartbeatResp', 3, 1, { term: 2 });
    }
    expect(appendsTo(cluster, 3)).toEqual([1, 0]);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([3, 3, 3]);
  });
});

describe('a follower', () => {
  const acknowledged = (cluster: Cluster) => cluster.sentOf(messageType.appResp).map(({ index }) => index);

  test('acknowledges and commits only the entries that an append has shown to be those of the leader', () => {
    const cluster = new Cluster(3);
    cluster.isolate(2);
    cluster.forge('app', 1, 2, { term: 2, index: 1, logTerm: 1, entries: [entry(2, 2), entry(3, 2), entry(4, 2)] });
    cluster.forge('app', 3, 2, { term: 3, index: 1, logTerm: 1, entries: [entry(2, 2)], commit: 4 });
    cluster.forge('app', 3, 2, { term: 3, index: 1, logTerm: 1, commit: 4 });
    expect(acknowledged(cluster)).toEqual([4, 2, 2]);
    expect(cluster.raft(2).log).toMatchObject({ committed: 2, lastIndex: 4 });
  });

  test('does not take the end of a save for that of the entries which have replaced it', () => {
    const raft = new Cluster(3).raft(2);
    const append = { index: 1, logTerm: 1 };
    raft.receive(newMessage(messageType.app, 1n, 2n, { ...append, term: 2, entries: [entry(2, 2)] }));
    raft.flush();
    raft.receive(newMessage(messageType.app, 3n, 2n, { ...append, term: 3, commit: 2, entries: [entry(2, 3)] }));
    raft.flush();
    raft.saved();
    expect([raft.toApply(), raft.flush().messages.map(({ to }) => to)]).toEqual([[], [1n]]);
    raft.saved();
    expect([raft.toApply(), raft.flush().messages.map(({ to }) => to)]).toEqual([[entry(2, 3)], [3n]]);
  });

  test('stops if its leader commits entries that it has lost', () => {
    expect(() => new Cluster(3).forge('heartbeat', 1, 2, { term: 2, commit: 5 })).toThrow(
      'tocommit(5) is out of range [lastIndex(1)]',
    );
  });
});

describe('a snapshot', () => {
  /** Returns a cluster in which node 3 lacks entries that the leader has compacted. */
  function behind(): Cluster {
    const cluster = Cluster.led(3);
    cluster.isolate(3);
    cluster.raft(1).reportUnreachable(3n);
    cluster.propose(1, 3);
    cluster.node(1).compact(0);
    return cluster;
  }

  test('goes only to a follower that answers, and the log continues after it', () => {
    const cluster = behind();
    cluster.tick(1, 3);
    expect(cluster.sentOf(messageType.snap)).toEqual([]);
    cluster.isolate();
    cluster.tick(1);
    cluster.propose(1);
    expect([cluster.sentOf(messageType.snap).length, applied(cluster)]).toEqual([1, [6, 6, 6]]);
  });

  test('is sent again after a failure and a heartbeat, and not because of late answers', () => {
    const cluster = behind();
    cluster.loses = ({ type }) => type === messageType.snap;
    cluster.tick(1, 3);
    cluster.forge('appResp', 3, 1, { term: 2, index: 2 });
    cluster.forge('appResp', 3, 1, { term: 2, index: 4, reject: true, rejectHint: 2, logTerm: 2 });
    cluster.raft(1).reportSnapshot(3n, false);
    cluster.settle();
    expect(cluster.sentOf(messageType.snap)).toHaveLength(1);
    cluster.isolate();
    cluster.tick(1);
    expect(applied(cluster)).toEqual([5, 5, 5]);
  });

  test('is not sent again while the follower installs it, and that one does not campaign meanwhile', () => {
    const cluster = behind();
    cluster.node(3).isDiskStalled = true;
    cluster.isolate();
    cluster.tick(1);
    cluster.raft(1).reportSnapshot(3n, true);
    cluster.propose(1);
    cluster.tick(1, 3);
    cluster.campaign(3);
    expect([cluster.sentOf(messageType.snap).length, cluster.roles[2], applied(cluster)[2]]).toEqual([
      1,
      'follower 2',
      2,
    ]);
    cluster.node(3).isDiskStalled = false;
    cluster.settle();
    expect(applied(cluster)).toEqual([6, 6, 6]);
  });

  test.each([
    ['is committed already', 1, 1, [1n, 2n, 3n], 1],
    ['is in the log', 2, 2, [1n, 2n, 3n], 2],
    ['is of a cluster without this node', 9, 2, [1n, 3n], 1],
  ])('that %s leaves the log as it is, and is answered with the commit index', (_, index, term, voters, commit) => {
    const cluster = new Cluster(3);
    cluster.isolate(2);
    cluster.forge('app', 1, 2, { term: 2, index: 1, logTerm: 1, entries: [entry(2, 2), entry(3, 2)] });
    const metadata = { index, term, confState: { ...emptyConfState, voters } };
    cluster.forge('snap', 1, 2, { term: 2, snapshot: { data: null, metadata } });
    expect([cluster.sent.at(-1)?.index, cluster.raft(2).log.lastIndex]).toEqual([commit, 3]);
  });
});

test.each<[string, keyof typeof messageType, Partial<Message>]>([
  ['an append with a gap', 'app', { index: 2, logTerm: 2, entries: [entry(4, 2)] }],
  ['an append with a gap inside', 'app', { index: 2, logTerm: 2, entries: [entry(3, 2), entry(5, 2)] }],
  ['an append whose terms fall', 'app', { index: 2, logTerm: 2, entries: [entry(3, 1)] }],
  ['an append from the future', 'app', { index: 2, logTerm: 2, entries: [entry(3, 8)] }],
  ['a heartbeat without a term', 'heartbeat', { term: 0 }],
  ['a read without a context', 'readIndex', {}],
  ['a snapshot that is missing', 'snap', {}],
  ['a change that cannot be read', 'prop', { entries: [{ ...entry(0, 0), type: 1, data: Uint8Array.of(0x22, 9) }] }],
  ['a change of an unknown kind', 'prop', { entries: [{ ...entry(0, 0), type: 1, data: Uint8Array.of(0x10, 9) }] }],
  ['a joint change', 'prop', { entries: [{ ...entry(0, 0), type: entryType.confChangeV2 }] }],
])('%s is reported, and changes nothing', (_, type, rest) => {
  const cluster = Cluster.led(3);
  cluster.forge(type, 2, 1, { term: 7, ...rest });
  expect([cluster.roles[0], cluster.sent, cluster.node(1).events.has('malformed')]).toEqual(['leader 2', [], true]);
});
