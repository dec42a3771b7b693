/** Finds servers in the configuration of Rails and Django, without running its Ruby or Python. Pure. */
import * as z from 'zod';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { maybe, readForeignFile, text } from './foreign-file.ts';

export interface ConfiguredServers {
  /** They may hold passwords, and may name other machines. */
  readonly urls: readonly string[];
  readonly notes: readonly string[];
}

const databaseSchema = z.object({ adapter: text, host: text, port: text, url: text });
const railsSchema = z.object({ development: databaseSchema.extend({ primary: maybe(databaseSchema) }) });

/** Stands for a value that only running the code would reveal. It is a plain scalar in YAML. */
const computed = '__computed__';

/** Reads the development database from `config/database.yml`. */
export function railsServers(file: string, content: string, env: EnvironmentVariables): ConfiguredServers {
  const yaml = content.replace(/<%(=?)([^%]*)%>/g, (_, prints: string, code: string) => {
    const value = prints ? evaluate(code, env) : '';
    return /^(?:[\w/][\w./:@-]*)?$/.test(value) ? value : computed;
  });
  const read = readForeignFile(file, yaml, railsSchema);
  if (!read.ok) return unknownAddress(file);
  const { development } = read.value.data;
  return databaseServer(file, development.primary ?? development);
}

/** Reads the first entry of the last DATABASES, and the URLs of databases, caches and brokers, from a settings module. */
export function djangoServers(file: string, content: string, env: EnvironmentVariables): ConfiguredServers {
  const code = content.replace(/(?:^|[ \t])#.*/gm, '');
  const assignments = code.matchAll(/^DATABASES\s*=\s*\{\s*["']\w+["']\s*:\s*\{((?:[^{}]|\{[^{}]*\})*)\}/gm);
  const [, entry = ''] = [...assignments].at(-1) ?? [];
  const setting = (key: string) =>
    evaluate(new RegExp(`["']${key}["']\\s*:((?:[^,(]|\\([^)]*\\))*)`).exec(entry)?.[1] ?? "''", env);
  const database = databaseServer(file, { adapter: setting('ENGINE'), host: setting('HOST'), port: setting('PORT') });
  const urls = code.match(/(?<=["'])(?:postgres(?:ql)?|mysql|rediss?|amqp):\/\/[^"'\s{%]+(?=["'])/g) ?? [];
  return { urls: [...database.urls, ...urls], notes: database.notes };
}

function databaseServer(file: string, database: z.output<typeof databaseSchema>): ConfiguredServers {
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

function unknownAddress(file: string): ConfiguredServers {
  return { urls: [], notes: [`${file}: cannot read the database's address: check the services in clusterctl.yaml`] };
}

/** Evaluates a literal, or a variable lookup with an optional default, such as `ENV.fetch("DB_PORT") { 5432 }`. */
function evaluate(expression: string, env: EnvironmentVariables): string {
  const [, variable, fallback = ''] = /^[\w.([\s]+["']([A-Z][A-Z\d_]*)["'](.*)$/s.exec(expression.trim()) ?? [];
  if (variable === undefined) return literal(expression.trim());
  return env[variable] || literal(fallback.replace(/\b(?:default=|cast=\w+|or\b)|[\s,|(){}\]]/g, ''));
}

function literal(source: string): string {
  const match = /^(?:["']([^"']*)["']|(\d*)|nil|None)$/.exec(source);
  return match === null ? computed : (match[1] ?? match[2] ?? '');
}
