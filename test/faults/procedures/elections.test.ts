import { expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { Elections } from '../../../src/faults/procedures/elections.ts';
import type { ProcedureTools } from '../../../src/faults/procedures/steps.ts';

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
      return ok(undefined);
    },
  } as unknown as ProcedureTools;
  const elections = new Elections({ type: 'elections', names, everyMs: 1 }, tools);
  expect(await elections.begin(over.signal)).toBeNull();
  await elections.end();
  expect(asked).toEqual(['b', 'c', 'a', 'c']);
});
