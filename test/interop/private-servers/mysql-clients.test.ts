/** Real clients of MySQL at the default addresses, as an ordinary user. Only the files of Rails have the login. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Flavour, flavours, hasMysqlServers } from '../../support/isolation/development-mysql.ts';
import { mysqlClientFiles, mysqlClientNames } from './client-configurations.ts';
import { platformsWithoutTap, setUpLab, withoutTap } from './lab.ts';

const databaseYml = (keys: string) =>
  `default: &default\n  adapter: mysql2\n  username: shop\n  password: "<%= ENV.fetch('SECRET') %>"\n  ${keys}\ndevelopment:\n  <<: *default\n  database: shop\n`;

// MySQL starts twice as slowly as MariaDB, and clusterctl has the same code for both.
for (const flavour of flavours)
  describe.skipIf(!hasMysqlServers)(
    `beside ${flavour}`,
    { timeout: 600_000, tags: flavour === 'mysql' ? 'deep' : [] },
    () => clientTests(flavour),
  );

function clientTests(flavour: Flavour): void {
  const { runs, inLab } = setUpLab('mysql-lab.sh', flavour, `${process.env['PATH']}:/usr/sbin`);

  /** Resolves to the clients that have failed, and to those that have written into development. */
  async function run(names: readonly string[], env: Readonly<Record<string, string>>, keys = '') {
    const { cwd } = runs.open({
      files: {
        ...mysqlClientFiles,
        '.env': "SECRET='p#w'",
        'config/database.yml': databaseYml(keys),
        'all.sh': `for name in ${names.join(' ')}; do sh $name.sh > $name.log 2>&1 && touch $name.ok; done; true`,
        Procfile: 'all: sh all.sh',
        'clusterctl.yaml': 'processes: { all: { ready: finished } }',
      },
    });
    const output = await inLab(cwd, '../bin/clusterctl test -- true', env);
    const written = await inLab(cwd, "mariadb -uroot -NB shop -e 'SELECT * FROM orders; DELETE FROM orders'");
    const failed = names.filter((name) => !existsSync(join(cwd, `${name}.ok`)));
    const logs = failed.map((name) => join(cwd, `${name}.log`)).filter((log) => existsSync(log));
    return { output: [output, ...logs.map((log) => readFileSync(log, 'utf8'))].join('\n'), failed, written };
  }

  it('under the tap, every client gets a private server', async () => {
    const { output, ...result } = await run(
      mysqlClientNames,
      { CLUSTERCTL_TAP: 'on' },
      'socket: /run/mysqld/mysqld.sock',
    );
    expect(result, output).toEqual({ failed: [], written: '' });
  });

  it('without the tap, so does every client that takes defaults or is written in Python or Node', async () => {
    const names = mysqlClientNames.filter((name) => !/-fixed$/.test(name));
    const { output, ...result } = await run(names, { CLUSTERCTL_TAP: 'off' });
    expect(result, output).toEqual({ failed: [], written: '' });
  });

  it.for([
    ['socket: /run/mysqld/mysqld.sock', 'socket'],
    ['host: 127.0.0.1\n  port: 3306', 'port'],
  ])('without the tap, %j in database.yml is refused before the start', async ([keys, what]) => {
    const names = ['rails-socket-fixed'];
    const { output, ...result } = await run(names, { CLUSTERCTL_TAP: 'off' }, keys);
    expect(output).toContain(`config/database.yml has its ${what}`);
    expect(result).toEqual({ failed: names, written: '' });
  });

  /** PHP takes the address from the file, although its variable has that of the private server. */
  async function readsEnvFile(env: Readonly<Record<string, string>>, caller: 'process' | 'command', address: string) {
    const php = `<?php $env = parse_ini_file('.env', false, INI_SCANNER_RAW);
      $address = isset($env['DB_SOCKET']) ? "unix_socket=$env[DB_SOCKET]" : "host=127.0.0.1;port=$env[DB_PORT]";
      (new PDO("mysql:$address;dbname=shop", 'shop', 'p#w'))->exec("insert into orders values ('php')");`;
    const { cwd } = runs.open({
      files: {
        'write.php': php,
        '.env': `DB_HOST=127.0.0.1\n${address}\nDB_USER=shop\nDB_PASSWORD="p#w"\nDB_NAME=shop\n`,
        Procfile: `job: ${caller === 'process' ? 'php write.php' : 'true'}`,
        'clusterctl.yaml': 'processes: { job: { ready: finished } }',
      },
    });
    const command = caller === 'process' ? 'true' : 'php write.php';
    const output = await inLab(cwd, `../bin/clusterctl test -- ${command}; echo exit $?`, env);
    const written = await inLab(cwd, "mariadb -uroot -NB shop -e 'SELECT * FROM orders; DELETE FROM orders'");
    return { output, written };
  }

  // The sandbox does not depend on the server.
  describe.each(flavour === 'mariadb' ? platformsWithoutTap : [])('on %s without the tap', (platform) => {
    const env = withoutTap[platform];

    it.for(['process', 'command'] as const)('a %s that reads the port from .env writes nothing', async (caller) => {
      const { output, written } = await readsEnvFile(env, caller, 'DB_PORT=3306');
      expect(written, output).toBe('');
      // The output of the command is not read, so nothing shows that the hint applies.
      const cause = caller === 'process' ? 'a sandbox denies connections to .*localhost:3306' : 'denied|not permitted';
      expect(output).toMatch(new RegExp(`(?:${cause}).*exit (?!0)`, 's'));
    });

    it('nor does one that reads the socket', async () => {
      const { output, written } = await readsEnvFile(env, 'process', 'DB_SOCKET=/run/mysqld/mysqld.sock');
      expect(written, output).toBe('');
      expect(output).toContain(platform === 'Linux' ? 'Linux cannot deny a unix socket' : 'a sandbox denies');
    });

    it('a client with a fixed address fails, and the others get the copy', async () => {
      const fixed = ['django-port-fixed', 'pdo-host-fixed', 'jdbc-fixed'];
      const { output, ...result } = await run(['pdo-default', 'mysqli-host', 'rails-default', ...fixed], env);
      expect(result, output).toEqual({ failed: fixed, written: '' });
    });

    it('without the sandbox, it writes to development', async () => {
      const { written } = await readsEnvFile({ ...env, CLUSTERCTL_SANDBOX: 'off' }, 'process', 'DB_PORT=3306');
      expect(written).toBe('php');
    });
  });

  if (flavour === 'mariadb')
    it('within another sandbox of macOS, a named MySQL refuses the test', async () => {
      const env = { ...withoutTap.macOS, MACOS_SANDBOX_PROFILE: '(version 1) (allow default)' };
      const { output, written } = await readsEnvFile(env, 'process', 'DB_PORT=3306');
      expect(written, output).toBe('');
      expect(output).toContain('sandbox-exec does not work here');
    });

  it('a bypass is noticed', async () => {
    expect((await run(['pdo-default'], { CLUSTERCTL_SHARE_DATA: '1' })).written).toBe('pdo-default');
  });

  it.for(['on', 'off'])('with the tap %s, faults reach the socket of a server that no file declares', async (tap) => {
    const scenario = `cluster: { procfile: Procfile }
settle: 0s
steps:
  - { run: until test -e up; do sleep 0.05; done, within: 2m }
  - { fault: partition --isolate mysql --mode refuse }
  - { run: until test -e down; do sleep 0.05; done }`;
    const web = "while mariadb -uroot shop -e 'DO 1'; do touch up; done; touch down; exec sleep 600";
    const { cwd } = runs.open({ files: { 's.yaml': scenario, 'web.sh': web, Procfile: 'web: sh web.sh' } });
    expect(await inLab(cwd, '../bin/clusterctl chaos run s.yaml; echo exit $?', { CLUSTERCTL_TAP: tap })).toMatch(
      /exit 0$/,
    );
  });
}
