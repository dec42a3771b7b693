import { expect, it, vi } from 'vitest';
import type { AdminMessage, AdminPush } from '../../../src/etcd/admin-protocol.ts';
import { entryType, messageType, newMessage } from '../../../src/etcd/proto/raftpb.ts';
import { MessageFeed } from '../../../src/server/admin/message-feed.ts';

const [self, other] = [1n, 0xabcn];

/** A feed, and what it has told. */
function newFeed(hasSubscribers = () => true) {
  const pushes: AdminPush[] = [];
  const feed = new MessageFeed({ hasSubscribers, tell: (push) => void pushes.push(push) });
  const told = async (): Promise<readonly AdminMessage[]> => {
    await new Promise((done) => setImmediate(done));
    return pushes.splice(0).flatMap((push) => (push.event === 'messages' ? push.messages : []));
  };
  return { feed, told, pushes };
}

it('tells what decides an election, with the silence before it and what faults did', async () => {
  const { feed, told } = newFeed();
  vi.useFakeTimers({ toFake: ['performance'] });
  feed.received(newMessage(messageType.heartbeat, other, self, { term: 2 }));
  vi.advanceTimersByTime(1_250);
  feed.sent(newMessage(messageType.preVote, self, other, { term: 3, logTerm: 2, index: 9 }), 'drop');
  vi.useRealTimers();
  feed.received(newMessage(messageType.preVoteResp, other, self, { term: 3, reject: true }));
  const [, request, answer] = await told();
  expect(request).toMatchObject({
    ...{ seen: 'sent', fate: 'lost', type: 'MsgPreVote', from: '1', to: 'abc', term: 3, logTerm: 2, index: 9 },
    silentMs: 1_250,
  });
  expect(answer).toMatchObject({ seen: 'received', fate: null, type: 'MsgPreVoteResp', reject: true, silentMs: null });
});

it('tells the first messages of each leader only, and nothing of what users wrote', async () => {
  const { feed, told } = newFeed();
  const entries = [{ type: entryType.normal, term: 2, index: 1, data: Buffer.from('secret') }];
  for (const term of [2, 3])
    for (let round = 0; round < 100; round++)
      feed.sent(newMessage(messageType.app, self, other, { term, entries, context: Buffer.from('secret') }), 'pass');
  const messages = await told();
  expect(messages.map(({ term }) => term)).toEqual([2, 2, 3, 3]);
  expect(messages[0]).toMatchObject({ entries: 1, contextBytes: 6 });
  expect(JSON.stringify(messages)).not.toContain('secret');
});

it('tells nothing while nobody asks, and counts what is too much', async () => {
  let hasSubscribers = false;
  const { feed, told, pushes } = newFeed(() => hasSubscribers);
  const vote = newMessage(messageType.vote, self, other, { term: 2 });
  feed.sent(vote, 'pass');
  expect(await told()).toEqual([]);
  hasSubscribers = true;
  for (let round = 0; round < 300; round++) feed.sent(vote, 'pass');
  await new Promise((done) => setImmediate(done));
  expect(pushes).toMatchObject([{ missed: 44 }]);
});
