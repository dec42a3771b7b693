/** Twenty configurations of clients get the same verdict from `stale-primary` as from a real promotion. Downloads their libraries. */
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as passed } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { staleRelay } from '../support/faults/stale-relay.ts';
import { flavours, hasMysqlServers, startMysql } from '../support/isolation/development-mysql.ts';
import { freePorts } from '../support/machine/ports.ts';
import { until } from '../support/until.ts';

const stuck = [
  'django-kept',
  'go-default',
  'hikari-default',
  'mysql2-connection',
  'mysql2-innodb',
  'mysql2-read-write',
  'mysql2-reset',
  'sequelize-default',
  'sqlalchemy-ping',
  'typeorm-default',
];
const writerCount = 20;
/** How long the name leads to the old primary, and how long a writer may then take. */
const [windowMs, limitMs] = [3_000, 10_000];
const jars = ['com.zaxxer:HikariCP:6.3.0', 'com.mysql:mysql-connector-j:8.4.0', 'org.slf4j:slf4j-api:2.0.17'];

describe.skipIf(!hasMysqlServers)('a failover', { timeout: 300_000 }, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const run = execa({ cwd });
  beforeAll(async () => {
    cpSync(join(import.meta.dirname, 'mysql-failover'), cwd, { recursive: true });
    await run`npm install --silent --prefix . mysql2@3.27.0 sequelize@6 typeorm`;
    await run`python3 -m pip install --quiet --target . SQLAlchemy~=2.0 PyMySQL[rsa]~=1.1 Django~=6.0`;
    for (const words of ['mod init writers', 'get github.com/go-sql-driver/mysql@v1.9.3', 'build writers.go'])
      await run`go ${words.split(' ')}`;
    for (const jar of jars) await run`mvn --quiet dependency:copy -Dartifact=${jar} -DoutputDirectory=${cwd}`;
  }, 600_000);
  afterAll(() => rmSync(cwd, { recursive: true }));

  /** Resolves to the writers whose last attempt has failed. `failOver` resolves when the name leads to the new primary. */
  async function stuckAfter(port: number, failOver: () => Promise<void>): Promise<readonly string[]> {
    const last = new Map<string, string>();
    const commands = [
      ['node', 'writers.cjs'],
      ['python3', 'writers.py'],
      ['python3', 'django_writers.py'],
      ['./writers'],
      ['java', '-cp', '*', 'Writers.java'],
    ];
    const writers = commands.map((command) => run({ reject: false, buffer: false })`${command} ${port}`);
    try {
      for (const { stdout } of writers)
        createInterface({ input: stdout }).on('line', (line) =>
          last.set(line.split(' ')[0] ?? '', line.split(' ')[1] ?? ''),
        );
      const namesWith = (outcome: string) => [...last].flatMap(([name, own]) => (own === outcome ? name : []));
      await until(() => namesWith('written').length === writerCount, { what: () => [...last].join(' '), everyMs: 100 });
      await failOver();
      for (const name of last.keys()) last.set(name, 'failed');
      await passed(limitMs);
      return namesWith('failed').toSorted();
    } finally {
      for (const writer of writers) writer.kill('SIGKILL');
      await Promise.all(writers);
    }
  }

  it.for(flavours)('of %s leaves the same writers stuck', async (flavour) => {
    await using primary = await startMysql(flavour, 1, ['--server-id=1', '--log-bin=binlog']);
    await using replica = await startMysql(flavour, 1, ['--server-id=2']);
    const [file, position] = (
      await primary.sql(flavour === 'mysql' ? 'SHOW BINARY LOG STATUS' : 'SHOW MASTER STATUS')
    ).split('\t');
    const source = `MASTER_HOST = '127.0.0.1', MASTER_PORT = ${primary.port}, MASTER_USER = 'root', MASTER_PASSWORD = 'root', MASTER_LOG_FILE = '${file}', MASTER_LOG_POS = ${position}`;
    const follow =
      flavour === 'mysql'
        ? `CHANGE REPLICATION SOURCE TO ${source.replaceAll('MASTER', 'SOURCE')}, SOURCE_SSL = 1`
        : `CHANGE MASTER TO ${source}`;
    await replica.sql(`SET GLOBAL read_only = 1; ${follow}; START REPLICA`);
    await primary.sql('CREATE TABLE shop.orders (n int)');
    await until(async () => (await replica.sql('SHOW TABLES FROM shop')) === 'orders', { everyMs: 100 });

    const { port: relayPort, failOver, heal } = await staleRelay(primary.port);
    const imitated = await stuckAfter(relayPort, async () => {
      failOver();
      await passed(windowMs);
      heal();
    });

    // This forwarder stands for the name of the primary.
    let named = primary.port;
    const open = new Set<Socket>();
    const name = createServer((caller) => {
      const server = connect(named, '127.0.0.1');
      for (const [one, other] of [
        [caller, server],
        [server, caller],
      ] as const)
        one.on('error', () => other.destroy()).pipe(other);
      open.add(caller);
    });
    const [port = 0] = await freePorts(1);
    await once(name.listen(port, '127.0.0.1'), 'listening');
    onTestFinished(() => void name.close());
    const real = await stuckAfter(port, async () => {
      await primary.sql('SET GLOBAL read_only = 1');
      for (const socket of open) socket.resetAndDestroy();
      await Promise.all([replica.sql('STOP REPLICA; SET GLOBAL read_only = 0'), passed(windowMs)]);
      named = replica.port;
    });
    expect({ imitated, real }).toEqual({ imitated: stuck, real: stuck });
  });
});
