/** Searches tell the pools of TypeORM and HikariCP as they come from those with the reference's remedies. Downloads their libraries. */
import { cpSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { inProject } from '../interop/private-servers/test-project.ts';
import { hasMysqlServers, startMysql } from '../support/isolation/development-mysql.ts';
import { hasDevelopmentServers, startDevelopment } from '../support/isolation/development-servers.ts';

const jars = [
  'com.zaxxer:HikariCP:7.0.2',
  'com.mysql:mysql-connector-j:9.4.0',
  'org.postgresql:postgresql:42.7.8',
  'org.slf4j:slf4j-api:2.0.17',
];

describe.skipIf(!hasMysqlServers || !hasDevelopmentServers)('a search', { timeout: 600_000 }, () => {
  const resources = new AsyncDisposableStack();
  const cwd = resources.use(mkdtempDisposableSync(join(tmpdir(), 'clusterctl-test-'))).path;
  const urls = { postgres: '', mysql: '' };
  beforeAll(async () => {
    cpSync(join(import.meta.dirname, 'pool-remedies'), cwd, { recursive: true });
    await execa({ cwd })`npm install --silent --prefix . typeorm pg`;
    for (const jar of jars) await execa`mvn --quiet dependency:copy -Dartifact=${jar} -DoutputDirectory=${cwd}`;
    const postgres = resources.use(await startDevelopment(1));
    const mysql = resources.use(await startMysql('mariadb', 1));
    await postgres.sql('create table writes (n int); grant all on writes to app', 'shop');
    await mysql.sql('CREATE TABLE shop.writes (n int)');
    urls.postgres = `postgresql://127.0.0.1:${postgres.postgresPort}/shop?user=app&password=pw`;
    urls.mysql = `mysql://127.0.0.1:${mysql.port}/shop?user=app&password=pw`;
  }, 600_000);
  afterAll(() => resources.disposeAsync());

  const hikari = `java -cp '${cwd}/*' ${cwd}/Server.java`;
  it.for([
    ['stale-primary', 'postgres', `node ${cwd}/server.cjs`, 'stays down'],
    ['stale-primary', 'postgres', `node ${cwd}/server.cjs verify`, null],
    ['silence', 'postgres', hikari, 'hangs|stays down'],
    ['silence', 'postgres', `${hikari} 2 250`, null],
    ['silence', 'mysql', `${hikari} 2000 250`, null],
  ] as const)('with %s on %s judges %s', async ([fault, server, command, failure]) => {
    const output = await inProject(
      { Procfile: `web: ${command}`, '.env': `DATABASE_URL=${urls[server]}` },
      `clusterctl chaos explore --action 'curl -fsS localhost:$CLUSTERCTL_PORT_WEB' --only ${fault} --for 4m`,
    );
    expect(output).toMatch(failure === null ? /✓ .*exit 0$/s : new RegExp(`✗ [^\\n]*(?:${failure}).*exit [13]$`, 's'));
  });
});
