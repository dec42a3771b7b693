/** What counts as the effect of a command, and as its healing. The commands do nothing here, and the members say what a test wants. */

import { tmpdir } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { plainEndpoint } from '../../../src/etcd/member-endpoint.ts';
import { RemoteFaults } from '../../../src/faults/remote/remote-faults.ts';
import { RemoteMember } from '../../../src/supervisor/observe/remote-member.ts';

/** Returns the leader that a member names at its nth request, null if it refuses the connection, or `slow`. `a` leads at first. */
type Says = (name: string, nth: number) => string | null;

async function carryOut(type: string, target: string, says: Says) {
  const members = ['a', 'b', 'c'].map((name) => {
    const sizes = { raftIndex: 1, appliedIndex: 1, dbBytes: 0, dbInUseBytes: 0 };
    const first = {
      ...sizes,
      memberId: name,
      clusterId: '1',
      version: '',
      term: 2,
      leader: 'a',
      isLearner: false,
      errors: [],
    };
    let asked = 0;
    const status = async () => {
      const leader = await setTimeout(1, says(name, ++asked));
      if (leader === 'slow') return err({ type: 'other', text: 'no answer within 1 s' } as const);
      return leader === null
        ? err({ type: 'unreachable', text: 'connect ECONNREFUSED' } as const)
        : ok({ ...first, leader });
    };
    const identity = { name, id: name, etcdName: name, endpoint: plainEndpoint(`http://${name}:1`) };
    return new RemoteMember(identity, { faults: [type] }, first, { status });
  });
  const commands = { kinds: new Map([[type, { run: 'true', heal: 'true' }]]), withinMs: 1_500 };
  const faults = new RemoteFaults(members, commands, tmpdir());
  const steps = faults.steps({ command: { type }, targets: [target] });
  const { signal } = new AbortController();
  return {
    begun: await steps.begin(signal),
    ended: await steps.end?.({ begun: signal, deadline: signal }),
    left: faults.unhealed,
  };
}

it.concurrent.for<[string, string, string, Says, string]>([
  ['a single lost answer', 'kill', 'b', (name, nth) => (name === 'b' && nth === 2 ? null : 'a'), 'b still answers'],
  [
    'a leader that only we cannot reach',
    'kill',
    'a',
    (name, nth) => (name === 'a' && nth > 1 ? null : 'a'),
    'b still follows a',
  ],
  ['a slow moment', 'kill', 'b', (name, nth) => (name === 'b' && nth > 1 && nth < 6 ? 'slow' : 'a'), 'b still answers'],
  ['an election', 'partition', 'b', (name, nth) => (name === 'b' && nth === 1 ? 'a' : '0'), 'had no effect'],
  ['a member that was down before', 'stop', 'b', (name) => (name === 'b' ? null : 'a'), 'b does not answer'],
])('%s is not the effect of a command', async ([, type, target, says, reason]) => {
  expect((await carryOut(type, target, says)).begun).toEqual(err(expect.stringContaining(reason)));
});

it.concurrent('a heal that exits with 0 and leaves the member cut off is none', async () => {
  expect(await carryOut('partition', 'b', (name, nth) => (name === 'b' && nth > 1 ? '0' : 'a'))).toEqual({
    begun: ok(undefined),
    ended: err(expect.stringContaining('it knows no leader, although a does')),
    left: [expect.stringContaining('partition b is not healed')],
  });
});
