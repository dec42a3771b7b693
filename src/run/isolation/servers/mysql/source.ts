/** Chooses the databases of development's MySQL and their readers, and refuses what a copy cannot isolate. Only reads. */

import { err, ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { type SizedDatabase, sizeOf, sizeRefusal } from '../archive.ts';
import type { LeftOutDatabase, Logins } from '../kind.ts';
import { serviceRemedy } from '../service-remedy.ts';
import type { MysqlAccess } from './access.ts';
import { rightsOn } from './grants.ts';
import type { Session } from './session.ts';
import { listOf, literal, systemDatabases } from './sql.ts';

export interface Source {
  /** The databases of each session, which can read all of them. */
  readonly readers: ReadonlyMap<Session, readonly string[]>;
  readonly databases: readonly SizedDatabase[];
  /** The copied ones that the project does not name. */
  readonly unnamed: readonly SizedDatabase[];
  /** Those that the project's logins see, that it does not name, and that cannot be copied. */
  readonly leftOut: readonly LeftOutDatabase[];
}

interface Candidate extends SizedDatabase {
  readonly reader: Session;
}

/** Without one of these, a dump succeeds, and lacks tables, views, triggers or events. */
const neededRights = ['SELECT', 'SHOW VIEW', 'TRIGGER', 'EVENT'];
/** Their tables are on other servers. */
export const remoteEngines = /^(?:FEDERATED|CONNECT|SPIDER|SPHINX|S3|NDB\w*)$/i;

/**
 * Chooses each database that the project's logins see, or those of the key `databases`. `failure` is why an attempt with the unnamed ones has
 * failed, which are then left out. The error is a reason with its remedy.
 */
export async function chooseSource(
  access: MysqlAccess,
  logins: Logins,
  failure: string | null,
): Promise<Result<Source, string>> {
  if (!/^(?:OFF|0)$/.test(access.settings.get('read_only') ?? 'OFF'))
    return err('it is read-only, as a replica is, and a copy would not follow its primary: let tests use the primary');
  const seen = new Set<string>();
  for (const session of access.ofProject)
    for (const name of await session.column('SHOW DATABASES')) if (!systemDatabases.includes(name)) seen.add(name);
  const missing = logins.databases?.find((name) => !seen.has(name));
  if (missing !== undefined)
    return err(
      `its logins see no database ${plainText(missing)}: create it, or remove it from databases of its service`,
    );

  const named = new Set(logins.databases ?? [...logins.ofUrls, ...logins.ofSettings].map(({ database }) => database));
  const chosen: Candidate[] = [];
  for (const name of seen.intersection(named)) {
    const candidate = await candidateOf(access, chosen, name);
    if (!candidate.ok) return candidate;
    chosen.push(candidate.value);
  }
  const tooLarge = sizeRefusal(chosen, 0);
  if (tooLarge !== null) return err(`${tooLarge}, or name fewer under databases of its service`);

  const [others, leftOut]: [Candidate[], LeftOutDatabase[]] = [[], []];
  for (const name of logins.databases === null ? seen.difference(named) : []) {
    const candidate = failure === null ? await candidateOf(access, chosen, name) : err(failure);
    if (candidate.ok) others.push(candidate.value);
    else leftOut.push({ name, reason: candidate.error });
  }
  for (const other of others.toSorted((a, b) => a.bytes - b.bytes)) {
    const reason = sizeRefusal([other], sizeOf(chosen));
    if (reason === null) chosen.push(other);
    else leftOut.push({ name: other.name, reason });
  }
  const readers = Map.groupBy(chosen, ({ reader }) => reader).entries();
  return ok({
    readers: new Map(readers.map(([reader, databases]) => [reader, databases.map(({ name }) => name)])),
    databases: chosen,
    unnamed: chosen.filter(({ name }) => !named.has(name)),
    leftOut,
  });
}

/** The error is why the database cannot be copied, with the remedy. */
async function candidateOf(
  access: MysqlAccess,
  chosen: readonly Candidate[],
  name: string,
): Promise<Result<Candidate, string>> {
  const reader = await readerOf(
    access,
    chosen.map((one) => one.reader),
    name,
  );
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
  return ok({ name, reader: reader.value, bytes: tables.reduce((sum, [, , bytes]) => sum + Number(bytes), 0) });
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
