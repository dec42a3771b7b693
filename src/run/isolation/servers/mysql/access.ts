/** Finds the logins that development's MySQL accepts, and the programs with which a private server runs. */
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { errnoCode } from '../../../../base/go/errno.ts';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { messageOf } from '../../../../base/thrown.ts';
import { tryOr } from '../../../../base/try-or.ts';
import type { Target } from '../../../../supervisor/ports/quiet-check.ts';
import type { Development, Login, Logins } from '../kind.ts';
import {
  type Child,
  containerAt,
  finished,
  ownerOf,
  type Place,
  type PublishingContainer,
  spawnInContainer,
  spawnInstalled,
} from '../place.ts';
import { serviceRemedy } from '../service-remedy.ts';
import { Session } from './session.ts';

export type Settings = ReadonlyMap<string, string>;

export interface MysqlAccess {
  /** Where a private server runs. */
  readonly place: Place;
  readonly isMariadb: boolean;
  /** The global ones. */
  readonly settings: Settings;
  readonly programs: Readonly<Record<'server' | 'client' | 'dump' | 'zones' | 'install', string>>;
  /** The sessions of the logins that the project has, or else of those that need no setting. */
  readonly ofProject: readonly [Session, ...Session[]];
  /** Resolves to the sessions of the logins that need no setting, such as root without a password. */
  ofDefaults(): Promise<readonly Session[]>;
  /** The variable TZ of the server's container, or of this process. */
  readonly timeZone: string | undefined;
  /** Whether a private server would run as this user, whereas development runs as another. */
  readonly changesUser: boolean;
  /** Starts a program beside development's server. With a session, that is a client with the same login. */
  spawn(program: string, args: readonly string[], session?: Session): Child;
}

/** `--no-defaults` does not exclude the file of mysql_config_editor. */
export const noLoginFile = { MYSQL_TEST_LOGIN_FILE: '/nonexistent' };

const programNames = {
  mariadb: {
    server: 'mariadbd',
    client: 'mariadb',
    dump: 'mariadb-dump',
    zones: 'mariadb-tzinfo-to-sql',
    install: 'mariadb-install-db',
  },
  mysql: { server: 'mysqld', client: 'mysql', dump: 'mysqldump', zones: 'mysql_tzinfo_to_sql', install: 'mysqld' },
};

/** The login of the service comes first. */
export function projectLogins({ ofService, ofUrls, ofSettings, environment }: Logins): readonly Login[] {
  const all = [...(ofService === null ? [] : [ofService]), ...ofUrls, ...ofSettings].filter(({ user }) => user !== '');
  return distinct(all.map((login) => ({ ...login, password: login.password || (environment['MYSQL_PWD'] ?? '') })));
}

/**
 * Resolves to null if development accepts no login. Each session is added to `opened`, for the caller to close. The error is a reason with its
 * remedy.
 */
