/** What clusterctl knows of an entry that is a plain `redis-server` or `valkey-server`. Its last flag overrides all others. Pure. */
import { resolve } from 'node:path';
import { shellWord, shellWords } from '../../../../base/shell/shell-word.ts';

export interface RedisEntry {
  readonly command: string;
  readonly cwd: string;
}

/** Returns the text of a file, or '' if there is none. */
type Read = (path: string) => string;

const plainServer =
  /^((?:(?:exec|env|\w+=\S*) +)*(?:\S*\/)?(?:redis|valkey)-server(?=\s|$)([^;&|<>#`()]*?))\s*((?:\s#.*)?)$/;
const usualPort = '6379';
/** Redis resolves these against its folder, but they are no data. */
const pathSettings = [
  'unixsocket',
  'pidfile',
  'logfile',
  'aclfile',
  'tls-cert-file',
  'tls-key-file',
  'tls-ca-cert-file',
];
/** Such servers tell each other their ports. */
const peerSettings = ['cluster-enabled', 'sentinel', 'replicaof', 'slaveof'];

/** Returns the command with `folder` for its data. Null unless it is a plain server whose folder is outside the state folder. */
export function withEmptyFolder(entry: RedisEntry, folder: string, read: Read): string | null {
  const settings = settingsOf(entry, read);
  const dir = settings?.get('dir') ?? '.';
  if (settings === null || settings.has('sentinel') || /\$\{?CLUSTERCTL_(?:STATE_DIR|RUN)\b/.test(dir)) return null;
  const paths = pathSettings.flatMap((name) => {
    const path = settings.get(name) ?? '';
    // The shell expands the variables in a flag.
    const absolute = resolve(entry.cwd.replace(/["$`\\]/g, '\\$&'), dir, path);
    return /^[^/$~]/.test(path) ? `--${name} "${absolute}"` : [];
  });
  return withFlags(entry.command, [`--dir ${shellWord(folder)}`, ...paths]);
}

/** Returns null unless the entry is a plain server with a fixed port, and without peers. */
export function redisPort(entry: RedisEntry, read: Read): number | null {
  const settings = settingsOf(entry, read);
  if (settings === null || peerSettings.some((name) => (settings.get(name) ?? 'no') !== 'no')) return null;
  const port = settings.get('port') ?? (settings.has('include') ? '' : usualPort);
  return /^[1-9]\d*$/.test(port) ? Number(port) : null;
}

export function withRedisPort(command: string, port: number): string {
  return withFlags(command, [`--port ${port}`]);
}

/** Returns the first value of each setting of the config file and the flags. A file that cannot be read counts as an `include`. */
function settingsOf({ command, cwd }: RedisEntry, read: Read): ReadonlyMap<string, string> | null {
  const [, , rest] = plainServer.exec(command) ?? [];
  const words = rest === undefined ? null : shellWords(rest);
  if (words === null) return null;
  const [file = '--'] = words;
  const config = file.startsWith('--') ? '' : read(resolve(cwd, file)) || 'include unknown';
  const ofFile = [...config.matchAll(/^[ \t]*([\w-]+)[ \t]+["']?([^\s"']*)/gm)];
  return new Map([
    ...ofFile.map(([, name = '', value = '']) => [name.toLowerCase(), value] as const),
    ...words.flatMap((word, at) => (word.startsWith('--') ? [[word.slice(2), words[at + 1] ?? ''] as const] : [])),
  ]);
}

function withFlags(command: string, flags: readonly string[]): string {
  return command.replace(
    plainServer,
    (_, server: string, _rest, comment: string) => [server, ...flags].join(' ') + comment,
  );
}
