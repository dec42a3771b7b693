/** Reads the address and the login of a database from a framework's configuration, without running its Ruby or Python. Pure. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';

export interface ConfiguredServers {
  /** They may hold passwords, and may name other machines. */
  readonly urls: readonly string[];
  readonly notes: readonly string[];
}

type Database = Readonly<Partial<Record<'adapter' | 'host' | 'port' | 'url', string | undefined>>>;

/** A database of a framework's configuration. An empty text is a value that is missing, or that only running the code would reveal. */
export interface ConfiguredDatabase {
  readonly file: string;
  readonly scheme: string;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** Its port on this machine, which is 0 for the default and for a socket. Null if it is elsewhere or unknown. */
  readonly localPort: number | null;
  /** Where a driver in C calls it, whatever the variables say. Null if a variable or the driver's default decides. */
  readonly fixed: Target | null;
}

export type DatabaseSettings = Readonly<
  Partial<Record<'adapter' | 'host' | 'port' | 'socket' | 'username' | 'password' | 'database', string | undefined>>
>;

/** Stands for a value that only running the code would reveal. It is a plain scalar in YAML. */
export const computed = '__computed__';

export function databaseServer(file: string, database: Database): ConfiguredServers {
  const { adapter = '', host = '', port = '', url } = database;
  if ((url || adapter + host + port).includes(computed)) return unknownAddress(file);
  if (url) return { urls: [url], notes: [] };
  const scheme = schemeOfAdapter(adapter);
  if (scheme === null) return { urls: [], notes: [] };
  const usesSocket = host === '' || host.startsWith('/') || (/mysql/.test(adapter) && host === 'localhost');
  return {
    urls: [`${scheme}://${usesSocket ? 'localhost' : host}${port && `:${port}`}`],
    notes: usesSocket ? [`${file}: faults do not reach the database's unix socket: set its host to 127.0.0.1`] : [],
  };
}

/** `otherwise` has the same settings with other values in the variables that a test may change. Null for a database such as SQLite. */
export function configuredDatabase(
  file: string,
  settings: DatabaseSettings,
  otherwise: DatabaseSettings,
): ConfiguredDatabase | null {
  const known = (key: keyof DatabaseSettings): string =>
    settings[key]?.includes(computed) ? '' : (settings[key] ?? '');
  const isFixed = (key: keyof DatabaseSettings): boolean =>
    otherwise[key] === settings[key] && !settings[key]?.includes(computed);
  const [scheme, host] = [schemeOfAdapter(known('adapter')), settings.host ?? ''];
  // Trilogy reads no variable, and takes localhost for a TCP address.
  const isTrilogy = known('adapter') === 'trilogy';
  const usesSocket = isTrilogy ? known('socket') !== '' : /^(?:localhost|\/.*)?$/.test(host);
  const key = usesSocket ? (host.startsWith('/') ? 'host' : 'socket') : 'port';
  const value = isFixed(key) ? known(key) || (isTrilogy ? '3306' : '') : '';
  const fixed = value === '' ? null : usesSocket ? { path: value } : { host: host || 'localhost', port: Number(value) };
  const localPort = usesSocket
    ? 0
    : isLocalhost(host || 'localhost') && !settings.port?.includes(computed)
      ? Number(known('port'))
      : null;
  const login = { user: known('username'), password: known('password'), database: known('database') };
  return scheme === null ? null : { file, scheme, ...login, localPort, fixed };
}

function schemeOfAdapter(adapter: string): string | null {
  return /postg/.test(adapter) ? 'postgres' : /mysql|trilogy/.test(adapter) ? 'mysql' : null;
}

export function unknownAddress(file: string): ConfiguredServers {
  return { urls: [], notes: [`${file}: cannot read the database's address: check the services in clusterctl.yaml`] };
}

/** Evaluates a literal, or a variable lookup with an optional default, such as `ENV.fetch("DB_PORT") { 5432 }`. */
export function evaluate(expression: string, env: EnvironmentVariables): string {
  const [, variable, fallback = ''] = /^[\w.([\s]+["']([A-Z][A-Z\d_]*)["'](.*)$/s.exec(expression.trim()) ?? [];
  if (variable === undefined) return literal(expression.trim());
  return env[variable] || literal(fallback.replace(/\b(?:default=|cast=\w+|or\b)|[\s,|(){}\]]/g, ''));
}

function literal(source: string): string {
  const match = /^(?:["']([^"']*)["']|(\d*)|nil|None)$/.exec(source);
  return match === null ? computed : (match[1] ?? match[2] ?? '');
}
