/** Describes an empty Redis or Valkey like that of development: with its program, its users and a few of its settings. */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { err, ok, type Result } from '../../../../base/result.ts';
import { listed } from '../../../../base/text/english.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import type { RespValue } from '../../../../faults/protocols/redis/resp.ts';
import type { Development, Dump, Logins } from '../kind.ts';
import { commandOf, containerAt, ownerOf, type Place, programFolders } from '../place.ts';
import { askRedis, authCommand, type RedisLogin, targetOf } from './ask.ts';

/** What one login learns of development. */
interface Facts {
  /** Null for a client without a login. */
  readonly login: RedisLogin | null;
  readonly info: string;
  readonly isValkey: boolean;
  readonly modules: readonly Module[];
  /** The lines of the configuration for the `keptSettings`. Null if the login may not read them. */
  readonly settings: readonly string[] | null;
  /** The same for the users. Empty if the server has none, as before Redis 6. */
  readonly users: readonly string[] | null;
  readonly hasLimitedKeys: boolean;
}

interface Module {
  readonly name: string;
  /** It is the name if the server is too old to tell. */
  readonly path: string;
}

/** Redis 8 and Valkey's bundle load these by default. They keep their data in the server, and connect to nothing. */
const shippedModules = ['bf', 'search', 'ReJSON', 'json', 'timeseries', 'vectorset'];
/** Applications depend on these. Others, such as `replicaof` and `dir`, would reach out of the private server. */
const keptSettings = [
  'databases',
  'maxmemory',
  'maxmemory-policy',
  'notify-keyspace-events',
  'timeout',
  'lua-time-limit',
];
export const allRights = ['~*', '&*', '+@all'];
export const loginRemedy =
  'declare it as a service in clusterctl.yaml, with the user and password of one that may run ACL LIST and CONFIG GET';

/** Reads no key. */
export async function dump(development: Development, logins: Logins): Promise<Result<Dump | null, string>> {
  const all = await factsOfLogins(development, logins);
  if (!all.ok) return all;
  const facts = all.value.find(({ users }) => users !== null) ?? all.value[0];
  if (facts === undefined) return ok(null);
  const field = (name: string): string => new RegExp(`^${name}:(.*?)\r?$`, 'm').exec(facts.info)?.[1] ?? '';
  const mode = field('(?:redis|server)_mode');
  if (mode !== '' && mode !== 'standalone')
    return err(`it runs in ${plainText(mode)} mode, which a single server lacks`);
  const limited = facts.users === null ? all.value.find(({ hasLimitedKeys }) => hasLimitedKeys) : undefined;
  if (limited !== undefined) return err(limitedKeysRefusal(limited.login));

  const isValkey = facts.isValkey || field('valkey_version') !== '';
  const names = isValkey ? ['valkey-server', 'redis-server'] : ['redis-server', 'valkey-server'];
  const pid = Number(field('process_id')) || null;
  const isAtAddress = development.address === null || field('tcp_port') === String(development.address.port);
  const isVisible = isAtAddress && /(?:redis|valkey)-server/.test(commandOf(pid));
  const place = await placeOf(development, isVisible ? pid : development.pid, names);
  if (place === null) return err(`there is no ${names[0]} beside its program or on the PATH: install one`);
  // An image brings its modules. On this machine, another module may have files or connections of development.
  const foreign = facts.modules.find(({ name, path }) => !shippedModules.includes(name) || !existsSync(path));
  if (foreign !== undefined && place.type === 'installation')
    return err(
      `it has loaded the module ${plainText(foreign.path)}, which a private server lacks: let tests use a server without it`,
    );

  const settings = all.value.find((one) => one.settings !== null)?.settings ?? null;
  const admin = facts.users === null ? { user: 'clusterctl', password: randomBytes(24).toString('hex') } : null;
  const accepted = [...all.value.map(({ login }) => login), ...(admin === null ? [] : [admin])];
  const lines = [
    ...(settings ?? []),
    ...facts.modules.map(({ path }) => `loadmodule ${quoted(path)}`),
    ...(facts.users?.length ? facts.users : loginLines(accepted)),
  ];
  const program = names.map((name) => (place.type === 'image' ? name : `"\${PATH%%:*}/${name}"`));
  const unread = [...(admin === null ? [] : ['the rights of its users']), ...(settings === null ? keptSettings : [])];
  return ok({
    template: {
      place,
      input: `${lines.join('\n')}\n`,
      unpack: 'head -c 1000000 >server.conf',
      command: `"$(${program.map((name) => `command -v ${name}`).join(' || ')})" ./server.conf --bind $host --port $port --save '' --protected-mode no`,
      readyText: 'ready to accept connections',
      stopSignal: 'KILL',
    },
    databases: [],
    bytes: 0,
    admin,
    unread: unread.length === 0 ? [] : [`no known user may read ${listed(unread, 'and')}: ${loginRemedy}`],
  });
}

