/** Finds and replaces the addresses in a connection string. Errors never quote it, as it may hold a password. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import type { Address } from '../participant.ts';
import { portMax } from '../plan.ts';
import { protocolOfScheme } from './protocols.ts';

export interface ConnectionString {
  /** Empty only if it names a unix socket, and its protocol has no default port. */
  readonly addresses: readonly Address[];
  /** Where its unix socket may be. Empty if it names a TCP host. */
  readonly sockets: readonly string[];
  /** Returns the string with each address replaced, and all else unchanged. PostgreSQL's unix socket gives way to the address; others stay. */
  replace(map: (address: Address) => Address): string;
}

const lengthMax = 8_192;
const postgresPort = 5432;
const mysqlPort = 3306;
/** Where libpq looks for its socket on Debian and Red Hat, and elsewhere. */
export const postgresFolders = ['/var/run/postgresql', '/tmp'];
const invalid = err('expected a URL, HOST:PORT or a port');

/**
 * Parses a URL, `HOST:PORT`, `host=HOST port=PORT`, `user@tcp(HOST:PORT)/db`, or a port at `defaultHost`. The first two
 * may list several hosts.
 */
export function parseConnectionString(text: string, defaultHost = 'localhost'): Result<ConnectionString, string> {
  if (text.length > lengthMax) return err(`expected at most ${lengthMax} characters`);
  if (/^\d+$/.test(text)) return single(defaultHost, text, ({ port }) => String(port));
  if (text.startsWith('/')) return onSockets(text, [text]);
  const scheme = schemeOf(text);
  if (scheme !== null) return parseUrl(text, scheme, text.indexOf('://') + '://'.length);
  const [, before, hosts] = /^((?:.*@)?tcp\()([^()]+)\)/.exec(text) ?? [];
  if (before !== undefined && hosts !== undefined) return parseHosts(text, before.length, hosts, mysqlPort);
  return text.includes('=') ? parseKeywords(text) : parseHosts(text, 0, text, undefined);
}

/** Returns the scheme of a URL in lower case, without `jdbc:`. Null if the text is no URL. */
export function schemeOf(text: string): string | null {
  return /^(?:jdbc:|r2dbc:)?([a-z][\w+.-]*):\/\//i.exec(text)?.[1]?.toLowerCase() ?? null;
}

/** Applications build their URL from such a prefix, as from `postgresql+asyncpg://`, so it names no server. */
export function isOnlyScheme(text: string): boolean {
  return /^[\w+.:-]+:\/\/$/.test(text);
}

export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Whether a host is one of the usual names for this machine. A server mostly listens on all of them. */
export function isLocalhost(host: string): boolean {
  return ['localhost', '127.0.0.1', '::1', '0.0.0.0', '::'].includes(host);
}

export function isSameAddress(a: Address, b: Address): boolean {
  return a.port === b.port && (a.host === b.host || (isLocalhost(a.host) && isLocalhost(b.host)));
}

