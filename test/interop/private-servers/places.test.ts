/** Tests of an application beside real servers of this machine. test/engines has the same for containers. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { UserRuns } from '../../support/faults/user-runs.ts';
import {
  type Development,
  hasDevelopmentServers,
  startDevelopment,
} from '../../support/isolation/development-servers.ts';
import { ownDataTable } from '../../support/isolation/own-data-table.ts';

describe.skipIf(!hasDevelopmentServers)('servers of this user', () => besideServersOf(65_534));
describe.skipIf(!hasDevelopmentServers)('servers of another user', { tags: 'deep' }, () => besideServersOf(1));

function besideServersOf(uid: number): void {
  const runs = new UserRuns();
  let development: Development;
  beforeAll(async () => {
    development = await startDevelopment(uid);
  });
  afterAll(async () => {
    await development[Symbol.asyncDispose]();
    runs.remove();
  });

  ownDataTable(runs, () => development);

  it('a bypass changes the checksum', async () => {
    const before = await development.checksum();
    await using run = runs.open({
      files: { '.env': development.dotenv, Procfile: 'web: exec sleep 600' },
      env: { CLUSTERCTL_SHARE_DATA: '1' },
    });
    await run.clusterctl(`test -- ../bin/clusterctl exec 'redis-cli -u $REDIS_URL del jobs'`);
    expect(await development.checksum()).not.toBe(before);
  });
}
