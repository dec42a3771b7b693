import { expect, it } from 'vitest';
import { err } from '../../../src/base/result.ts';
import { MemberChanges } from '../../../src/faults/declared/member-changes.ts';
import type { ProcessHandle } from '../../../src/faults/model/processes.ts';
import { type Outcome, success } from '../../../src/faults/model/tools.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const { signal } = new AbortController();
const members = ['a', 'b', 'c'];

/** `respond` gets each command as "remove b at a", and how often it has run before. */
function setUp(
  respond: (command: string, count: number) => Outcome | Promise<Outcome> = () => success,
  successors = members,
) {
  const clock = new ManualClock();
  const calls: string[] = [];
  const notes: string[] = [];
  const cluster = { leader: 'a' as string | null, down: new Set<string>(), noted: new Set<string>() };
  const handleOf = (name: string) =>
    ({ name, state: cluster.down.has(name) ? 'stopped' : 'running', paused: false }) as ProcessHandle;
  const changes = new MemberChanges({
    clock,
    clusterOf: () => ({ members, successors, timeoutMs: 1_000 }),
    leaderOf: async () => cluster.leader,
    reports: async () => new Map(),
    noteRemoval: (member, isRemoved) => void cluster.noted[isRemoved ? 'add' : 'delete'](member),
    processes: {
      all: () => members.map(handleOf),
      note: (name, text) => void notes.push(`${name} ${text}`),
      async control(command, name) {
        calls.push(`${command} ${name}`);
        cluster.down.delete(name);
        return success;
      },
    },
    async run({ key, member, node }) {
      const command = `${key} ${member} at ${node}`;
      calls.push(command);
      return respond(command, calls.filter((call) => call === command).length - 1);
    },
  });
  return { changes, cluster, calls, notes, clock };
}

it('retries a refused removal, and reports a lasting refusal with its output', async () => {
  const { changes, calls, clock } = setUp((command, count) =>
    command.includes(' b ') && count > 1 ? success : err('409'),
  );
  expect(await clock.run(changes.remove('b', signal))).toEqual(success);
  expect(calls).toHaveLength(3);
  expect(await clock.run(changes.remove('c', signal))).toEqual(err('409'));
  expect(changes.absent).toEqual(['b', 'c']);
});

it('never runs add, which may delete data, unless remove has just succeeded', async () => {
  const { changes, calls, clock, cluster } = setUp((_, count) => (count === 0 ? err('timed out') : success));
  expect(await clock.run(changes.addAgain('b', signal))).toEqual(success);
  expect(calls).toEqual(['remove b at a', 'remove b at a', 'add b at a', 'remove b at a', 'add b at a']);
  expect([changes.absent, [...cluster.noted]]).toEqual([[], []]);
});

it('repeats a removal at the next leader, which may have undone it', async () => {
  const { changes, calls, clock, cluster } = setUp(() => {
    cluster.leader = 'c';
    return success;
  });
  await clock.run(changes.addAgain('b', signal));
  expect(calls).toEqual(['remove b at a', 'remove b at c', 'add b at c']);
});

it('transfers the leadership away from a leader that refuses its own removal', async () => {
  const { changes, calls, clock, cluster } = setUp((command) => {
    if (command.startsWith('moveLeader')) cluster.leader = 'b';
    return command === 'remove a at a' ? err('denied') : success;
  });
  expect(await clock.run(changes.remove('a', signal))).toEqual(success);
  expect(calls).toEqual(['remove a at a', 'moveLeader b at a', 'remove a at b']);
});

it.each([
  ['remove', []],
  ['addAgain', ['remove a at b', 'add a at b']],
] as const)('%s transfers the leadership away from a removed leader that goes on leading', async (method, rest) => {
  const { changes, calls, notes, clock, cluster } = setUp((command) => {
    if (command.startsWith('moveLeader')) cluster.leader = 'b';
    return success;
  });
  expect(await clock.run(changes[method]('a', signal))).toEqual(success);
  expect(calls).toEqual(['remove a at a', 'moveLeader b at a', ...rest]);
  expect(notes).toEqual(['a still leads after its removal: asked it to transfer the leadership to b']);
});

it.each([
  [500, members],
  [1_500, []],
])('makes no transfer if a removed leader steps down after %i ms, with the successors %j', async (ms, successors) => {
  const { changes, calls, clock, cluster } = setUp(() => success, successors);
  clock.after(ms, () => {
    cluster.leader = 'c';
  });
  expect(await clock.run(changes.addAgain('a', signal))).toEqual(success);
  expect(calls.filter((call) => !call.startsWith('remove'))).toEqual(['add a at c']);
});

it.each([
  [[], 'declare the command moveLeader'],
  [members, 'make moveLeader work'],
])('waits only once for a removed leader that never steps down, with the successors %j', async (successors, remedy) => {
  const { changes, clock, cluster } = setUp(
    (command) => (command.startsWith('moveLeader') ? err('500') : success),
    successors,
  );
  const stuck = err(expect.stringMatching(`^a cannot be added again, because it still leads.*${remedy}`));
  expect(await clock.run(changes.addAgain('a', signal))).toEqual(stuck);

  const beforeMs = clock.monotonicMs();
  expect(await clock.run(changes.addAgain('a', signal))).toEqual(stuck);
  expect(clock.monotonicMs()).toBe(beforeMs);

  cluster.leader = 'b';
  expect(await clock.run(changes.addAgain('a', signal))).toEqual(success);
});

it('adds one member at a time, and starts one that has exited', async () => {
  const { changes, calls, clock, cluster } = setUp();
  cluster.down.add('b');
  await clock.run(Promise.all([changes.addAgain('b', signal), changes.addAgain('c', signal)]));
  expect(calls).toEqual(['remove b at a', 'add b at a', 'start b', 'remove c at a', 'add c at a']);
});

it('keeps a member absent and noted if it cannot be added', async () => {
  const { changes, clock, cluster } = setUp((command) => (command.startsWith('add') ? err('500') : success));
  expect(await clock.run(changes.addAgain('b', signal))).toEqual(err('b may be missing from its cluster: 500'));
  expect([changes.absent, [...cluster.noted]]).toEqual([['b'], ['b']]);
});

it('does not count a member as absent if there was no leader to ask', async () => {
  const { changes, clock, cluster } = setUp();
  cluster.leader = null;
  expect(await clock.run(changes.remove('b', signal))).toEqual(err('the cluster has no leader'));
  expect(changes.absent).toEqual([]);
});

it('sends a single request without waiting for its response', async () => {
  const { changes, calls, clock } = setUp(() => new Promise(() => {}));
  await clock.run(changes.request({ key: 'remove', member: 'b', node: 'c' }));
  expect([calls, changes.absent]).toEqual([['remove b at c'], ['b']]);
});

it('does not believe a transfer until the member leads', async () => {
  const { changes, clock } = setUp();
  expect(await clock.run(changes.moveLeader('b', signal))).toEqual(
    err('the command moveLeader has succeeded at a, but b does not lead'),
  );
});
