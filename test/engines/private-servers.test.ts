/** Tests of an application beside servers in containers, whose programs need not be installed on this machine. */
import { randomBytes } from 'node:crypto';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { importImage } from '../support/containers/images.ts';
import { UserRuns } from '../support/faults/user-runs.ts';
import {
  type Development,
  postgresPrograms,
  redisPassword,
  seeded,
  superuser,
} from '../support/isolation/development-servers.ts';
import { ownDataTable } from '../support/isolation/own-data-table.ts';
import { freePorts } from '../support/machine/ports.ts';
import { until } from '../support/until.ts';

const name = `development-${randomBytes(4).toString('hex')}`;
const runs = new UserRuns();
const env = { DOCKER_CONFIG: process.env['DOCKER_CONFIG'] ?? '' };
let development: Development;

/** As the official image does, this trusts the socket and asks for a password from outside. */
const entrypoint = `echo "$POSTGRES_PASSWORD" >/tmp/password; initdb -N -U "$POSTGRES_USER" --pwfile /tmp/password -A trust -E UTF8 /tmp/data
echo 'host all all all scram-sha-256' >>/tmp/data/pg_hba.conf; exec postgres -D /tmp/data -h '*' -F`;

beforeAll(async () => {
  const [postgresPort = 0, redisPort = 0] = await freePorts(2);
  const programs = ['postgres', 'initdb', 'pg_ctl', 'psql', 'pg_dump', 'pg_dumpall'].map(
    (one) => `${postgresPrograms}/${one}`,
  );
  const libraries = ['plpgsql', 'dict_snowball'].map((one) => `${postgresPrograms}/../lib/${one}.so`);
  const { stdout: share } = await execa`${postgresPrograms}/pg_config --sharedir`;
  await importImage(`${name}-db`, programs, [`ENV PATH=${postgresPrograms}:/bin`, 'VOLUME /data'], {
    copied: [...programs, ...libraries, share, '/usr/share/zoneinfo/UTC', '/usr/share/zoneinfo/Etc'],
    written: { '/etc/passwd': 'postgres:x:999:999::/tmp:/bin/sh\n' },
  });
  await importImage(`${name}-cache`, ['redis-server']);
  await execa`docker run --detach --name ${name}-db --user postgres --tmpfs /var/run/postgresql:mode=1777 -p 127.0.0.1:${postgresPort}:5432
    -e POSTGRES_USER=${superuser.name} -e POSTGRES_PASSWORD=${superuser.password} ${name}-db sh -c ${entrypoint}`;
  await execa`docker run --detach --name ${name}-cache -p 127.0.0.1:${redisPort}:6379 ${name}-cache redis-server --requirepass ${redisPassword}`;
  development = await seeded(postgresPort, redisPort, async () => {
    await execa`docker rm --force --volumes ${name}-db ${name}-cache`;
  });
});
afterAll(async () => {
  await development[Symbol.asyncDispose]();
  runs.remove();
});

ownDataTable(runs, () => development, env);

it('needs no login for separate variables, and kill -9 leaves no container or volume', async () => {
  const list = async (...words: readonly string[]) =>
    (await execa('docker', [...words, '--quiet'], { lines: true })).stdout;
  const containers = () => list('ps', '--all', '--filter', `ancestor=${name}-db`);
  const files = {
    '.env': `DB_HOST=localhost\nDB_PORT=${development.postgresPort}`,
    Procfile: 'web: exec sleep 600',
    'clusterctl.yaml': 'services: { db: { env: [DB_HOST, DB_PORT] } }',
    'command.sh': `${postgresPrograms}/psql -XAt postgres://app:pw@$DB_HOST:$DB_PORT/shop -c 'select count(*) from orders'
      for id in $(docker ps -q --filter label=clusterctl.private-server); do docker inspect -f '{{range .Mounts}}{{.Name}}{{end}}' $id; done
      kill -9 $PPID`,
  };
  await using run = runs.open({ files, env });
  const [count, volume] = (await run.shell('../bin/clusterctl test -- sh command.sh 2>/dev/null || true')).split('\n');
  expect([count, volume]).toEqual(['3', expect.stringMatching(/^\w{64}$/)]);
  await until(async () => (await containers()).length === 1 && !(await list('volume', 'ls')).includes(volume ?? ''), {
    everyMs: 200,
  });
});

it('refuses a server that neither a process nor the engine shows, as behind a tunnel', async () => {
  const files = { '.env': development.dotenv, Procfile: 'web: exec sleep 600' };
  await using run = runs.open({ files, env: { DOCKER_HOST: `unix://${runs.home}/none` } });
  expect(await run.shell('../bin/clusterctl test -- true 2>&1 || true')).toContain('neither a visible process');
});

it('copies a MariaDB from its image, with the login of its container', async () => {
  const [port = 0] = await freePorts(1);
  const programs = [
    '/usr/sbin/mariadbd',
    ...['mariadb', 'mariadb-dump', 'my_print_defaults', 'mariadb-install-db', 'resolveip'].map(
      (one) => `/usr/bin/${one}`,
    ),
  ];
  await importImage(`${name}-mysql`, programs, ['ENV PATH=/usr/sbin:/usr/bin:/bin'], {
    copied: [...programs, '/usr/share/mysql'],
    written: { '/etc/passwd': 'mysql:x:999:999::/tmp:/bin/sh\n' },
  });
  const start = `flags='--no-defaults --datadir=/tmp/data --skip-name-resolve'; mariadb-install-db $flags --skip-test-db
    printf '%s;\\n' 'CREATE DATABASE shop' 'CREATE TABLE shop.orders AS SELECT 3 AS id' "GRANT ALL ON *.* TO root IDENTIFIED BY 'secret'" >/tmp/init.sql
    exec mariadbd $flags --socket=/tmp/db.sock --init-file=/tmp/init.sql`;
  await execa`docker run --detach --name ${name}-mysql --user mysql -p 127.0.0.1:${port}:3306 -e MARIADB_ROOT_PASSWORD=secret ${name}-mysql sh -c ${start}`;
  onTestFinished(async () => void (await execa`docker rm --force --volumes ${name}-mysql`));
  const sql = (text: string) => `mariadb --no-defaults -NB -h127.0.0.1 -P$DB_PORT -uroot -psecret shop -e '${text}'`;
  const files = {
    '.env': `DB_HOST=127.0.0.1\nDB_PORT=${port}`,
    Procfile: 'web: exec sleep 600',
    'command.sh': sql('SELECT * FROM orders; DELETE FROM orders'),
  };
  await using run = runs.open({ files, env });
  const ofDevelopment = () => run.shell(`DB_PORT=${port}; ${sql('SELECT * FROM orders')} 2>&1 || true`);
  await until(async () => (await ofDevelopment()) === '3', { everyMs: 200 });
  expect(await run.shell('../bin/clusterctl test -- sh command.sh')).toBe('3');
  expect(await ofDevelopment()).toBe('3');
});