function parseUrl(text: string, scheme: string, afterScheme: number): Result<ConnectionString, string> {
  if (isOnlyScheme(text)) return err('it is only the scheme of a URL: add a host, or name another variable');
  if (scheme.endsWith('+srv')) return err('+srv URLs are not supported: list the hosts in the URL');
  // Passwords often have an unescaped `/` or `#`, and parameters an `@`.
  const [beforeParameters = ''] = text.split(/[?;]\w+=/);
  const start = Math.max(afterScheme, beforeParameters.lastIndexOf('@') + 1);
  const [hosts = ''] = text.slice(start).split(/[/?#;]/);
  if (/unix|socket/.test(scheme)) return onSockets(text, [beforeParameters.slice(start)]);
  const defaultPort = protocolOfScheme(scheme)?.port;
  const parameters = new URLSearchParams(text.slice(beforeParameters.length));
  const socket = parameters.get('socket') ?? parameters.get('unix_socket');
  if (socket !== null) return onSockets(text, [socket]);
  if (defaultPort === postgresPort) {
    const [, ownHost = '', ownPort = postgresPort] = /^(.*?)(?::(\d+))?$/.exec(hosts) ?? [];
    const host = parameters.get('host') ?? ownHost.replace(/%2f/gi, '/');
    const rest = text
      .slice(start + hosts.length)
      .replace(/(?<=[?&])(?:host|port)=[^&]*&?/g, '')
      .replace(/[?&]$/, '');
    if (host === '' || host.startsWith('/') || parameters.has('host') || parameters.has('port'))
      return onPostgres(
        host,
        Number(parameters.get('port') ?? ownPort),
        (address) => text.slice(0, start) + formatAddress(address) + rest,
      );
  }
  return hosts === '' && defaultPort === undefined
    ? err('the URL has no host: add one, such as localhost')
    : parseHosts(text, start, hosts, defaultPort);
}

/** `hosts` is the part of `text` from `start` on that lists them. */
function parseHosts(
  text: string,
  start: number,
  hosts: string,
  defaultPort: number | undefined,
): Result<ConnectionString, string> {
  const addresses: Address[] = [];
  for (const part of hosts.split(',')) {
    const [matched, ipv6, name, port = defaultPort] = /^(?:\[([\da-f:.]+)\]|([\w.-]*))(?::(\d+))?$/i.exec(part) ?? [];
    if (matched === undefined || (port === undefined && start === 0)) return invalid;
    if (port === undefined) return err('the URL has no port, and its scheme has no known default: add the port');
    const address = toAddress(ipv6 ?? (name || 'localhost'), Number(port));
    if (!address.ok) return address;
    addresses.push(address.value);
  }
  return ok({
    addresses,
    sockets: [],
    replace: (map) =>
      text.slice(0, start) + addresses.map(map).map(formatAddress).join(',') + text.slice(start + hosts.length),
  });
}

/** Parses the keywords of libpq, or those of ADO.NET and PDO, which have `;` between them. */
function parseKeywords(text: string): Result<ConnectionString, string> {
  const hostPattern = /(?<=(?:^|[\s;:])(?:host|server)=)[\w./:-]+/i;
  const portPattern = /(?<=(?:^|[\s;:])port=)\d+/i;
  const [host = ''] = hostPattern.exec(text) ?? [];
  const [port] = portPattern.exec(text) ?? [];
  const separator = /;|^\w+:/.test(text) ? ';' : ' ';
  const withKeyword = (own: string, pattern: RegExp, assignment: string): string =>
    pattern.test(own)
      ? own.replace(pattern, assignment.replace(/^\w+=/, ''))
      : own.replace(/;?$/, separator + assignment);
  const format = (address: Address): string =>
    withKeyword(withKeyword(text, hostPattern, `host=${address.host}`), portPattern, `port=${address.port}`);
  const isMysql = text.startsWith('mysql:');
  // Npgsql and libpq say `host`, whereas `server` is the keyword of several databases.
  const isPostgres =
    host.startsWith('/') || /\bdbname=/.test(text) || /^(?=.*\bhost=).*\b(?:database|user(?:name)?)=/i.test(text);
  if (isPostgres && !isMysql) return onPostgres(host, Number(port ?? postgresPort), format);
  if (host === '') return invalid;
  if (port === undefined && !isMysql) return err('the connection string has a host but no port: add port=NUMBER');
  return single(host, port ?? String(mysqlPort), format);
}

function single(host: string, port: string, format: (address: Address) => string): Result<ConnectionString, string> {
  const address = toAddress(host, Number(port));
  return address.ok
    ? ok({ addresses: [address.value], sockets: [], replace: (map) => format(map(address.value)) })
    : address;
}

/** `host` may be the folder of a socket. Without a host, libpq uses its socket, but other drivers connect to localhost. */
function onPostgres(
  host: string,
  port: number,
  format: (address: Address) => string,
): Result<ConnectionString, string> {
  const folders = host === '' ? postgresFolders : host.startsWith('/') ? [host] : [];
  const parsed = single(folders.length > 0 ? 'localhost' : host, String(port), format);
  return parsed.ok ? ok({ ...parsed.value, sockets: folders.map((folder) => postgresSocket(folder, port)) }) : parsed;
}

export function postgresSocket(folder: string, port: number): string {
  return `${folder}/.s.PGSQL.${port}`;
}

function onSockets(text: string, sockets: readonly string[]): Result<ConnectionString, string> {
  return ok({ addresses: [], sockets, replace: () => text });
}

function toAddress(host: string, port: number): Result<Address, string> {
  const isValid = Number.isInteger(port) && port >= 1 && port <= portMax;
  return isValid ? ok({ host: host.toLowerCase(), port }) : err(`expected a port from 1 to ${portMax}`);
}
