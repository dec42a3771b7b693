/** Finds the programs of development's PostgreSQL, and the logins with which they can read it. */
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { tryOr } from '../../../../base/try-or.ts';
import type { Development, Login, Logins } from '../kind.ts';
import {
  type Child,
  containerAt,
  finished,
  type Installation,
  ownerOf,
  type Place,
  programFolders,
  spawnInContainer,
  spawnInstalled,
} from '../place.ts';
import {
  endpointOf,
  type LoginResult,
  logIn,
  missingDatabase,
  offersTls,
  type Session,
  storedPassword,
  waysTo,
} from './login.ts';

export interface PostgresAccess {
  /** Where a private server runs. */
  readonly place: Place;
  /** The process of development's server. Null in a container. */
  readonly pid: number | null;
  /** Superusers come first. */
  readonly readers: readonly [Reader, ...Reader[]];
  /** Resolves to the login of this user without a password, if development has one. It is for tables that the readers cannot read. */
  ownReaders(): Promise<readonly Reader[]>;
}

export interface Reader {
  readonly user: string;
  /** A database to which it can connect. */
  readonly database: string;
  /** Starts a client program, such as `pg_dump`, whose transactions are read-only. `settings` are further ones, as `NAME=VALUE`. */
  read(args: readonly string[], database: string, settings?: readonly string[]): Child;
}

const neededPrograms = ['postgres', 'initdb', 'pg_ctl', 'psql', 'pg_dump', 'pg_dumpall'];

/** Resolves to null if development accepts none of the known logins. The error is a reason with its remedy. */
export async function accessPostgres(
  development: Development,
  logins: Logins,
): Promise<Result<PostgresAccess | null, string>> {
  const hasTls = await offersTls(development);
  const attempt = (login: Login): Promise<LoginResult> => firstSession(development, hasTls, login, logins);
  const results: LoginResult[] = [];
  for (const login of candidates(logins)) results.push(await attempt(login));
  const [ofService] = results;
  if (logins.ofService !== null && ofService !== undefined && ofService.type !== 'session') {
    const reason = 'error' in ofService ? plainText(ofService.error.message) : 'the server asks for a password';
    return err(`cannot log in with the user and password of its service (${reason}): correct them, or remove them`);
  }
  const sessions = results
    .filter((result) => result.type === 'session')
    .toSorted((a, b) => Number(b.isSuperuser) - Number(a.isSuperuser));
  const [first, ...others] = sessions;
  if (first?.portBehindPooler != null)
    return err(
      `it is a connection pooler, whose other clients a dump would disturb: let tests use PostgreSQL's own port, ${plainText(first.portBehindPooler)}`,
    );
  if (first === undefined || first.pid === null) return accessContainer(development, logins, first);

  const place = await installationOf(first.pid, first.majorVersion);
  if (place === null)
    return err(
      `the programs of PostgreSQL ${first.majorVersion} are neither beside its own nor on the PATH: install ${neededPrograms.join(', ')}`,
    );
  const readerOf = ({ login: { user, password, database: own, socket } }: Session): Reader => ({
    user,
    database: own,
    read(args, database, settings) {
      const { host, port } = endpointOf(development, socket);
      const login = { PGHOST: host, PGPORT: String(port), PGUSER: user, PGPASSWORD: password };
      // A peer login needs our own user, and not that of the server.
      const runner = socket === undefined ? place : { ...place, owner: null };
      return spawnInstalled(runner, args, { ...login, ...readOnly(database, settings) });
    },
  });
  const ownReaders = async (): Promise<readonly Reader[]> => {
    const own = await attempt({ user: ownUser(), password: '', database: first.login.database });
    return own.type === 'session' ? [readerOf(own)] : [];
  };
  return ok({ place, pid: first.pid, readers: [readerOf(first), ...others.map(readerOf)], ownReaders });
}

/** Within a container, the superuser needs no login of the application. */
async function accessContainer(
  { address }: Development,
  logins: Logins,
  session: Session | undefined,
): Promise<Result<PostgresAccess | null, string>> {
  const container = address === null ? null : await containerAt(address);
  if (container === null)
    return session === undefined
      ? ok(null)
      : err('it is neither a visible process of this machine nor a Docker container, as behind a tunnel');
  const { POSTGRES_USER = 'postgres', POSTGRES_PASSWORD = '' } = container.variables;
  const { user, password } = logins.ofService ?? { user: POSTGRES_USER, password: POSTGRES_PASSWORD };
  const login = { PGUSER: user, PGPASSWORD: password, PGPORT: String(container.port) };
  const reader: Reader = {
    user,
    database: session?.login.database ?? 'postgres',
    read: (args, database, settings) =>
      spawnInContainer(container.id, args, { ...login, ...readOnly(database, settings) }),
  };
  const place = { type: 'image', image: container.image, user: 'postgres' } as const;
  return ok({ place, pid: null, readers: [reader], ownReaders: async () => [] });
}

function readOnly(database: string, settings: readonly string[] = []): Readonly<Record<string, string>> {
  const options = ['default_transaction_read_only=on', ...settings].map((setting) => `-c ${setting}`);
  return { PGDATABASE: database, PGOPTIONS: options.join(' '), PGAPPNAME: 'clusterctl' };
}

/** The login of the service comes first. */
function candidates({ ofService, ofUrls, observed, databases, environment }: Logins): readonly Login[] {
  const named = databases?.[0] ?? ofUrls.find(({ database }) => database !== '')?.database;
  const given = [...(ofService === null ? [] : [ofService]), ...ofUrls];
  const completed = (given.length + observed.length === 0 ? [{ user: '', password: '', database: '' }] : given).map(
    ({ user, password, database }) => ({
      user: user || environment['PGUSER'] || ownUser(),
      password: password || (environment['PGPASSWORD'] ?? ''),
      database,
    }),
  );
  const all = [...completed, ...observed].map((login) => ({
    ...login,
    database: login.database || (named ?? 'postgres'),
  }));
  return [...new Map(all.map((login) => [JSON.stringify(login), login])).values()];
}

/** Tries the ways to development, and databases that every server has. Resolves to the first failure if there is no session. */
async function firstSession(
  development: Development,
  hasTls: boolean,
  given: Login,
  logins: Logins,
): Promise<LoginResult> {
  const password = given.password || (storedPassword(development, given, logins.environment) ?? '');
  let failure: LoginResult | null = null;
  for (const socket of given.socket === undefined ? waysTo(development) : [given.socket])
    for (const database of new Set([given.database, 'postgres', 'template1'])) {
      const result = await logIn(development, hasTls, { user: given.user, password, database, socket });
      if (result.type === 'session') return result;
      failure ??= result;
      if (!('error' in result) || result.error.code !== missingDatabase) break;
    }
  return failure ?? { type: 'needs-password' };
}

function ownUser(): string {
  return tryOr(() => userInfo().username, '');
}

async function installationOf(pid: number, majorVersion: string): Promise<Installation | null> {
  const owner = await ownerOf(pid);
  for (const programs of programFolders(pid)) {
    if (!neededPrograms.every((name) => existsSync(join(programs, name)))) continue;
    const place = { type: 'installation', programs, owner } as const;
    const version = await finished(spawnInstalled(place, ['postgres', '--version']));
    if (version.ok && /\d+/.exec(version.value)?.[0] === majorVersion) return place;
  }
  return null;
}
