import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { AdminLinkRule, CutMode } from '../../../src/etcd/admin-protocol.ts';
import { LinkFaults } from '../../../src/server/admin/link-faults.ts';
import type { Direction } from '../../../src/server/peer/held-messages.ts';
import { RequestFaults } from '../../../src/server/peer/request-faults.ts';
import { ManualClock } from '../../support/manual-clock.ts';

type Rules = readonly Partial<AdminLinkRule>[];

const whole: AdminLinkRule = {
  peer: '2',
  direction: 'out',
  cut: null,
  delayMs: 0,
  jitterMs: 0,
  loss: 0,
  messages: null,
};
const severed = (cut: CutMode): Rules => [{ cut }, { cut, direction: 'in' }];

function send(rules: Rules, direction: Direction = 'outgoing') {
  const clock = new ManualClock();
  const links = new LinkFaults({ below: () => 0 });
  links.setRules(rules.map((rule) => ({ ...whole, ...rule })));
  const faults = new RequestFaults(links, clock);
  const caller = new AbortController();
  const passages: string[] = [];
  const limit = { deadlineMs: clock.monotonicMs() + 7_000, signal: caller.signal };
  void faults.cross(direction, 2n, limit).then((passage) => passages.push(passage));
  const passageAfter = async (ms: number) => {
    await clock.advance(ms);
    await setImmediate();
    return passages[0] ?? 'waits';
  };
  return { links, faults, caller, passageAfter };
}

describe('a request to a peer', () => {
  it.each<[string, Rules]>([
    ['a cut in one direction', [{ cut: 'hold' }]],
    ['a cut of some message types', severed('hold').map((rule) => ({ ...rule, messages: ['MsgApp'] }))],
    ['a cut to another peer', severed('hold').map((rule) => ({ ...rule, peer: '3' }))],
    ['loss', [{ loss: 1 }]],
  ])('passes under %s', async (_, rules) => expect(await send(rules).passageAfter(1)).toBe('passed'));

  it.each(['hold', 'drop'] as const)('times out behind a cut in mode %s', async (mode) => {
    const { passageAfter } = send(severed(mode));
    expect([await passageAfter(6_999), await passageAfter(1)]).toEqual(['waits', 'timeout']);
  });

  it('fails at once behind a cut in mode reset', async () =>
    expect(await send(severed('reset')).passageAfter(1)).toBe('reset'));

  it.each<[string, string, (sent: ReturnType<typeof send>) => void]>([
    ['the link heals', 'passed', ({ links }) => links.setRules([])],
    ['its caller cancels it', 'timeout', ({ caller }) => caller.abort()],
    ['the member stops', 'timeout', ({ faults }) => faults.close()],
  ])('is held until %s', async (_, passage, end) => {
    const sent = send(severed('hold'));
    expect(await sent.passageAfter(1_000)).toBe('waits');
    end(sent);
    expect(await sent.passageAfter(1)).toBe(passage);
  });

  it.each([
    ['outgoing', 100],
    ['incoming', 300],
  ] as const)('has the delay of the %s direction', async (direction, ms) => {
    const { passageAfter } = send([{ delayMs: 100 }, { direction: 'in', responseDelayMs: 300 }], direction);
    expect([await passageAfter(ms - 1), await passageAfter(1)]).toEqual(['waits', 'passed']);
  });
});
