/** What is commonly known about the servers that applications use. Pure. */

export interface Protocol {
  /** URL schemes. The first one is also the suggested name for a service. */
  readonly schemes: readonly [string, ...string[]];
  readonly port: number;
}

const protocols: readonly Protocol[] = [
  { schemes: ['postgres', 'postgresql', 'postgis', 'psql', 'pgsql', 'ecto'], port: 5432 },
  { schemes: ['mysql', 'mysql2', 'mariadb', 'trilogy'], port: 3306 },
  { schemes: ['redis', 'rediss', 'valkey', 'valkeys'], port: 6379 },
  { schemes: ['mongodb'], port: 27_017 },
  { schemes: ['memcached', 'memcache'], port: 11_211 },
  { schemes: ['amqp', 'pyamqp'], port: 5672 },
  { schemes: ['amqps'], port: 5671 },
  { schemes: ['nats'], port: 4222 },
  { schemes: ['kafka'], port: 9092 },
  { schemes: ['mqtt'], port: 1883 },
  { schemes: ['sqlserver', 'mssql'], port: 1433 },
  { schemes: ['smtp'], port: 25 },
  { schemes: ['http', 'ws'], port: 80 },
  { schemes: ['https', 'wss'], port: 443 },
];

/** A driver after a `+` is ignored, as in `postgresql+asyncpg`. */
export function protocolOfScheme(scheme: string): Protocol | undefined {
  return protocols.find(({ schemes }) => schemes.includes(scheme.replace(/\+.*/, '')));
}

export function protocolAtPort(port: number): Protocol | undefined {
  return protocols.find((protocol) => protocol.port === port);
}

/** Matches variables that name a dependency. Others, such as APP_URL or VITE_PORT, usually name the application. */
export const dependencyVariable =
  /(?:^|_)(?:DB|DATABASE|PG|POSTGRES|SQL|MYSQL|MONGO|REDIS|CACHE|MEMCACHE|RABBIT|KAFKA|SMTP|E?MAIL|S3|MINIO|\w*SEARCH)/;
