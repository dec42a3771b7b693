/** What clusterctl knows of Rails. hooks/clusterctl_rails.rb moves its SQLite databases and uploads. Pure. */
import { delimiter } from 'node:path';
import * as z from 'zod';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { maybe, readForeignFile, text } from '../../base/files/foreign-file.ts';
import { type ConfiguredServers, computed, databaseServer, evaluate, unknownAddress } from './configured-servers.ts';
import type { Framework } from './framework.ts';

export const rails: Framework = {
  marker: 'bin/rails',
  commands: /\b(?:rails|puma|sidekiq)\b/,
  // RUBYOPT cannot hold a path with a blank.
  loaders: (hooks) => [
    { variable: 'RUBYOPT', item: '-rclusterctl_rails', separator: ' ' },
    { variable: 'RUBYLIB', item: hooks, separator: delimiter },
  ],
  // A running Spring would fork the application outside the test.
  variables: (prefix) => ({ PIDFILE: `${prefix}.pid`, DISABLE_SPRING: '1' }),
};

const databaseSchema = z.object({ adapter: text, host: text, port: text, url: text });
const railsSchema = z.object({ development: databaseSchema.extend({ primary: maybe(databaseSchema) }) });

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
