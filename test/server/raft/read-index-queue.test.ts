import { describe, expect, it } from 'vitest';
import { type Message, messageType, newMessage } from '../../../src/etcd/proto/raftpb.ts';
import { ReadIndexQueue } from '../../../src/server/raft/read-index-queue.ts';

const context = (text: string) => Buffer.from(text);
const question = (text: string): Message =>
  newMessage(messageType.readIndex, 2n, 1n, { entries: [{ type: 0, term: 0, index: 0, data: context(text) }] });

describe('questions for a read index', () => {
  it('that were answered keep their answer when they come again, and confirm nobody else', () => {
    const queue = new ReadIndexQueue();
    queue.add(question('x'), 5);
    expect(queue.answeredIndex(context('x'))).toBeNull();
    expect(queue.takeThrough(context('x')).map(({ index }) => index)).toEqual([5]);
    queue.add(question('y'), 7);
    expect(queue.answeredIndex(context('x'))).toBe(5);
    // This is a late answer to the heartbeat that carried x.
    expect(queue.acknowledge(2n, context('x')).size).toBe(0);
    expect(queue.takeThrough(context('x'))).toEqual([]);
    queue.clear();
    expect(queue.answeredIndex(context('x'))).toBeNull();
  });

  it('are remembered up to a limit, the oldest forgotten first', () => {
    const queue = new ReadIndexQueue();
    for (let i = 0; i <= 1024; i++) {
      queue.add(question(`q${i}`), i);
      queue.takeThrough(context(`q${i}`));
    }
    expect([0, 1, 1024].map((i) => queue.answeredIndex(context(`q${i}`)))).toEqual([null, 1, 1024]);
  });
});
