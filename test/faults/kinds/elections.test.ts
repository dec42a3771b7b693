import { expect, it } from 'vitest';
import { err } from '../../../src/base/result.ts';
import { success } from '../../../src/faults/model/tools.ts';
import { stepsOf, undo } from './steps-of.ts';

it('goes on among the others if a member cannot take over', async () => {
  const names = ['a', 'b', 'c'];
  const asked: string[] = [];
  let leader = 'a';
  const over = new AbortController();
  const tools = {
    processes: { all: () => names.map((name) => ({ name, state: 'running', paused: false })) },
    leaderOf: async () => leader,
    moveLeader: async (_: string, to: string) => {
      asked.push(to);
      if (asked.length === 4) over.abort();
      if (to === 'b') return err('timed out');
      leader = to;
      return success;
    },
  };
  const elections = stepsOf({ type: 'elections', everyMs: 1 }, tools, names);
  expect(await elections.begin(over.signal)).toEqual(success);
  await undo(elections);
  expect(asked).toEqual(['b', 'c', 'a', 'c']);
});
