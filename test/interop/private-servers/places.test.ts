/** Tests of an application beside real servers of this machine. test/engines has the same for containers. */
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { UserRuns } from '../../support/faults/user-runs.ts';
import {
  type Development,
  hasDevelopmentServers,
  redisPassword,
  startDevelopment,
  superuser,
} from '../../support/isolation/development-servers.ts';
import { ownDataTable } from '../../support/isolation/own-data-table.ts';
import { until } from '../../support/until.ts';

describe.skipIf(!hasDevelopmentServers)('servers of this user', () => besideServersOf(65_534));
describe.skipIf(!hasDevelopmentServers)('servers of another user', { tags: 'deep' }, () => besideServersOf(1));

it.skipIf(!hasDevelopmentServers)("another user's store is known at a socket of any name", async () => {
  const runs = new UserRuns();
  const socket = join(runs.home, 'cache.sock');
  const flags = ['--port', '0', '--unixsocket', socket, '--unixsocketperm', '777', '--save', ''];
  const server = execa('/usr/bin/redis-server', flags, { uid: 1, gid: 1, cwd: runs.home, reject: false });
  onTestFinished(async () => {
    server.kill();
    await server;
    runs.remove();
  });
  const redis = execa({ reject: false });
  await until(async () => (await redis`redis-cli -s ${socket} set kept 1`).stdout === 'OK');
  await using run = runs.open({ files: { Procfile: 'web: exec sleep 600' } });
  const printed = await run.clusterctl(`test -- redis-cli -s ${socket} getset kept 2`);
  expect((await redis`redis-cli -s ${socket} get kept`).stdout).toBe('1');
  expect(printed).toBe('');
});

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

  it.each(['auto', 'off'])('a private server cannot call development either, with the tap %s', async (tap) => {
    const before = await development.checksum();
    const { postgresPort, redisPort, dotenv } = development;
    const login = `user=${superuser.name} password=${superuser.password} dbname=shop`;
    const insert = (address: string) => `select dblink_exec('${address} ${login}', 'create table called ()');\n`;
    await using run = runs.open({
      files: {
        '.env': dotenv,
        Procfile: 'web: exec sleep 600',
        'calls.sql': `create extension dblink; ${insert(`host=127.0.0.1 port=${postgresPort}`)}${insert('')}table called;`,
        'calls.sh': `psql -X "postgres://${superuser.name}:${superuser.password}@\${DATABASE_URL#*@}" -f calls.sql 2>&1
          redis-cli -u $REDIS_URL set moved 1
          redis-cli -u $REDIS_URL migrate 127.0.0.1 ${redisPort} moved 0 1000 auth '${redisPassword}'`,
      },
      env: { CLUSTERCTL_TAP: tap },
    });
    const printed = await run.clusterctl(`test -- ../bin/clusterctl exec sh calls.sh`);
    expect(await development.checksum()).toBe(before);
    // A call without an address goes to the private server itself.
    expect(printed).toMatch(/Permission denied.*\(0 rows\).*IOERR/s);
  });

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