export function limitedKeysRefusal(login: RedisLogin | null): string {
  return `the user ${plainText(login?.user || 'default')} may use only some keys, and may not read which: ${loginRemedy}`;
}

/** Resolves to the facts for each login that development accepts. */
async function factsOfLogins(
  development: Development,
  { ofService, ofUrls, observed }: Logins,
): Promise<Result<readonly Facts[], string>> {
  const given = [...(ofService === null ? [] : [ofService]), ...ofUrls, ...observed].filter(
    ({ user, password }) => user + password !== '',
  );
  const distinct = new Map(
    given.map(({ user, password }) => [JSON.stringify([user || 'default', password]), { user, password }]),
  );
  const accepted: Facts[] = [];
  for (const login of [null, ...distinct.values()]) {
    const facts = await factsOf(development, login);
    if (facts === null) return err('it does not respond to PING, as with TLS');
    if (facts.ok) accepted.push(facts.value);
    else if (login !== null && login.password === ofService?.password)
      return err(
        `cannot log in with the user and password of its service (${plainText(facts.error)}): correct them, or remove them`,
      );
  }
  return ok(accepted);
}

/** The error is the response with which development has refused the login. Null if there is no response. */
export async function factsOf(
  development: Development,
  login: RedisLogin | null,
): Promise<Result<Facts, string> | null> {
  const [first, hello, info, modules, folder, users, key, ...settings] = await askRedis(targetOf(development), [
    login === null ? ['PING'] : authCommand(login),
    ['HELLO', '2'],
    ['INFO', 'server'],
    ['MODULE', 'LIST'],
    ['CONFIG', 'GET', 'dir'],
    ['ACL', 'LIST'],
    ['GET', `clusterctl-${randomUUID()}`],
    ...keptSettings.map((name) => ['CONFIG', 'GET', name]),
  ]);
  if (first?.type !== '+' && first?.type !== '-') return null;
  if (first.type === '-' && !first.text.startsWith('NOPERM')) return err(first.text);
  const isDenied = (response: RespValue | undefined): boolean =>
    response?.type === '-' && response.text.startsWith('NOPERM');
  return ok({
    login,
    info: info?.text ?? '',
    isValkey: hello?.items[1]?.text === 'valkey',
    modules: loadedModules(modules, folder?.items[1]?.text ?? '/'),
    settings: settings.some((response) => response.type === '-')
      ? null
      : settings.flatMap(({ items: [name, value] }) => (name && value ? `${name.text} ${quoted(value.text)}` : [])),
    users: isDenied(users) ? null : (users?.items ?? []).map(({ text }) => Buffer.from(text, 'latin1').toString()),
    hasLimitedKeys: isDenied(key) && /\bkeys?\b/.test(key?.text ?? ''),
  });
}

/** Returns the lines that admit these logins with all rights, and nobody else. Null stands for a client without a login. */
function loginLines(accepted: readonly (RedisLogin | null)[]): readonly string[] {
  const utf8 = (text: string): string => quoted(Buffer.from(text).toString('latin1'));
  const logins = accepted.filter((login) => login !== null);
  const ofDefault = logins.find(({ user }) => user === '' || user === 'default');
  const named = new Map(logins.flatMap(({ user, password }) => (user && user !== 'default' ? [[user, password]] : [])));
  return [
    ...(accepted.includes(null)
      ? []
      : [ofDefault === undefined ? 'user default off' : `requirepass ${utf8(ofDefault.password)}`]),
    ...[...named].map(([user, password]) => `user ${utf8(user)} on ${utf8(`>${password}`)} ${allRights.join(' ')}`),
  ];
}

/** `pid` is that of development's server, if it is a process of this machine. */
async function placeOf({ address }: Development, pid: number | null, names: readonly string[]): Promise<Place | null> {
  const container = pid === null && address !== null ? await containerAt(address) : null;
  if (container !== null) return { type: 'image', image: container.image, user: '65534' };
  const programs = programFolders(pid).find((folder) => names.some((name) => existsSync(join(folder, name))));
  return programs === undefined ? null : { type: 'installation', programs, owner: await ownerOf(pid) };
}

/** Returns the modules that are not built in. `folder` is the server's working folder. */
function loadedModules(response: RespValue | undefined, folder: string): readonly Module[] {
  return (response?.items ?? []).flatMap(({ items }) => {
    const words = items.map(({ text }) => text);
    const [name = '', path = name] = [words[1], words[words.indexOf('path') + 1 || words.length]];
    // Redis gives a built-in module an empty path, and Valkey its name.
    if (words.includes('path') && !/[/.]/.test(path)) return [];
    return { name, path: path.includes('/') ? resolve(folder, path) : path };
  });
}

/** Quotes a text in Latin-1 for a configuration file. */
function quoted(text: string): string {
  return `"${Buffer.from(text, 'latin1').toString('hex').replace(/../g, '\\x$&')}"`;
}
