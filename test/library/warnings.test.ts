import { afterEach, expect, it, vi } from 'vitest';
import { startCluster } from '../../src/library/start-cluster.ts';

afterEach(() => vi.restoreAllMocks());

it('startCluster() warns once of each unknown option', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const options = { members: 0, member: 5, colour: true }; // no cluster has that size, so nothing starts
  for (const _ of [1, 2]) await expect(startCluster(options)).rejects.toThrow('members: expected');
  expect(warned.mock.calls.map(([message]) => message)).toEqual([
    'startCluster() ignores the unknown option member: did you mean members?',
    expect.stringContaining('unknown option colour: the options are members, procfile,'),
  ]);
});
