/** The checks of linearizable reads notice leaders that answer too early, and only those. */
import { describe, expect, it } from 'vitest';
import { entryType, type Message, messageType, newMessage } from '../../src/etcd/proto/raftpb.ts';
import { ReadChecks } from './checks/read-checks.ts';

const entries = [{ type: entryType.normal, term: 0, index: 0, data: Buffer.from('question') }];
const question = newMessage(messageType.readIndex, 2n, 1n, { entries });
const heard = (from: bigint, to: bigint): Message => newMessage(messageType.heartbeatResp, from, to);
const answer = (from: bigint, term: number, index: number): Message =>
  newMessage(messageType.readIndexResp, from, 2n, { term, index, entries });

const tooEarly = 'a leader answers a read before a quorum has answered it';

/** Member 2 has asked when entry 5 was committed, and is the only one that member 1 has heard since. */
function asked() {
  const cluster = { nowMs: 10, voters: [1n, 2n, 3n] };
  const checks = new ReadChecks({
    nowMs: () => cluster.nowMs,
    committedIndex: () => 5,
    voters: () => cluster.voters,
  });
  checks.sending(question);
  cluster.nowMs = 20;
  checks.sending(heard(2n, 1n));
  const grow = (): void => {
    cluster.voters = [1n, 2n, 3n, 4n];
  };
  return { checks, grow };
}

describe('the checks of reads between members', () => {
  it('let a leader repeat its answer after the cluster has grown, but not give an older one', () => {
    const { checks, grow } = asked();
    checks.sending(answer(1n, 1, 5));
    grow();
    checks.sending(question);
    checks.sending(answer(1n, 1, 5));
    expect(() => checks.sending(answer(1n, 1, 4))).toThrow('a read may see entry 4, after 5 was committed');
  });

  it('notice a first answer without a quorum', () => {
    const { checks, grow } = asked();
    grow();
    expect(() => checks.sending(answer(1n, 1, 5))).toThrow(tooEarly);
  });

  it('let an answer leave after a change of the voters if a quorum had confirmed it before', () => {
    const { checks, grow } = asked();
    checks.received(heard(2n, 1n));
    grow();
    checks.sending(answer(1n, 1, 5));
    expect(() => checks.sending(answer(3n, 2, 5))).toThrow(tooEarly);
  });

  it('count by the voters of the time when an answer arrives, not when it was sent', () => {
    const { checks, grow } = asked();
    grow();
    checks.received(heard(2n, 1n));
    expect(() => checks.sending(answer(1n, 1, 5))).toThrow(tooEarly);
  });

  it('notice an answer without a quorum in a later term, from the same leader or another', () => {
    const { checks, grow } = asked();
    checks.sending(answer(1n, 1, 5));
    grow();
    expect(() => checks.sending(answer(3n, 2, 5))).toThrow(tooEarly);
    expect(() => checks.sending(answer(1n, 3, 5))).toThrow(tooEarly);
  });
});
