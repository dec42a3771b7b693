/** Describes an empty Redis or Valkey like that of development: with its program, its logins and a few of its settings. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { plainText } from '../../base/plain-text.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { RespValue } from '../../faults/protocols/redis/resp.ts';
import type { Address } from '../../supervisor/participant.ts';
import { askRedis } from './ask-server.ts';
import type { Login, Logins } from './logins.ts';
import { commandOf, containerAt, ownerOf, type Place, programFolders } from './place.ts';
import type { ServerTemplate } from './server-process.ts';

/** Applications depend on these. Others, such as `replicaof` and `dir`, would reach out of the private server. */
const keptSettings = ['databases', 'maxmemory', 'maxmemory-policy', 'notify-keyspace-events'];

/** The error is a reason with its remedy. Reads no key. */
export async function redisTemplate(address: Address, logins: Logins): Promise<Result<ServerTemplate, string>> {
  const access = await accessTo(address, logins);
  if (!access.ok) return access;
  const { isOpen, accepted } = access.value;
  const auth = accepted.slice(0, isOpen ? 0 : 1).map(authCommand);
  const questions = [['INFO', 'server'], ['MODULE', 'LIST'], ...keptSettings.map((name) => ['CONFIG', 'GET', name])];
  const [info, modules, ...settings] = (await askRedis(address, [...auth, ...questions])).slice(auth.length);
  const field = (name: string): string => new RegExp(`^${name}:(.*?)\r?$`, 'm').exec(info?.text ?? '')?.[1] ?? '';
  const mode = field('(?:redis|server)_mode');
  if (mode !== '' && mode !== 'standalone')
    return err(`it runs in ${plainText(mode)} mode, which a single server lacks`);

  const names = field('valkey_version') === '' ? ['redis-server', 'valkey-server'] : ['valkey-server', 'redis-server'];
  const pid = Number(field('process_id'));
  const isVisible =
    field('tcp_port') === String(address.port) && /(?:redis|valkey)-server/.test(commandOf(pid || null));
  const place = await placeOf(address, isVisible ? pid : null, names);
  if (place === null) return err(`there is no ${names[0]} beside its program or on the PATH: install one`);
  const loaded = loadedModules(modules);
  // An image brings its modules. On this machine, a module may have files or connections of development.
  if (loaded.length > 0 && place.type === 'installation')
    return err(`it has loaded the module ${plainText(loaded[0] ?? '')}, which a private server lacks`);

  const lines = [
    ...settings.flatMap(({ items: [name, value] }) => (name && value ? `${name.text} ${quoted(value.text)}` : [])),
    ...loaded.map((path) => `loadmodule ${quoted(path)}`),
    ...loginLines(isOpen, accepted),
  ];
  const program = names.map((name) => (place.type === 'image' ? name : `"\${PATH%%:*}/${name}"`));
  return ok({
    place,
    input: `${lines.join('\n')}\n`,
    unpack: 'head -c 1000000 >server.conf',
    command: `"$(${program.map((name) => `command -v ${name}`).join(' || ')})" ./server.conf --bind $host --port $port --save '' --protected-mode no`,
    stopSignal: 'KILL',
  });
}

/** Resolves to whether development admits clients without a login, and to the logins that it accepts. */
async function accessTo(
  address: Address,
  { ofService, ofUrls }: Logins,
): Promise<Result<{ readonly isOpen: boolean; readonly accepted: readonly Login[] }, string>> {
  const [pong] = await askRedis(address, [['PING']]);
  if (pong?.type !== '+' && pong?.type !== '-') return err('it does not respond to PING, as with TLS');
  const isOpen = pong.type === '+';
  const accepted: Login[] = [];
  let failure = pong.text;
  for (const login of [...(ofService === null ? [] : [ofService]), ...ofUrls]) {
    if (login.user === '' && login.password === '') continue;
    if (accepted.some(({ user, password }) => user === login.user && password === login.password)) continue;
    const [response] = await askRedis(address, [authCommand(login)]);
    if (response?.type === '+') accepted.push(login);
    else failure = response?.text ?? failure;
  }
  return isOpen || accepted.length > 0
    ? ok({ isOpen, accepted })
    : err(`cannot log in (${plainText(failure)}): give its service the right password, and user if it has one`);
}

function authCommand({ user, password }: Login): readonly string[] {
  return user === '' ? ['AUTH', password] : ['AUTH', user, password];
}

/** Returns the lines that admit these logins, and nobody else unless development is open. */
function loginLines(isOpen: boolean, accepted: readonly Login[]): readonly string[] {
  const utf8 = (text: string): string => quoted(Buffer.from(text).toString('latin1'));
  const ofDefault = accepted.find(({ user }) => user === '' || user === 'default');
  const named = new Map(
    accepted.flatMap(({ user, password }) => (user && user !== 'default' ? [[user, password]] : [])),
  );
  return [
    ...(isOpen ? [] : [ofDefault === undefined ? 'user default off' : `requirepass ${utf8(ofDefault.password)}`]),
    ...[...named].map(([user, password]) => `user ${utf8(user)} on ${utf8(`>${password}`)} ~* &* +@all`),
  ];
}

/** `pid` is that of development's server, if it is a process of this machine. */
async function placeOf(address: Address, pid: number | null, names: readonly string[]): Promise<Place | null> {
  const container = pid === null ? await containerAt(address) : null;
  if (container !== null) return { type: 'image', image: container.image, user: '65534' };
  const programs = programFolders(pid).find((folder) => names.some((name) => existsSync(join(folder, name))));
  return programs === undefined ? null : { type: 'installation', programs, owner: await ownerOf(pid) };
}

/** Returns the paths of the modules that are not built in, or their names if the server is too old to tell. */
function loadedModules(response: RespValue | undefined): readonly string[] {
  return (response?.items ?? []).flatMap(({ items }) => {
    const words = items.map(({ text }) => text);
    const [name = '', path = name] = [words[1], words[words.indexOf('path') + 1 || words.length]];
    // Redis gives a built-in module an empty path, and Valkey its name.
    return words.includes('path') && !/[/.]/.test(path) ? [] : path;
  });
}

/** Quotes a text in Latin-1 for a configuration file. */
function quoted(text: string): string {
  return `"${Buffer.from(text, 'latin1').toString('hex').replace(/../g, '\\x$&')}"`;
}
