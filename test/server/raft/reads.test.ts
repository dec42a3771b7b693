import { expect, test } from 'vitest';
import { messageType } from '../../../src/etcd/proto/raftpb.ts';
import { Cluster } from './harness/cluster.ts';

test('the reads of one turn share a round of heartbeats, and each goes back to the node that has asked', () => {
  const cluster = Cluster.led(3);
  cluster.raft(2).readIndex(Buffer.from('b'));
  for (const message of cluster.raft(2).flush().messages) cluster.raft(1).receive(message);
  cluster.read(1, 'a');
  expect([cluster.reads, cluster.sentOf(messageType.heartbeat).length]).toEqual([['a at 2', 'b at 2'], 2]);
});

test('a leader that was deposed without knowing answers no read', () => {
  const cluster = Cluster.led(3);
  cluster.isolate(1);
  cluster.elect(2);
  cluster.read(1, 'a');
  cluster.isolate();
  cluster.tick(1);
  expect([cluster.reads, cluster.roles[0]]).toEqual([[], 'follower 3']);
});

test('late answers to an earlier round confirm no read, even one with the same context', () => {
  const cluster = Cluster.led(3);
  cluster.read(1, 'a');
  const late = cluster.sentOf(messageType.heartbeatResp);
  cluster.isolate(1);
  cluster.read(1, 'a');
  for (const answer of late) cluster.raft(1).receive(answer);
  cluster.forge('heartbeatResp', 2, 1, { term: 2, context: Buffer.from('not ours') });
  expect(cluster.reads).toEqual(['a at 2']);
});

test('the next heartbeat makes up for lost ones', () => {
  const cluster = Cluster.led(3);
  cluster.isolate(1);
  for (const context of ['a', 'b']) cluster.read(1, context);
  cluster.isolate(3);
  cluster.tick(1);
  expect(cluster.reads).toEqual(['a at 2', 'b at 2']);
});

test('a new leader keeps reads until it has committed an entry of its term', () => {
  const cluster = new Cluster(3);
  cluster.loses = ({ type }) => type === messageType.app;
  cluster.campaign(1);
  cluster.read(1, 'a');
  cluster.tick(1);
  expect(cluster.reads).toEqual([]);
  cluster.isolate();
  cluster.tick(1);
  expect(cluster.reads).toEqual(['a at 2']);
});

test('the only voter answers by itself', () => {
  const cluster = Cluster.led(1);
  cluster.read(1, 'a');
  expect(cluster.reads).toEqual(['a at 2']);
});

test('a leader keeps 4,096 reads, and drops further ones', () => {
  const cluster = Cluster.led(3);
  for (let count = 0; count <= 4_096; count++) cluster.raft(1).readIndex(Buffer.from('a'));
  cluster.settle();
  cluster.read(1, 'b');
  expect([cluster.reads.length, cluster.reads.at(-1)]).toEqual([4_097, 'b at 2']);
});
