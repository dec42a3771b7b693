import { afterEach, expect, it, vi } from 'vitest';
import { lenientPolicy, type Qualifier, qualifier } from '../../src/base/qualifier.ts';
import { startCluster } from '../../src/library/start-cluster.ts';
import { Warnings } from '../../src/library/warnings.ts';
import type { FaultFacts } from '../../src/supervisor/observe/model.ts';

afterEach(() => vi.restoreAllMocks());

it('startCluster() warns once of each unknown option', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const options = { members: 0, member: 5, colour: true }; // no cluster has that size, so nothing starts
  for (const _ of [1, 2]) await expect(startCluster(options)).rejects.toThrow('members: expected');
  expect(warned.mock.calls.map(([message]) => message)).toEqual([
    'startCluster() ignores the unknown option member: did you mean members?',
    expect.stringContaining('unknown option colour: the options are members, procfile,'),
  ]);
  expect(warned).toHaveBeenCalledWith(expect.any(String), 'ClusterctlWarning', 'unknown-option');
});

it('a fault on a service that has shown no effect yet gets a hint', () => {
  const shown: Qualifier[] = [];
  const reply = { text: '', faults: [{ targets: ['db'] } as unknown as FaultFacts], hint: 'nobody has called db' };
  new Warnings(lenientPolicy, (item) => shown.push(item)).ofReply(reply, [{ name: 'db' }]);
  expect(shown).toMatchObject([{ code: 'no-effect-yet', text: 'nobody has called db' }]);
});

it('accepting a code does not allow harm, and the error does not advise it', () => {
  const warnings = new Warnings(lenientPolicy, () => {});
  warnings.add([qualifier('changes-data', 'a')]);
  warnings.accept(['stack', 'changes-data']);
  expect(warnings.endTest()?.message).toMatch(
    /remove the cause of changes-data, which cannot be accepted as a warning$/,
  );
});
