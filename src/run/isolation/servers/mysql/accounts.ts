/** Reads the accounts of development's MySQL as statements: all of them if a known login may, and otherwise those of the logins. */
import type { MysqlAccess } from './access.ts';
import { parseGrant, rightsOn } from './grants.ts';
import type { Session } from './session.ts';
import type { Source } from './source.ts';
import { account, identifier, listOf, literal, systemDatabases } from './sql.ts';

export interface Accounts {
  /** MySQL does not create an account that is already a definer, so these come before the data. */
  readonly creations: readonly string[];
  /** These need the tables. */
  readonly grants: readonly string[];
  /** The definers that no login can read. They get all rights on the copied databases. */
  readonly unread: readonly string[];
  /** Whether anybody may log in without a password, and then write files. */
  readonly hasOpenSuperuser: boolean;
}

interface Account {
  readonly creations: readonly string[];
  readonly grants: readonly string[];
}

/** Each installation has these. */
const builtIn = ['mariadb.sys', 'mysql.sys', 'mysql.session', 'mysql.infoschema'];
const defaultRoles = / DEFAULT ROLE (?:`(?:[^`]|``)*`[@,]?)+/;
/** SET GLOBAL can make the server write any file of its user. */
const powerfulRights = ['SUPER', 'SYSTEM_VARIABLES_ADMIN', 'CREATE USER'];

export async function readAccounts(access: MysqlAccess, source: Source): Promise<Accounts> {
  const sessions = [...new Set([...source.readers.keys(), ...access.ofProject])];
  const readable = await allAccounts(sessions, access.isMariadb);
  const known = readable ?? (await ownAccounts(sessions, access.isMariadb));
  const tables = new Set<string>();
  const definers = new Set<string>();
  for (const [session, databases] of source.readers) {
    const list = listOf(databases);
    for (const names of await session.rows(
      `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema IN ${list}`,
    ))
      tables.add(identifier(...names));
    for (const [table, prefix] of [
      ['views', 'table'],
      ['triggers', 'trigger'],
      ['routines', 'routine'],
      ['events', 'event'],
    ])
      for (const name of await session.column(
        `SELECT definer FROM information_schema.${table} WHERE ${prefix}_schema IN ${list}`,
      ))
        if (name !== '') definers.add(name);
  }
  const databases = source.databases.map(({ name }) => name);
  const unread = readable === null ? [...definers].filter((name) => !known.has(name)) : [];
  const assumed = unread.map((name) => ({
    creations: [`CREATE USER IF NOT EXISTS ${account(name)} ACCOUNT LOCK`],
    grants: databases.map((database) => `GRANT ALL ON ${identifier(database)}.* TO ${account(name)}`),
  }));
  const hasObject = (statement: string): boolean => {
    const { database = null, object = null, isRoutine = false } = parseGrant(statement) ?? {};
    if (database === null || object === null || systemDatabases.includes(database)) return true;
    return isRoutine ? databases.includes(database) : tables.has(identifier(database, object));
  };
  const all = [...known.values(), ...assumed];
  const grants = [...new Set(all.flatMap((one) => one.grants))].filter(
    (line) => !line.startsWith('GRANT PROXY') && hasObject(line),
  );
  // A view can be created only if its definer may execute its functions.
  const existing = [...definers].filter((name) => known.has(name) || unread.includes(name)).map(account);
  const isDefaultRole = (line: string): number => Number(line.includes(' DEFAULT ROLE '));
  return {
    creations: [
      ...new Set(all.flatMap(({ creations }) => creations)),
      ...existing.map((name) => `GRANT EXECUTE ON *.* TO ${name}`),
    ],
    grants: [
      ...existing.map((name) => `REVOKE EXECUTE ON *.* FROM ${name}`),
      ...grants.toSorted((a, b) => isDefaultRole(a) - isDefaultRole(b)),
    ],
    unread,
    hasOpenSuperuser: known.values().some(isOpenSuperuser),
  };
}

/** Resolves to the accounts by `USER@HOST`, or to null if no session may read them. */
async function allAccounts(
  sessions: readonly Session[],
  isMariadb: boolean,
): Promise<ReadonlyMap<string, Account> | null> {
  for (const session of sessions) {
    if (!rightsOn(await session.column('SHOW GRANTS'), 'mysql').has('SELECT')) continue;
    if (!isMariadb) await session.rows('SET print_identified_with_as_hex = ON');
    const accounts = new Map<string, Account>();
    const sql = `SELECT user, host, ${isMariadb ? 'is_role' : "'N'"} FROM mysql.user WHERE user NOT IN ${listOf(builtIn)}`;
    for (const [user, host, isRole] of await session.rows(sql)) {
      const name = `${user}@${host}`;
      const isPublic = isRole === 'Y' && user === 'PUBLIC';
      const [created = `CREATE ROLE ${account(name)}`] =
        isRole === 'Y' ? [] : await session.column(`SHOW CREATE USER ${account(name)}`);
      const grants = await session.column(`SHOW GRANTS FOR ${isPublic ? 'PUBLIC' : account(name)}`);
      accounts.set(name, accountOf(name, isPublic ? [] : [created], grants));
    }
    return accounts;
  }
  return null;
}

/** SHOW GRANTS includes the rights of the active roles. */
async function ownAccounts(sessions: readonly Session[], isMariadb: boolean): Promise<ReadonlyMap<string, Account>> {
  const accounts = new Map<string, Account>();
  for (const session of sessions) {
    const [name = ''] = await session.column('SELECT current_user()');
    const [created = ''] = await session.column('SHOW CREATE USER CURRENT_USER()');
    const grants = await session.column('SHOW GRANTS');
    const roles = grants.flatMap((line) =>
      parseGrant(line) === null ? (/^GRANT (`.*`) TO /s.exec(line)?.[1] ?? []) : [],
    );
    const withPassword = isMariadb
      ? created
      : created.replace(/ AS '?<secret>'?/, () => ` BY ${literal(session.login.password)}`);
    accounts.set(
      name,
      accountOf(name, [...roles.map((role) => `CREATE ROLE IF NOT EXISTS ${role}`), withPassword], grants),
    );
  }
  return accounts;
}

/** A default role must have been granted first. */
function accountOf(name: string, creations: readonly string[], grants: readonly string[]): Account {
  const [roles] = defaultRoles.exec(creations.at(-1) ?? '') ?? [];
  return {
    creations: creations.map((line) => line.replace(defaultRoles, '')),
    grants: roles === undefined ? grants : [...grants, `ALTER USER ${account(name)}${roles}`],
  };
}

function isOpenSuperuser({ creations, grants }: Account): boolean {
  const created = creations.at(-1) ?? '';
  const needsLogin = / (?:AS|BY|USING) |socket|ACCOUNT LOCK|^CREATE ROLE|^$/.test(created);
  const rights = rightsOn(grants, null);
  return !needsLogin && powerfulRights.some((right) => rights.has(right));
}
