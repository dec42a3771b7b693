/** Logs in to development's PostgreSQL, finds its programs, and learns whom it admits. */
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { errnoCode } from '../../base/go/errno.ts';
import { isObject } from '../../base/json-check.ts';
import { plainText } from '../../base/plain-text.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { system } from '../../base/system/system.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import type { Address } from '../../supervisor/participant.ts';
import { offersTls } from './ask-server.ts';
import type { Login, Logins } from './logins.ts';
import {
  type Child,
  commandOf,
  containerAt,
  finished,
  type Installation,
  ownerOf,
  type Place,
  programFolders,
  spawnInContainer,
  spawnInstalled,
} from './place.ts';

export interface PostgresAccess {
  readonly address: Address;
  readonly hasTls: boolean;
  /** Where a private server runs. */
  readonly place: Place;
  /** Whether a private server runs as this user, whereas development's runs as another. */
  readonly isOfOtherUser: boolean;
  /** The logins of the files that development has accepted. */
  readonly accepted: readonly Login[];
  /** A database to which `read` can connect. */
  readonly database: string;
  /** Starts a client program, such as `pg_dump`, whose transactions are read-only. */
  read(args: readonly string[], database: string): Child;
}

/** How a server treats a role, in the words of pg_hba.conf. `md5` also means SCRAM for a password that is stored so. */
export type AuthMethod = 'trust' | 'md5' | 'reject';

/** A successful login. */
interface Session {
  readonly login: Login;
  /** The process of the server, if it is a visible process of this machine. */
  readonly pid: number | null;
  readonly majorVersion: string;
}

const timeoutMs = 10_000;
const neededPrograms = ['postgres', 'initdb', 'pg_ctl', 'psql', 'pg_dump', 'pg_dumpall'];
const readOnly = { PGOPTIONS: '-c default_transaction_read_only=on', PGAPPNAME: 'clusterctl' };
const missingDatabase = '3D000';

/** `env` may have PGUSER and PGPASSWORD. The error is a reason with its remedy. */
export async function accessPostgres(
  address: Address,
  logins: Logins,
  env: Readonly<Record<string, string | undefined>>,
): Promise<Result<PostgresAccess, string>> {
  const hasTls = await offersTls(address);
  const attempts: Result<Session, string>[] = [];
  for (const login of candidates(logins, env)) attempts.push(await logIn(address, hasTls, login));
  const sessions = attempts.flatMap((attempt) => (attempt.ok ? attempt.value : []));
  const common = { address, hasTls, accepted: sessions.map(({ login }) => login) };
  const [first] = sessions;
  const [firstAttempt] = attempts;
  const failure = firstAttempt?.ok === false ? firstAttempt.error : null;
  if (failure !== null && logins.ofService !== null) return err(failure);

  if (first === undefined || first.pid === null) {
    const container = await containerAt(address);
    if (container === null)
      return err(
        first === undefined
          ? (failure ?? '')
          : 'it is neither a visible process of this machine nor a Docker container, as behind a tunnel or a pooler',
      );
    const { POSTGRES_USER = 'postgres', POSTGRES_PASSWORD = '' } = container.variables;
    const { user, password } = logins.ofService ?? { user: POSTGRES_USER, password: POSTGRES_PASSWORD };
    const variables = { ...readOnly, PGUSER: user, PGPASSWORD: password, PGPORT: String(container.port) };
    return ok({
      ...common,
      place: { type: 'image', image: container.image, user: 'postgres' },
      isOfOtherUser: false,
      database: first?.login.database ?? 'postgres',
      read: (args, database) => spawnInContainer(container.id, args, { ...variables, PGDATABASE: database }),
    });
  }

  const place = await installationOf(first.pid, first.majorVersion);
  if (place === null)
    return err(
      `the programs of PostgreSQL ${first.majorVersion} are neither beside its own nor on the PATH: install ${neededPrograms.join(', ')}`,
    );
  return ok({
    ...common,
    place,
    isOfOtherUser: place.owner === null && !maySignal(first.pid),
    database: first.login.database,
    read(args, database) {
      const chosen = logins.ofService === null ? sessions.find(({ login }) => login.database === database) : first;
      const { user, password } = (chosen ?? first).login;
      const where = { PGHOST: address.host, PGPORT: String(address.port), PGDATABASE: database };
      return spawnInstalled(place, args, { ...readOnly, ...where, PGUSER: user, PGPASSWORD: password });
    },
  });
}

