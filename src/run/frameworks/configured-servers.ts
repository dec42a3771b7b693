/** Reads the address of a database from a framework's configuration, without running its Ruby or Python. Pure. */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';

export interface ConfiguredServers {
  /** They may hold passwords, and may name other machines. */
  readonly urls: readonly string[];
  readonly notes: readonly string[];
}

type Database = Readonly<Partial<Record<'adapter' | 'host' | 'port' | 'url', string | undefined>>>;

/** Stands for a value that only running the code would reveal. It is a plain scalar in YAML. */
export const computed = '__computed__';

export function databaseServer(file: string, database: Database): ConfiguredServers {
  const { adapter = '', host = '', port = '', url } = database;
  if ((url || adapter + host + port).includes(computed)) return unknownAddress(file);
  if (url) return { urls: [url], notes: [] };
  const scheme = /postg/.test(adapter) ? 'postgres' : /mysql|trilogy/.test(adapter) ? 'mysql' : null;
  if (scheme === null) return { urls: [], notes: [] };
  const usesSocket = host === '' || host.startsWith('/') || (/mysql/.test(adapter) && host === 'localhost');
  return {
    urls: [`${scheme}://${usesSocket ? 'localhost' : host}${port && `:${port}`}`],
    notes: usesSocket ? [`${file}: faults do not reach the database's unix socket: set its host to 127.0.0.1`] : [],
  };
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
