/** The one table of the servers that applications use, for `init`, services and the guard of tests. Pure. */

export interface Protocol {
  /** URL schemes. The first one is also the suggested name for a service. */
  readonly schemes: readonly [string, ...string[]];
  readonly port: number;
  /** Matches a command that runs such a server. Absent if any program may be one. */
  readonly programs?: RegExp;
  /** Matches the paths of its unix sockets by their default names. */
  readonly sockets?: RegExp;
  /** The words that stand for it in variables, as in REDIS_HOST. */
  readonly words?: readonly string[];
  /** `init` gives its service this name. Absent for a server that `init` names after its variable. */
  readonly role?: string;
  /** Present if workers take jobs from it. */
  readonly isBroker?: true;
  /** Present if its URLs begin with http, so that only a variable's name or a program tells it from any web server. */
  readonly speaksHttp?: true;
}

export const mail: Protocol = { schemes: ['smtp', 'smtps'], port: 25, words: ['SMTP', 'MAIL', 'EMAIL', 'MAILER'] };

const rabbit = { programs: /\brabbitmq-server/, role: 'broker', isBroker: true } as const;

/** The servers that keep data or jobs. */
export const stores: readonly Protocol[] = [
  {
    schemes: ['postgres', 'postgresql', 'postgis', 'psql', 'pgsql', 'ecto'],
    port: 5432,
    programs: /\b(?:postgres|postmaster|pg_ctl\w*)(?:\s|$)/,
    sockets: /\/\.s\.PGSQL\.\d+$/,
    words: ['PG', 'POSTGRES', 'POSTGRESQL'],
    role: 'db',
  },
  {
    schemes: ['mysql', 'mysql2', 'mariadb', 'trilogy'],
    port: 3306,
    programs: /\b(?:mysqld|mariadbd)/,
    sockets: /\/(?:mysql|maria)[^/]*\.sock$/,
    words: ['MYSQL', 'MARIADB'],
    role: 'db',
  },
  {
    schemes: ['redis', 'rediss', 'valkey', 'valkeys'],
    port: 6379,
    programs: /\b(?:redis|valkey)-server/,
    sockets: /\/(?:redis|valkey)[^/]*\.sock$/,
    words: ['REDIS', 'VALKEY'],
    role: 'cache',
    isBroker: true,
  },
  {
    schemes: ['mongodb'],
    port: 27_017,
    programs: /\bmongod\b/,
    sockets: /\/mongodb[^/]*\.sock$/,
    words: ['MONGO', 'MONGODB'],
    role: 'mongo',
  },
  {
    schemes: ['memcached', 'memcache'],
    port: 11_211,
    programs: /\bmemcached(?:\s|$)/,
    sockets: /\/memcached[^/]*\.sock$/,
    words: ['MEMCACHE', 'MEMCACHED'],
  },
  { ...rabbit, schemes: ['amqp', 'pyamqp'], port: 5672, words: ['AMQP', 'RABBIT', 'RABBITMQ'] },
  { ...rabbit, schemes: ['amqps'], port: 5671 },
  { schemes: ['nats'], port: 4222, programs: /\bnats-server/, words: ['NATS'], role: 'nats', isBroker: true },
  { schemes: ['kafka'], port: 9092, programs: /\bkafka-server|\bkafka\.Kafka\b/, words: ['KAFKA'], isBroker: true },
  { schemes: ['mqtt'], port: 1883, programs: /\bmosquitto(?:\s|$)/, words: ['MQTT'], isBroker: true },
  { schemes: ['sqlserver', 'mssql'], port: 1433, programs: /\bsqlservr/, words: ['MSSQL', 'SQLSERVER'] },
  {
    schemes: ['elasticsearch', 'opensearch'],
    port: 9200,
    programs: /\borg\.(?:elastic|open)search\./,
    words: ['SEARCH', 'ELASTICSEARCH', 'OPENSEARCH', 'MEILISEARCH'],
    speaksHttp: true,
  },
  { schemes: ['minio'], port: 9000, programs: /\bminio server\b/, words: ['S3', 'MINIO'], speaksHttp: true },
];

const protocols: readonly Protocol[] = [
  ...stores,
  mail,
  { schemes: ['http', 'ws'], port: 80 },
  { schemes: ['https', 'wss'], port: 443 },
];

/** The words of variables that may stand for one of several stores, with the first schemes of the likely ones. */
const generalWords: Readonly<Record<string, readonly string[]>> = {
  DB: ['postgres', 'mysql'],
  DATABASE: ['postgres', 'mysql'],
  SQL: ['postgres', 'mysql'],
  CACHE: ['redis', 'memcached'],
};
const addressSuffix =
  /_?(?:HOSTS?|HOSTNAME|SERVERS?|BROKERS|ADDR|ADDRESS|PORT|SOCKET|ENDPOINT|ENDPOINT_URL|UR[LI]|DSN)$/;

/** A driver beside a `+` is ignored, as in `postgresql+asyncpg` and `db+postgresql`. */
export function protocolOfScheme(scheme: string): Protocol | undefined {
  return protocols.find(({ schemes }) => scheme.split('+').some((part) => schemes.includes(part)));
}

/** Leaves out the default ports of stores that speak HTTP, which many other programs use too. */
export function protocolAtPort(port: number): Protocol | undefined {
  return protocols.find((protocol) => protocol.port === port && protocol.speaksHttp !== true);
}

export function isStore(protocol: Protocol | undefined): protocol is Protocol {
  return protocol !== undefined && stores.includes(protocol);
}

export function storeAtPort(port: number): Protocol | undefined {
  return [protocolAtPort(port)].find(isStore);
}

/** Returns the store that a command runs. */
export function storeOfProgram(command: string): Protocol | undefined {
  return stores.find(({ programs }) => programs?.test(command));
}

export function storeOfSocket(path: string): Protocol | undefined {
  return stores.find(({ sockets }) => sockets?.test(path));
}

/**
 * Returns the stores or the mail server whose address a variable may hold, by its name in any case. Empty for a name such as APP_URL,
 * PGADMIN_PORT or POSTGRES_IMAGE. Other words may stand before the suffix, as in DB_REPLICA_HOST, but not after those of mail and HTTP, because
 * EMAIL_LOGO_URL and S3_ASSET_HOST hold links.
 */
export function protocolsOfVariable(name: string): readonly Protocol[] {
  const suffix = addressSuffix.exec(name.toUpperCase());
  const words = suffix === null ? [] : name.slice(0, suffix.index).toUpperCase().split('_');
  const own = protocols.filter((protocol) =>
    (protocol === mail || protocol.speaksHttp ? words.slice(-1) : words).some((word) => protocol.words?.includes(word)),
  );
  if (own.length > 0) return own;
  const likely = words.flatMap((word) => (Object.hasOwn(generalWords, word) ? (generalWords[word] ?? []) : []));
  return stores.filter(({ schemes }) => likely.includes(schemes[0]));
}
