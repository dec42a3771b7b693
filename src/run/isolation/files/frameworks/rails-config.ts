/** Reads `config/database.yml` of Rails. It needs the parser of YAML, so tests load it late. Pure. */
import * as z from 'zod';
import { maybe, readForeignFile, text } from '../../../../base/files/foreign-file.ts';
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import {
  type ConfiguredServers,
  computed,
  type DatabaseSettings,
  databaseServer,
  evaluate,
  unknownAddress,
} from '../../servers/configured-servers.ts';
import { railsFile } from './rails.ts';

const databaseSchema = z.object({ adapter: text, host: text, port: text, url: text });
const railsSchema = z.object({ development: databaseSchema.extend({ primary: maybe(databaseSchema) }) });
const loginSchema = databaseSchema.extend({
  adapter: z.string(),
  socket: text,
  username: text,
  password: text,
  database: text,
});
const environmentSchema = maybe(
  z.union([loginSchema.transform((only) => ({ only })), z.record(z.string(), maybe(loginSchema))]),
);
const environmentsSchema = z.object({ development: environmentSchema, test: environmentSchema });

/** Reads the development database from `config/database.yml`. */
export function railsServers(file: string, content: string, env: EnvironmentVariables): ConfiguredServers {
  const read = readForeignFile(file, withoutErb(content, env).yaml, railsSchema);
  if (!read.ok) return unknownAddress(file);
  const { development } = read.value.data;
  return databaseServer(file, development.primary ?? development);
}

/** Reads all databases of the environments development and test. A URL takes the place of the address. */
export function railsDatabases(content: string, env: EnvironmentVariables): readonly DatabaseSettings[] {
  const { yaml, values } = withoutErb(content, env);
  const read = readForeignFile(railsFile, yaml, environmentsSchema);
  const all = read.ok ? Object.values(read.value.data).flatMap((own) => Object.values(own ?? {})) : [];
  const filledIn = (value: string | undefined): string | undefined =>
    value?.replace(new RegExp(`${computed}(\\d+)_`, 'g'), (_, at: string) => values[Number(at)] ?? computed);
  return all.flatMap((database): DatabaseSettings | [] => {
    if (database === undefined) return [];
    const settings = Object.fromEntries(Object.entries(database).map(([key, value]) => [key, filledIn(value)]));
    return database.url || env['DATABASE_URL'] ? { ...settings, host: computed, port: computed } : settings;
  });
}

/** A value that could change the structure of the YAML is replaced with its number in `values`. */
function withoutErb(
  content: string,
  env: EnvironmentVariables,
): { readonly yaml: string; readonly values: readonly string[] } {
  const values: string[] = [];
  const yaml = content.replace(/<%(=?)([^%]*)%>/g, (_, prints: string, code: string) => {
    const value = prints ? evaluate(code, env) : '';
    return /^(?:[\w/][\w./:@-]*)?$/.test(value) ? value : `${computed}${values.push(value) - 1}_`;
  });
  return { yaml, values };
}
