/** Chooses the databases of development's MySQL and their readers, and refuses what a copy cannot isolate. Only reads. */
import { listed } from '../../../../base/english.ts';
import { plainText } from '../../../../base/plain-text.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { type SizedDatabase, sizeRefusal } from '../archive.ts';
import type { Logins } from '../kind.ts';
import { serviceRemedy } from '../service-remedy.ts';
import type { MysqlAccess } from './access.ts';
import { rightsOn } from './grants.ts';
import type { Session } from './session.ts';
import { listOf, literal, systemDatabases } from './sql.ts';

export interface Source {
  /** The databases of each session, which can read all of them. */
  readonly readers: ReadonlyMap<Session, readonly string[]>;
  readonly databases: readonly SizedDatabase[];
  /** Those that the project's logins may use, and that are not copied. */
  readonly leftOut: readonly string[];
}

/** Without one of these, a dump succeeds, and lacks tables, views, triggers or events. */
const neededRights = ['SELECT', 'SHOW VIEW', 'TRIGGER', 'EVENT'];
/** Their tables are on other servers. */
export const remoteEngines = /^(?:FEDERATED|CONNECT|SPIDER|SPHINX|S3|NDB\w*)$/i;

/** The error is a reason with its remedy. */
export async function chooseSource(access: MysqlAccess, logins: Logins): Promise<Result<Source, string>> {
  if (!/^(?:OFF|0)$/.test(access.settings.get('read_only') ?? 'OFF'))
    return err('it is read-only, as a replica is, and a copy would not follow its primary: let tests use the primary');
  const ofFiles = [...logins.ofUrls, ...logins.ofSettings].map(({ database }) => database).filter(Boolean);
  const [seen, chosen] = [new Set<string>(), new Set<string>()];
  for (const session of access.ofProject) {
    const own = (await session.column('SHOW DATABASES')).filter((name) => !systemDatabases.includes(name));
    // Applications use siblings of the database in their URL, but root sees the databases of all projects.
    const seesAll = rightsOn(await session.column('SHOW GRANTS'), null).has('SELECT');
    const wanted = logins.databases ?? (seesAll && ofFiles.length > 0 ? ofFiles : own);
    for (const name of own) seen.add(name);
    for (const name of own) if (wanted.includes(name)) chosen.add(name);
  }
  const missing = logins.databases?.find((name) => !chosen.has(name));
  if (missing !== undefined)
    return err(
      `its logins see no database ${plainText(missing)}: create it, or remove it from databases of its service`,
    );

  const readers = new Map<Session, readonly string[]>();
  const databases: SizedDatabase[] = [];
  for (const name of chosen) {
    const reader = await readerOf(access, [...readers.keys()], name);
    if (!reader.ok) return reader;
    const tables = await reader.value.rows(
      `SELECT table_name, engine, data_length + index_length FROM information_schema.tables WHERE table_schema = ${literal(name)}`,
    );
    const [table, engine] = tables.find(([, own = '']) => remoteEngines.test(own)) ?? [];
    if (table !== undefined)
      return err(
        plainText(
          `the table ${name}.${table} has the engine ${engine}, so its copy would change another server: name the other databases under databases of its service`,
        ),
      );
    readers.set(reader.value, [...(readers.get(reader.value) ?? []), name]);
    databases.push({ name, bytes: tables.reduce((sum, [, , bytes]) => sum + Number(bytes), 0) });
  }
  const tooLarge = sizeRefusal(databases, 0);
  if (tooLarge !== null) return err(`${tooLarge}, or name fewer under databases of its service`);
  return ok({
    readers,
    databases,
    leftOut: logins.databases === null ? [...seen].filter((name) => !chosen.has(name)) : [],
  });
}

/** The databases of one reader are one consistent state, so the readers of others come first. */
async function readerOf(
  access: MysqlAccess,
  preferred: readonly Session[],
  name: string,
): Promise<Result<Session, string>> {
  let failure: string | null = null;
  for (const sessions of [async () => new Set([...preferred, ...access.ofProject]), access.ofDefaults])
    for (const session of await sessions()) {
      const held = rightsOn(await session.column('SHOW GRANTS'), name);
      const lacking = neededRights.filter((right) => !held.has(right));
      const [hidden] = await session.column(
        `SELECT routine_name FROM information_schema.routines WHERE routine_schema IN ${listOf([name])} AND routine_definition IS NULL`,
      );
      if (lacking.length === 0 && hidden === undefined) return ok(session);
      const { user } = session.login;
      failure ??=
        lacking.length > 0
          ? `${user} lacks ${listed(lacking, 'and')} on the database ${name}, so the copy could lack tables or triggers`
          : `${user} may not read the routine ${name}.${hidden}`;
    }
  return err(`${plainText(failure ?? '')}: ${serviceRemedy('an account that may read everything, such as root')}`);
}
