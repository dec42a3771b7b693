import { describe, expect, it } from 'vitest';
import { type Message, messageType, newMessage } from '../../../src/etcd/proto/raftpb.ts';
import { Announcements } from '../../../src/server/peer/announcements.ts';
import { messageTypeName } from '../../../src/server/peer/peer.ts';
import { ManualClock } from '../../support/manual-clock.ts';

class Side {
  readonly clock = new ManualClock();
  hasClients = false;
  readonly announcements = new Announcements({
    clock: this.clock,
    afterAnswers: (callback) => this.#afterAnswers.push(callback),
    hasClients: () => this.hasClients,
    send: (message) => this.#sent.push(message),
  });
  readonly #afterAnswers: (() => void)[] = [];
  readonly #sent: Message[] = [];

  /** Ends the turn, and returns what was sent since the last call. */
  turn(): Message[] {
    for (const callback of this.#afterAnswers.splice(0)) callback();
    return this.sent();
  }

  sent(): Message[] {
    return this.#sent.splice(0);
  }
}

const entry = { type: 0, term: 1, index: 8, data: null } as const;
const announcement = (to = 2n) => newMessage(messageType.app, 1n, to, { term: 1, index: 7, commit: 7 });
const append = newMessage(messageType.app, 1n, 2n, { term: 1, index: 7, commit: 7, entries: [entry] });
const acknowledgement = newMessage(messageType.appResp, 2n, 1n, { term: 1, index: 7 });

/** Returns a leader whose announcement waits for a follower without clients. */
function waiting(): { leader: Side; follower: Side } {
  const [leader, follower] = [new Side(), new Side()];
  follower.announcements.send(acknowledgement);
  for (const message of follower.sent()) leader.announcements.received(message);
  leader.announcements.send(announcement());
  expect(leader.turn()).toEqual([]);
  return { leader, follower };
}

describe('the announcement of a commit', () => {
  it('reaches a real member in its turn, after the answers', () => {
    const leader = new Side();
    leader.announcements.received(acknowledgement);
    leader.announcements.send(announcement());
    expect([leader.sent(), leader.turn()]).toEqual([[], [announcement()]]);
  });

  it('reaches a follower with clients in its turn, while it waits for another', () => {
    const { leader } = waiting();
    const follower = new Side();
    follower.hasClients = true;
    follower.announcements.send({ ...acknowledgement, from: 3n });
    for (const message of follower.sent()) leader.announcements.received(message);
    leader.announcements.send(announcement(3n));
    expect(leader.turn()).toEqual([announcement(3n)]);
  });

  it('is left out if the next append comes soon, and the next one waits for its own time', async () => {
    const { leader } = waiting();
    await leader.clock.advance(9);
    leader.announcements.send(append);
    leader.announcements.send(announcement());
    await leader.clock.advance(9);
    expect(leader.turn()).toEqual([append]);
    await leader.clock.advance(1);
    expect(leader.sent()).toEqual([announcement()]);
  });

  it('is not left waiting if the follower says within its turn that it has no clients', () => {
    const [leader, follower] = [new Side(), new Side()];
    leader.announcements.send(announcement());
    follower.announcements.send(acknowledgement);
    for (const message of follower.sent()) leader.announcements.received(message);
    expect(leader.turn()).toEqual([announcement()]);
  });

  it('leaves as soon as the follower has a client', () => {
    const { leader, follower } = waiting();
    follower.announcements.clientCame();
    follower.announcements.clientCame();
    const told = follower.sent();
    for (const message of told) leader.announcements.received(message);
    expect([told, leader.sent()]).toEqual([[acknowledgement], [announcement()]]);
  });

  it.each([messageType.prop, messageType.readIndex].map((type) => [messageTypeName(type), type] as const))(
    'leaves at a %s of the follower',
    (_, type) => {
      const { leader } = waiting();
      leader.announcements.received(newMessage(type, 2n, 1n, { entries: [entry] }));
      expect(leader.sent()).toEqual([announcement()]);
    },
  );

  it('is not overtaken', () => {
    const { leader } = waiting();
    const handOver = newMessage(messageType.timeoutNow, 1n, 2n, { term: 1 });
    leader.announcements.send(handOver);
    expect(leader.sent()).toEqual([announcement(), handOver]);
  });
});
