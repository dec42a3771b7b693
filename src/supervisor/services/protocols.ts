/** What is commonly known about the servers that applications use. Pure. */

export interface Protocol {
  /** URL schemes. The first one is also the suggested name for a service. */
  readonly schemes: readonly [string, ...string[]];
  readonly port: number;
  /** Matches a command that runs such a server. Absent if any program may be one. */
  readonly programs?: RegExp;
  /** Present if workers take jobs from it. */
  readonly isBroker?: true;
}

const protocols: readonly Protocol[] = [
  {
    schemes: ['postgres', 'postgresql', 'postgis', 'psql', 'pgsql', 'ecto'],
    port: 5432,
    programs: /\b(?:postgres|postmaster|pg_ctl\w*)(?:\s|$)/,
  },
  { schemes: ['mysql', 'mysql2', 'mariadb', 'trilogy'], port: 3306, programs: /\b(?:mysqld|mariadbd)/ },
  {
    schemes: ['redis', 'rediss', 'valkey', 'valkeys'],
    port: 6379,
    programs: /\b(?:redis|valkey)-server/,
    isBroker: true,
  },
  { schemes: ['mongodb'], port: 27_017, programs: /\bmongod\b/ },
  { schemes: ['memcached', 'memcache'], port: 11_211, programs: /\bmemcached(?:\s|$)/ },
  { schemes: ['amqp', 'pyamqp'], port: 5672, programs: /\brabbitmq-server/, isBroker: true },
  { schemes: ['amqps'], port: 5671, programs: /\brabbitmq-server/, isBroker: true },
  { schemes: ['nats'], port: 4222, programs: /\bnats-server/, isBroker: true },
  { schemes: ['kafka'], port: 9092, programs: /\bkafka-server/, isBroker: true },
  { schemes: ['mqtt'], port: 1883, programs: /\bmosquitto(?:\s|$)/, isBroker: true },
  { schemes: ['sqlserver', 'mssql'], port: 1433, programs: /\bsqlservr/ },
  { schemes: ['smtp'], port: 25 },
  { schemes: ['http', 'ws'], port: 80 },
  { schemes: ['https', 'wss'], port: 443 },
];

/** A driver beside a `+` is ignored, as in `postgresql+asyncpg` and `db+postgresql`. */
export function protocolOfScheme(scheme: string): Protocol | undefined {
  return protocols.find(({ schemes }) => scheme.split('+').some((part) => schemes.includes(part)));
}

/** Whether a URL with this scheme names a database, a broker or a mail server. */
export function isStoreScheme(scheme: string): boolean {
  return /^(?!http)./.test(protocolOfScheme(scheme)?.schemes[0] ?? '');
}

export function protocolAtPort(port: number): Protocol | undefined {
  return protocols.find((protocol) => protocol.port === port);
}

/** Matches variables that name a dependency. Others, such as APP_URL or VITE_PORT, usually name the application. */
export const dependencyVariable =
  /(?:^|_)(?:DB|DATABASE|PG|POSTGRES|SQL|MYSQL|MONGO|REDIS|CACHE|MEMCACHE|RABBIT|KAFKA|SMTP|E?MAIL|S3|MINIO|\w*SEARCH)/;
