/** Lets development's PostgreSQL judge a login. The session changes nothing, because it may be that of a pooler. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Client } from 'pg';
import { isObject } from '../../../../base/json/json-check.ts';
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import { system } from '../../../../base/system/system.ts';
import { messageOf } from '../../../../base/thrown.ts';
import { tryOr } from '../../../../base/try-or.ts';
import type { Address } from '../../../../supervisor/participant.ts';
import { isLocalhost } from '../../../../supervisor/services/connection-string.ts';
import type { Development, Login } from '../kind.ts';
import { commandOf } from '../place.ts';
import { firstResponse } from '../sockets.ts';
import { type ServerError, sslRequest } from './wire.ts';

export type LoginResult =
  | Session
  /** It has passed the authentication, and has failed afterwards, as for a role or a database that does not exist. */
  | { readonly type: 'authenticated' | 'rejected' | 'unreachable'; readonly error: ServerError }
  /** It has no password, and development asks for one. */
  | { readonly type: 'needs-password' };

export interface Session {
  readonly type: 'session';
  readonly login: Login;
  readonly isSuperuser: boolean;
  /** The process of the server, if it is a visible process of this machine. */
  readonly pid: number | null;
  readonly majorVersion: string;
  /** The port of the server itself, if a pooler stands before it. */
  readonly portBehindPooler: string | null;
}

export const timeoutMs = 10_000;
export const missingDatabase = '3D000';

const sessionQuery = `select pg_catalog.pg_backend_pid() as pid, pg_catalog.inet_client_port() as "clientPort",
  pg_catalog.current_setting('port') as port, pg_catalog.current_setting('server_version') as version,
  pg_catalog.current_setting('is_superuser') = 'on' as "isSuperuser"`;

interface SessionRow {
  readonly pid: number;
  readonly clientPort: number | null;
  readonly port: string;
  readonly version: string;
  readonly isSuperuser: boolean;
}

/** Returns the host and the port of libpq for this way to development. The host of a socket is its folder. */
export function endpointOf({ address }: Development, socket: string | undefined): Address {
  return socket === undefined
    ? (address ?? { host: '', port: 0 })
    : { host: dirname(socket), port: Number(basename(socket).replace(/\D+/, '')) };
}

/** Returns the values of `Login.socket` for all ways to development, TCP first. */
export function waysTo({ address, sockets }: Development): readonly (string | undefined)[] {
  return [...(address === null ? [] : [undefined]), ...sockets];
}

export async function offersTls({ address }: Development): Promise<boolean> {
  return address !== null && (await firstResponse(address, sslRequest, AbortSignal.timeout(timeoutMs))) === 'S';
}

/** Never rejects. */
export async function logIn(development: Development, hasTls: boolean, login: Login): Promise<LoginResult> {
  const { user, database, password, socket } = login;
  let [isAsked, isAuthenticated, announcedPid] = [false, false, 0];
  const client = new Client({
    ...endpointOf(development, socket),
    user,
    database,
    password() {
      isAsked = true;
      if (password === '') throw new Error('the server asks for a password');
      return password;
    },
    // The server is on this machine, and its certificate is usually self-signed.
    ssl: hasTls && socket === undefined && { rejectUnauthorized: false },
    application_name: 'clusterctl',
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
  });
  // An empty text would take PGOPTIONS of this process.
  Object.assign(Reflect.get(client, 'connectionParameters'), { options: undefined });
  client.on('error', () => {}); // the pending call reports it
  client.connection
    .once('authenticationOk', () => (isAuthenticated = true))
    .once('backendKeyData', (key: { readonly processID: number }) => (announcedPid = key.processID));
  try {
    await client.connect();
    const [row] = (await client.query<SessionRow>(sessionQuery)).rows;
    if (row === undefined) throw new Error('unexpected response');
    return sessionOf(isAsked ? login : { ...login, password: '' }, row, announcedPid);
  } catch (thrown) {
    if (isAsked && password === '') return { type: 'needs-password' };
    const code = isObject(thrown) && typeof thrown['severity'] === 'string' ? String(thrown['code']) : null;
    const error = { code: code ?? '08006', message: messageOf(thrown) };
    // Class 53 is a lack of resources, and class 57 a server that starts or stops.
    if (code === null || /^5[37]/.test(code)) return { type: 'unreachable', error };
    return { type: isAuthenticated ? 'authenticated' : 'rejected', error };
  } finally {
    await client.end();
  }
}

/** A pooler makes up the pid that it announces. */
function sessionOf(
  login: Login,
  { pid, clientPort, port, version, isSuperuser }: SessionRow,
  announcedPid: number,
): Session {
  // The title of our backend has our port. In a container, its pid may equal that of any process here.
  const isVisible = commandOf(pid).includes(clientPort === null ? ' [local]' : `(${clientPort})`);
  return {
    type: 'session',
    login,
    isSuperuser,
    pid: isVisible ? (system.status(pid)?.parentId ?? null) : null,
    majorVersion: String(parseInt(version, 10)),
    portBehindPooler: pid === announcedPid ? null : port,
  };
}

/** Returns the password that libpq's password file has for development. Its lines do not match the port of a replacement. */
export function storedPassword(
  development: Development,
  { user, database }: Pick<Login, 'user' | 'database'>,
  env: EnvironmentVariables,
): string | null {
  const text = tryOr(() => readFileSync(env['PGPASSFILE'] || join(env['HOME'] ?? '', '.pgpass'), 'utf8'), '');
  const endpoints = waysTo(development).map((socket) => endpointOf(development, socket));
  for (const line of text.split(/\r?\n/)) {
    const fields = [...line.matchAll(/(?:^|:)((?:\\.|[^:\\])*)/g)].map(([, field = '']) =>
      field.replace(/\\(.)/g, '$1'),
    );
    const [host = '', port, ownDatabase, ownUser, password] = fields;
    const fits = (field: string | undefined, value: string): boolean => field === '*' || field === value;
    const isThere = endpoints.some(
      (one) => (isLocalhost(host) || fits(host, one.host)) && fits(port, String(one.port)),
    );
    if (password && isThere && fits(ownDatabase, database) && fits(ownUser, user)) return password;
  }
  return null;
}
