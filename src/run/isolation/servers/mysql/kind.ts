/** MySQL and MariaDB, of which a test gets a copy. Pure. */
import { delimiter } from 'node:path';
import { isLocalhost } from '../../../../supervisor/services/connection-string.ts';
import type { ServerKind } from '../kind.ts';

const defaultPort = 3306;
/** Those of Homebrew and of MySQL's own builds, of Debian, and of Red Hat. */
const sockets = [
  '/tmp/mysql.sock',
  '/run/mysqld/mysqld.sock',
  '/var/run/mysqld/mysqld.sock',
  '/var/lib/mysql/mysql.sock',
];

export const mysql: ServerKind = {
  scheme: 'mysql',
  titles: ['MySQL', 'MariaDB'],
  probe: { request: Buffer.alloc(0), response: /^..\0\0\n/s },
  refusalOf: (text) =>
    /\bssl[-_]?mode=verify/i.test(text)
      ? 'the application verifies its certificate, which a private server lacks: let it only require TLS'
      : null,
  defaultSockets: (port) => (port === defaultPort ? sockets : []),
  portOfSocket: () => null,
  defaults: {
    portVariable: 'MYSQL_TCP_PORT',
    variablesFor({ address, socket }, env) {
      const { DB_CONNECTION = '', DB_HOST = 'localhost', DB_PORT, MYSQL_HOME, PHP_INI_SCAN_DIR = '' } = env;
      const isLaravel = /^(?:mysql|mariadb)$/.test(DB_CONNECTION) && isLocalhost(DB_HOST);
      return {
        MYSQL_TCP_PORT: String(address.port),
        ...(isLaravel && !DB_PORT && { DB_PORT: String(address.port) }),
        ...(socket !== null && {
          MYSQL_UNIX_PORT: socket.path,
          ...(!MYSQL_HOME && { MYSQL_HOME: socket.files }),
          // An empty item stands for PHP's own folder.
          PHP_INI_SCAN_DIR: PHP_INI_SCAN_DIR + delimiter + socket.files,
        }),
      };
    },
    filesFor: ({ port }, socket) => ({
      // Debian's option file names the socket, which beats the variable.
      'my.cnf': `[client]\nsocket="${socket}"\n`,
      'clusterctl.ini': `pdo_mysql.default_socket="${socket}"\nmysqli.default_socket="${socket}"\nmysqli.default_port=${port}\n`,
    }),
    signsOfMiss: () => [],
    remedy:
      'let it take its address from a variable; a driver in C also follows MYSQL_UNIX_PORT and MYSQL_TCP_PORT if its settings have no socket or port',
  },
  load: () => import('./server.ts'),
};
