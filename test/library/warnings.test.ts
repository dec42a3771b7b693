import { expect, it } from 'vitest';
import { defaultPolicy, lenientPolicy, qualifier } from '../../src/base/notices/qualifier.ts';
import { startCluster } from '../../src/library/start-cluster.ts';
import { Warnings } from '../../src/library/warnings.ts';
import type { FaultFacts } from '../../src/supervisor/observe/model.ts';

it('startCluster() refuses an unknown option', async () => {
  const options = { members: 0, failOnWarning: true }; // no cluster has that size, so nothing starts
  await expect(startCluster(options)).rejects.toThrow(
    new TypeError('startCluster() has no option failOnWarning: did you mean failOnWarnings?'),
  );
});

it('a crash has an error code of its own, and traffic that a fault only may miss is no error', () => {
  const warnings = new Warnings(defaultPolicy, () => {});
  const faults = [{ targets: ['db'] } as unknown as FaultFacts];
  warnings.ofReply({ text: '', faults, gaps: ['connections to the unix socket of db are not hit'] }, [{ name: 'db' }]);
  expect(warnings.takeError()).toBeNull();
  warnings.add([qualifier('no-effect', 'a'), qualifier('crash', 'b')]);
  expect(warnings.takeError()?.code).toBe('crashed');
});

it('accepting a code does not allow harm, and the error does not advise it', () => {
  const warnings = new Warnings(lenientPolicy, () => {});
  warnings.add([qualifier('changes-data', 'a')]);
  warnings.accept(['stack', 'changes-data']);
  expect(warnings.endTest()?.message).toMatch(
    /remove the cause of changes-data, which cannot be accepted as a warning$/,
  );
});
