/** Which links `offline` cuts, when it is refused, and when it counts as effective. */
import { describe, expect, it } from 'vitest';
import { offline } from '../../../src/faults/kinds/offline.ts';
import type { Link, LinkBackend } from '../../../src/faults/model/link-backend.ts';
import type { LiveParticipant } from '../../../src/faults/model/live-state.ts';
import type { FaultTools } from '../../../src/faults/model/tools.ts';
import { planFaults } from '../../../src/faults/planning/all-target.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import { isInjection } from '../../../src/faults/table.ts';
import { testCaller } from '../../../src/supervisor/participant.ts';
import { liveMember, liveProcess } from '../../support/faults/participants.ts';

const names = ['etcd1', 'etcd2', 'etcd3'];
const through = (...servers: string[]) => ({ relay: { servers, used: [] } });
const members = names.map((name) => liveMember(name, { role: name === 'etcd1' ? 'leader' : 'follower', ...through() }));
const webs = ['web.1', 'web.2'].map((name) => liveProcess(name, { entry: 'web', ...through(...names) }));
const { process: _, ...test } = liveProcess(testCaller, through(...names));
const everybody = [...members, ...webs, test];

function plan(words: string, participants: readonly LiveParticipant[] = everybody) {
  const command = parseFault(words.split(' '));
  if (!command.ok) throw new Error(command.error);
  if (!isInjection(command.value)) throw new Error(`${words} is no fault`);
  const plans = planFaults(command.value, participants, { below: () => 0 });
  const [only, second] = plans.ok ? plans.value : [];
  if (only === undefined || second !== undefined) throw new Error(plans.ok ? 'not one plan' : plans.error);
  return only;
}

const cutFrom = (name: string, words: string) =>
  plan(words).links?.flatMap(({ from, to, mode }) => (from === name ? `${to}: ${mode}` : []));

it('cuts a member off from its peers, and drops the packets of all its clients', () => {
  expect(plan('offline leader')).toMatchObject({ text: 'etcd1 is offline', command: { targets: ['etcd1'] } });
  expect(cutFrom('etcd1', 'offline leader')).toEqual([
    'etcd2: hold',
    'etcd3: hold',
    'web.1: drop',
    'web.2: drop',
    'the test: drop',
  ]);
  expect(cutFrom('web.2', 'offline leader')).toEqual(['etcd1: drop']);
});

it('leaves the links between the named processes open', () => {
  expect(plan('offline etcd1 web.1').text).toBe('etcd1 and web.1 are offline');
  expect(cutFrom('web.1', 'offline etcd1 web.1')).toEqual(['etcd2: drop', 'etcd3: drop']);
});

it.each([
  ['offline majority', ['etcd1', 'etcd2']],
  ['offline all', names],
  ['offline web web.1', ['web.1', 'web.2']],
])('%s is one fault on %s', (words, targets) => {
  expect(plan(words).targets).toEqual(targets);
});

it("is the only fault that cuts the library's endpoints", () => {
  expect(cutFrom(testCaller, 'partition --halves etcd1,web.1')).toEqual([]);
});

it.each([
  [
    'without the relay',
    everybody.map(({ relay, ...rest }) => rest),
    /the run has no relay: start the run with --links/,
  ],
  ['without a client', members, /^no client reaches etcd1 through the relay/],
  ['with a direct client', [...everybody, liveProcess('db', through('etcd2'))], /relay does not carry its address/],
])('is refused %s', (_, participants, reason) => {
  expect(() => plan('offline etcd1', participants)).toThrow(reason);
});

describe('in a run', () => {
  const planned = plan('offline etcd1');
  const pairs = (links: readonly Link[]) => links.map(({ from, to }) => `${from}>${to}`);

  function toolsWith(links: Partial<LinkBackend>, url = 'http://127.0.0.1:1'): FaultTools {
    const handles = [...names, 'web.1', 'web.2'].map((name) => ({
      name,
      state: 'running',
      paused: false,
      endpoint: names.includes(name) ? { url } : null,
    }));
    const backend = { supports: () => ({ ok: true }), probe: async (all: readonly Link[]) => all, ...links };
    return { processes: { all: () => handles }, links: backend } as unknown as FaultTools;
  }

  it('is refused while a connection bypasses the relay, and for a member on a unix socket', () => {
    const command = { type: 'offline', targets: ['etcd1'] } as const;
    const admit = (tools: FaultTools) => offline.admit?.({ ...planned, command }, tools, []);
    const bypass = (links: readonly Link[]) => (pairs(links).includes('web.2>etcd1') ? 'a direct connection' : null);

    expect(admit(toolsWith({}))).toMatchObject({ ok: true });
    expect(admit(toolsWith({ bypass }))).toEqual({ ok: false, error: 'a direct connection' });
    expect(admit(toolsWith({}, 'unix://etcd:1'))).toMatchObject({ error: expect.stringMatching(/listen on 127/) });
  });

  it.each([
    ['a client uses another member', true, 'web.1>etcd3', true],
    ['no client has passed the relay', true, 'none', false],
    ['the peers are not hit', false, 'web.1>etcd3', false],
  ])('judges the effect if no client is hit, and %s', async (_, arePeersHit, called, isEffective) => {
    let hit = 0;
    const tools = toolsWith({
      observed: async () =>
        (planned.links ?? []).map((link) => ({ ...link, passed: 0, hit: link.isRelayed ? 0 : hit })),
      whyUnused: (links) => (pairs(links).includes(called) ? null : 'unused'),
    });
    if (!('watch' in offline)) throw new Error('offline has steps');
    const check = await offline.watch({ ...planned, command: { type: 'offline', targets: ['etcd1'] } }, tools);
    hit = arePeersHit ? 1 : 0;

    expect(await check()).toBe(isEffective);
  });
});
