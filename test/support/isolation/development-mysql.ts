/** A MariaDB or MySQL as a developer has it. */
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { freePorts } from '../machine/ports.ts';
import { until } from '../until.ts';

export const flavours = ['mariadb', 'mysql'] as const;
export type Flavour = (typeof flavours)[number];

export const mysqlPrograms =
  process.env['MYSQL_PROGRAMS'] ?? join(process.env['NEWEST_SERVERS_DIR'] ?? '/var/tmp/clusterctl-ci', 'mysql/bin');
export const hasMysqlServers =
  existsSync('/usr/sbin/mariadbd') && existsSync(mysqlPrograms) && process.getuid?.() === 0;
export const clientOf = (flavour: Flavour): string =>
  flavour === 'mariadb' ? '/usr/bin/mariadb' : `${mysqlPrograms}/mysql`;

export interface DevelopmentMysql extends AsyncDisposable {
  readonly port: number;
  readonly socket: string;
  /** Runs SQL as root, whose password is `root`. */
  sql(text: string): Promise<string>;
}

/** Starts it as the user `uid`. The account `app`, with the password `pw`, may use every database whose name begins with `shop`. */
export async function startMysql(
  flavour: Flavour,
  uid: number,
  flags: readonly string[] = [],
): Promise<DevelopmentMysql> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  chmodSync(cwd, 0o1777);
  const [port = 0] = await freePorts(1);
  const socket = join(cwd, 'db.sock');
  const run = execa({ uid, gid: uid, cwd });
  const common = [
    '--no-defaults',
    `--datadir=${cwd}/data`,
    '--innodb-flush-log-at-trx-commit=0',
    '--innodb-doublewrite=0',
  ];
  const program =
    flavour === 'mariadb'
      ? ['/usr/sbin/mariadbd', ...common]
      : [`${mysqlPrograms}/mysqld`, ...common, '--mysqlx=OFF', '--innodb-flush-method=nosync'];
  if (flavour === 'mariadb')
    await run`mariadb-install-db ${common} --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal`;
  else await run`${program} --initialize-insecure`;
  const server = run({ reject: false })`${program} --bind-address=127.0.0.1 --port=${port} --socket=${socket} ${flags}`;
  const as = async (password: string, input: string) =>
    (
      await execa({
        input,
        env: { MYSQL_PWD: password },
      })`${clientOf(flavour)} --no-defaults --default-character-set=utf8mb4 -uroot -NB -S ${socket}`
    ).stdout;
  await until(() => as('', 'SELECT 1').then(Boolean, () => false), { everyMs: 100 });
  await as(
    '',
    `CREATE DATABASE shop; CREATE USER app@localhost IDENTIFIED BY 'pw'; GRANT ALL ON \`shop%\`.* TO app@localhost;
    DROP USER IF EXISTS root@'127.0.0.1', root@'::1'; ALTER USER root@localhost IDENTIFIED BY 'root'`,
  );
  return {
    port,
    socket,
    sql: (text) => as('root', text),
    async [Symbol.asyncDispose]() {
      server.kill('SIGKILL');
      await server;
      rmSync(cwd, { recursive: true, force: true });
    },
  };
}
