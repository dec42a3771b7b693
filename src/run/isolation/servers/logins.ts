/** Collects the logins that the files have for a server. Pure. */
import { unescape as decodePercents } from 'node:querystring';
import { err, ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { schemeOf } from '../../../supervisor/services/connection-string.ts';
import { protocolOfScheme, protocolsOfVariable } from '../../../supervisor/services/protocols.ts';
import type { Login, Logins } from './kind.ts';
import type { OutsideServer } from './named-servers.ts';

/** `environments` have the variables to which `user` and `password` may refer. Fails if such a variable is not set. */
export function loginsOf(
  { service, mentions }: OutsideServer,
  scheme: string,
  environments: readonly EnvironmentVariables[],
  ofFrameworks: readonly Login[],
): Result<Logins, string> {
  const login = { user: '', password: '', database: '' };
  for (const key of ['user', 'password'] as const) {
    const written = service?.[key] ?? '';
    // Only a whole value is a reference, because passwords have dollar signs.
    const [, bare, braced] = /^\$(?:([A-Za-z_]\w*)|\{(\w+)\})$/.exec(written) ?? [];
    const name = bare ?? braced;
    const values = [...environments, service?.fileValues ?? {}].map((env) => env[name ?? '']);
    const value = name === undefined ? written : values.find((found) => found !== undefined);
    if (value === undefined) return err(`its ${key} refers to a variable that is not set: set it, or correct ${key}`);
    login[key] = value;
  }
  const ofUrls = mentions.flatMap(({ text }) => (text === null ? [] : loginIn(text)));
  const isGiven = service?.user !== undefined || service?.password !== undefined;
  const user = login.user || (ofUrls.find((own) => own.user !== '')?.user ?? '');
  const password = service?.password === undefined ? ofUrls.find((own) => own.user === user)?.password : login.password;
  return ok({
    ofService: isGiven ? { ...login, user, password: password ?? '' } : null,
    ofUrls,
    ofSettings: [
      ...[...environments, service?.fileValues ?? {}].flatMap((env) => separateLogins(env, scheme)),
      ...ofFrameworks.map(({ user, password, database }) => ({ user, password, database })),
    ],
    databases: service?.databases ?? null,
    observed: [],
    environment: environments[0] ?? {},
  });
}

/** Reads variables such as DB_USER and DB_PASSWORD, if their prefix is that of this kind of store, or of a variable with its URL. */
function separateLogins(env: EnvironmentVariables, scheme: string): readonly Login[] {
  const protocol = protocolOfScheme(scheme);
  const prefixes = Object.keys(env).flatMap((name) => /^(.+?)(?:USER|USERNAME)$/.exec(name)?.[1] ?? []);
  return prefixes.flatMap((prefix) => {
    const value = (...suffixes: readonly string[]): string =>
      suffixes.map((suffix) => env[prefix + suffix]).find(Boolean) ?? '';
    const isOfKind =
      protocolsOfVariable(`${prefix}HOST`).some((likely) => likely === protocol) ||
      protocolOfScheme(schemeOf(value('URL', 'URI')) ?? '') === protocol;
    const login = { user: value('USER', 'USERNAME'), password: value('PASSWORD', 'PASS', 'PWD') };
    return isOfKind && login.user !== '' ? { ...login, database: value('DATABASE', 'NAME', 'DB') } : [];
  });
}

/** Reads a URL, `USER:PASSWORD@tcp(HOST)/DATABASE`, or the keywords of libpq or ADO.NET. */
export function loginIn(text: string): Login {
  const dsn = /^([^:@]*)(?::(.*))?@(?:tcp|unix)\([^()]*\)\/([^?]*)/s.exec(text);
  if (dsn !== null) return { user: dsn[1] ?? '', password: dsn[2] ?? '', database: dsn[3] ?? '' };
  if (schemeOf(text) === null) {
    const keyword = (names: string): string => {
      const found = new RegExp(`(?:^|[\\s;:])(?:${names})=(?:'([^']*)'|([^\\s;]*))`, 'i').exec(text);
      return found?.[1] ?? found?.[2] ?? '';
    };
    return {
      user: keyword('user|username|user id'),
      password: keyword('password'),
      database: keyword('dbname|database'),
    };
  }
  // The path of such a URL is that of the socket.
  const isSocket = /unix|socket/.test(schemeOf(text) ?? '');
  // Passwords often have an unescaped `/` or `#`, and parameters an `@`.
  const [beforeParameters = ''] = text.split(/[?;]\w+=/);
  const parameters = new URLSearchParams(text.slice(beforeParameters.length).replace(/^;/, ''));
  const [, user = '', password = '', database = ''] =
    /:\/\/(?:([^:]*)(?::(.*))?@)?[^/@]*(?:\/([^?#@]*))?[^@]*$/s.exec(beforeParameters) ?? [];
  return {
    user: parameters.get('user') ?? decodePercents(user),
    password: parameters.get('password') ?? decodePercents(password),
    database: parameters.get('dbname') ?? (isSocket ? '' : decodePercents(database)),
  };
}
