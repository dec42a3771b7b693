/** Reads the logins of the MySQL in a Compose file. Developers often give a server on their machine the same accounts. Pure. */
import * as z from 'zod';
import { maybe, readForeignFile, text } from '../../../../base/files/foreign-file.ts';
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import type { ConfiguredDatabase } from '../../servers/configured-servers.ts';

const environmentSchema = z.union([z.array(z.string()), z.record(z.string(), text)]);
const composeSchema = z.object({
  services: z.record(z.string(), maybe(z.object({ environment: maybe(environmentSchema) }))),
});

/** Replaces Compose's `$NAME`, `${NAME}` and `${NAME:-default}`. */
export function interpolated(value: string, env: EnvironmentVariables): string {
  return value.replace(
    /\$\$|\$\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\}|\$(\w+)/g,
    (_, braced?: string, fallback = '', bare?: string) => {
      const name = braced ?? bare;
      return name === undefined ? '$' : env[name] || fallback;
    },
  );
}

/** The account of the application comes before root. A file that cannot be read has none. */
export function composeDatabases(
  file: string,
  content: string,
  env: EnvironmentVariables,
): readonly ConfiguredDatabase[] {
  const read = readForeignFile(file, content, composeSchema);
  return Object.values(read.ok ? read.value.data.services : {}).flatMap(({ environment = {} } = {}) => {
    const pairs = Array.isArray(environment)
      ? environment.map((line) => line.split(/=(.*)/s))
      : Object.entries(environment);
    const variables = new Map(pairs.map(([name = '', value]) => [name, interpolated(value ?? `$${name}`, env)]));
    const setting = (name: string): string => variables.get(`MARIADB_${name}`) ?? variables.get(`MYSQL_${name}`) ?? '';
    const logins = [
      { user: setting('USER'), password: setting('PASSWORD') },
      { user: setting('ROOT_PASSWORD') && 'root', password: setting('ROOT_PASSWORD') },
    ];
    return logins
      .filter(({ user }) => user !== '')
      .map((login) => ({
        file,
        scheme: 'mysql',
        ...login,
        database: setting('DATABASE'),
        localPort: null,
        fixed: null,
      }));
  });
}