export async function accessMysql(
  development: Development,
  logins: Logins,
  opened: Session[],
): Promise<Result<MysqlAccess | null, string>> {
  const { address, pid } = development;
  const container = address === null || pid !== null ? null : await containerAt(address);
  const ways = [
    ...(address === null ? [] : [address]),
    ...(container === null ? development.sockets : []).map((path) => ({ path })),
  ];
  const logInAll = async (all: readonly Login[]): Promise<readonly Result<Session, string>[]> => {
    const results = await Promise.all(all.map((login) => logIn(ways, login)));
    opened.push(...sessionsIn(results));
    return results;
  };
  const results = await logInAll(projectLogins(logins));
  if (logins.ofService !== null && results[0]?.ok === false)
    return err(
      `cannot log in with the user and password of its service (${results[0].error}): correct them, or remove them`,
    );
  let defaults: Promise<readonly Session[]> | null = null;
  const ofDefaults = (): Promise<readonly Session[]> =>
    (defaults ??= logInAll(defaultLogins(container)).then(sessionsIn));
  // A variable such as DB_HOST may mean another server, so defaults wait for a URL or a client.
  const isMeant = logins.ofUrls.length + logins.observed.length > 0;
  const accepted = sessionsIn(results);
  const [first, ...others] = accepted.length > 0 || !isMeant ? accepted : await ofDefaults();
  if (first === undefined) {
    const [failure] = results.flatMap((result) => (result.ok ? [] : ` (${result.error})`));
    return logins.observed.length === 0
      ? ok(null)
      : err(
          `it accepts no login that the project's variables or its files of Rails or Django have${failure ?? ''}: ${serviceRemedy('the application')}`,
        );
  }

  const settings = new Map((await first.rows('SHOW GLOBAL VARIABLES')).map(([name = '', value = '']) => [name, value]));
  const isMariadb = settings.get('version')?.includes('MariaDB') === true;
  const names = programNames[isMariadb ? 'mariadb' : 'mysql'];
  const port = container?.port ?? ('path' in first.target ? null : first.target.port);
  if (port !== null && settings.get('port') !== String(port))
    return err(
      `it is a proxy or a tunnel: let tests use the server's own port, ${plainText(settings.get('port') ?? '')}`,
    );
  const common = { isMariadb, settings, ofProject: [first, ...others] as const, ofDefaults };
  if (container !== null)
    return ok({
      ...common,
      place: { type: 'image', image: container.image, user: 'mysql' },
      programs: names,
      timeZone: container.variables['TZ'],
      changesUser: false,
      spawn: (program, args, session) =>
        spawnInContainer(
          container.id,
          commandOf(program, args, session?.login, { host: '127.0.0.1', port: container.port }),
          variablesOf(session),
        ),
    });

  const base = settings.get('basedir') ?? '';
  const pathOf = (name: string): string =>
    ['bin', 'sbin', 'libexec', 'scripts'].map((folder) => join(base, folder, name)).find((path) => existsSync(path)) ??
    name;
  const { server, client, dump, zones, install } = names;
  const programs = {
    server: pathOf(server),
    client: pathOf(client),
    dump: pathOf(dump),
    zones: pathOf(zones),
    install: pathOf(install),
  };
  const place = { type: 'installation', programs: join(base, 'bin'), owner: await ownerOf(pid) } as const;
  const [version = ''] = /^[\d.]+/.exec(settings.get('version') ?? '') ?? [];
  const own = await finished(spawnInstalled(place, [programs.server, '--no-defaults', '--version']));
  if (!own.ok || !own.value.includes(`Ver ${version}`) || [client, dump].some((name) => pathOf(name) === name))
    return err(
      plainText(
        `${base} lacks ${server}, ${client} or ${dump} of version ${version}, as behind a tunnel or after an upgrade: install them, or restart the server`,
      ),
    );
  return ok({
    ...common,
    place,
    programs,
    timeZone: process.env['TZ'],
    changesUser: place.owner === null && !isOfThisUser(pid),
    // The login by a unix socket needs our own user, and not that of the server.
    spawn: (program, args, session) =>
      spawnInstalled(
        session === undefined ? place : { ...place, owner: null },
        commandOf(program, args, session?.login, session?.target),
        variablesOf(session),
      ),
  });
}

/** Resolves to the session of the first way that accepts the login, or to the first error. */
async function logIn(ways: readonly Target[], login: Login): Promise<Result<Session, string>> {
  let failure: string | null = null;
  for (const way of ways)
    try {
      return ok(await Session.openToRead(way, login));
    } catch (error) {
      failure ??= plainText(messageOf(error));
    }
  return err(failure ?? 'it has no address');
}

export function defaultLogins(container: PublishingContainer | null): readonly Login[] {
  const variables = container?.variables ?? {};
  const of = (name: string): string => variables[`MARIADB_${name}`] ?? variables[`MYSQL_${name}`] ?? '';
  const own =
    container === null
      ? { user: tryOr(() => userInfo().username, ''), password: '' }
      : { user: of('USER'), password: of('PASSWORD') };
  const all = [{ user: 'root', password: of('ROOT_PASSWORD') }, own].filter(({ user }) => user !== '');
  return distinct(all.map((login) => ({ ...login, database: '' })));
}

function distinct(logins: readonly Login[]): readonly Login[] {
  return [...new Map(logins.map((login) => [JSON.stringify([login.user, login.password]), login])).values()];
}

function sessionsIn(results: readonly Result<Session, string>[]): readonly Session[] {
  return results.flatMap((result) => (result.ok ? result.value : []));
}

function commandOf(
  program: string,
  args: readonly string[],
  login: Login | undefined,
  target: Target | undefined,
): readonly string[] {
  const way =
    target === undefined
      ? []
      : 'path' in target
        ? ['--protocol=socket', `--socket=${target.path}`]
        : ['--protocol=tcp', `--host=${target.host}`, `--port=${target.port}`];
  return [program, '--no-defaults', ...(login === undefined ? [] : [...way, `--user=${login.user}`]), ...args];
}

function variablesOf(session: Session | undefined): Readonly<Record<string, string>> {
  return { ...noLoginFile, MYSQL_PWD: session?.login.password ?? '' };
}

function isOfThisUser(pid: number | null): boolean {
  try {
    return pid !== null && process.kill(pid, 0);
  } catch (error) {
    return errnoCode(error) !== 'EPERM';
  }
}