/** Resolves to how development treats a role that connects to this database. Sends no password. */
export async function authMethodOf(
  { address, hasTls }: PostgresAccess,
  user: string,
  database: string,
): Promise<AuthMethod> {
  let method: AuthMethod = 'trust';
  const client = clientOf(address, hasTls, { user, database }, () => {
    method = 'md5';
    throw new Error('only a question');
  });
  try {
    await client.connect();
  } catch (error) {
    // Class 28 is a refused authorization. After any other error, a password is the safe choice.
    if (method === 'trust') method = codeOf(error).startsWith('28') ? 'reject' : 'md5';
  }
  await client.end();
  return method;
}

function candidates(
  { ofService, ofUrls, databases }: Logins,
  env: Readonly<Record<string, string | undefined>>,
): readonly Login[] {
  const usual = { user: '', password: '', database: '' };
  const named = databases?.[0] ?? ofUrls.find(({ database }) => database !== '')?.database;
  const given = [...(ofService === null ? [] : [ofService]), ...ofUrls];
  const all = (given.length === 0 ? [usual] : given).map(({ user, password, database }) => ({
    user: user || env['PGUSER'] || tryOr(() => userInfo().username, ''),
    password: password || (env['PGPASSWORD'] ?? ''),
    database: database || (named ?? 'postgres'),
  }));
  return [...new Map(all.map((login) => [JSON.stringify(login), login])).values()];
}

async function logIn(address: Address, hasTls: boolean, login: Login): Promise<Result<Session, string>> {
  const client = clientOf(address, hasTls, login, () => {
    if (login.password === '') throw new Error('the server asks for a password');
    return login.password;
  });
  try {
    await client.connect();
    const { rows } = await client.query<{ pid: number; port: number; version: string }>(
      "select pg_backend_pid() as pid, inet_client_port() as port, current_setting('server_version') as version",
    );
    const [{ pid, port, version } = { pid: 0, port: 0, version: '' }] = rows;
    // The title of our backend has our port. In a container, its pid may equal that of any process here.
    const isVisible = commandOf(pid).includes(`(${port})`);
    const parent = isVisible ? (system.status(pid)?.parentId ?? null) : null;
    return ok({ login, pid: parent, majorVersion: String(parseInt(version, 10)) });
  } catch (error) {
    if (codeOf(error) === missingDatabase && login.database !== 'postgres')
      return logIn(address, hasTls, { ...login, database: 'postgres' });
    const reason = plainText(messageOf(error));
    return err(
      `cannot log in as ${plainText(login.user)} (${reason}): give its service the right user and password, as in user: $DB_USER, password: $DB_PASSWORD`,
    );
  } finally {
    await client.end();
  }
}

function clientOf(
  address: Address,
  hasTls: boolean,
  { user, database }: Pick<Login, 'user' | 'database'>,
  password: () => string,
): Client {
  const client = new Client({
    ...address,
    user,
    database,
    password,
    // The server is on this machine, and its certificate is usually self-signed.
    ssl: hasTls && { rejectUnauthorized: false },
    options: readOnly.PGOPTIONS,
    application_name: readOnly.PGAPPNAME,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
  });
  return client.on('error', () => {}); // the pending call reports it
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

function maySignal(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return errnoCode(error) !== 'EPERM';
  }
}

function codeOf(error: unknown): string {
  return isObject(error) && typeof error['code'] === 'string' ? error['code'] : '';
}
