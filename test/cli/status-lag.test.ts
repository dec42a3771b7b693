import { expect, it } from 'vitest';
import { etcdLines } from '../../src/cli/commands/status.ts';
import { calm, facts, member } from '../ui/observations.ts';

it('a member that has caught up since its last sample has no lag', () => {
  const processes = [0, 1].map((at) => facts(at, { member: member(at, { raftIndex: 50, lag: [at * 4711] }) }));
  expect(etcdLines({ ...calm, processes }).join()).not.toContain('4711');
});
