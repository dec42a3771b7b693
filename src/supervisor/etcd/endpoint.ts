/**
 * Finds out how clients reach an etcd, and with which certificates. The user's settings say so, or the etcd's command line, environment or
 * config file. Pure.
 */

import { isAbsolute, join } from 'node:path';
import { valueAt } from '../../base/json/json-value.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { shownUrl } from '../../base/text/shown-url.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { EtcdSettings } from '../config/setting-schemas.ts';
import { programOf } from '../plan.ts';
import type { ProcessSpec } from '../process/spec.ts';

/** Returns the value of one of etcd's flags, or null if it is not set. */
export type EtcdOption = (flag: string) => string | null;

export interface EndpointSources {
  readonly option: EtcdOption;
  /** The environment of the process. */
  readonly env: EnvironmentVariables;
  /** The folder of the process. */
  readonly cwd: string;
  /** The supervisor's cwd. Paths in ETCDCTL_ variables are relative to it, as they would be for etcdctl. */
  readonly userFolder: string;
  readonly settings: EtcdSettings;
  /** The folder of the file with the settings. */
  readonly settingsFolder: string;
}

/** Holds the etcd endpoints for other processes. ETCDCTL_ENDPOINTS would make etcdctl reject `--endpoints`. */
export const endpointsVariable = 'CLUSTERCTL_ENDPOINTS';

/** Returns the URLs in the form that etcdctl takes for `--endpoints`. */
export function endpointsValue(urls: readonly string[]): string {
  return urls.join(',');
}

/**
 * Returns a function that gives each process the variable with the addresses of the etcds beside it. The etcds themselves do not get it. A
 * value that the user has set is kept, but one that the supervisor has only `inherited` may belong to another run.
 */
export function neighbourEnv(
  specs: readonly Pick<ProcessSpec, 'endpoint'>[],
  inherited: string | undefined,
): (spec: Pick<ProcessSpec, 'endpoint' | 'env'>) => Record<string, string> {
  const urls = specs.flatMap(({ endpoint }) => endpoint?.url ?? []);
  return ({ endpoint, env }) => {
    const isTold = urls.length > 0 && endpoint === null && env[endpointsVariable] === inherited;
    return isTold ? { [endpointsVariable]: endpointsValue(urls) } : {};
  };
}

/** Where etcd listens if nothing else is set. */
const defaultClientUrl = 'http://localhost:2379';

/**
 * Returns how to reach an etcd. The client certificate is that of the settings, else the one that etcdctl would show (ETCDCTL_CERT and
 * ETCDCTL_KEY), else the member's own, which its peers accept and often its client port too. The member's certificate is checked only
 * against an authority of the settings, since the run itself has started the member.
 */
export function etcdEndpoint(sources: EndpointSources): MemberEndpoint {
  const { option, env, cwd, userFolder, settings, settingsFolder } = sources;
  const url = settings.endpoint ?? firstUrl(option('advertise-client-urls')) ?? firstUrl(option('listen-client-urls'));
  // Clients of etcd send neither user nor password, so a status would only reveal them.
  const address = shownUrl(url ?? defaultClientUrl);
  const [, file] = /^unixs?:\/\/(.+)$/.exec(address) ?? [];
  const socket = file === undefined ? null : within(cwd, file);
  const httpUrl = firstUrl(option('listen-client-http-urls'));
  const pages = httpUrl === null ? {} : { httpUrl };
  if (!/^(?:https|unixs):/.test(address))
    return { url: address, socket, cacert: null, cert: null, key: null, ...pages };
  const shown =
    pair(settingsFolder, settings.cert, settings.key) ??
    pair(userFolder, env['ETCDCTL_CERT'], env['ETCDCTL_KEY']) ??
    pair(cwd, option('client-cert-file'), option('client-key-file')) ??
    pair(cwd, option('cert-file'), option('key-file'));
  const cacert = settings.cacert === null ? null : within(settingsFolder, settings.cacert);
  return { url: address, socket, cacert, cert: shown?.cert ?? null, key: shown?.key ?? null, ...pages };
}

function pair(
  folder: string,
  cert: string | null | undefined,
  key: string | null | undefined,
): { readonly cert: string; readonly key: string } | null {
  return cert && key ? { cert: within(folder, cert), key: within(folder, key) } : null;
}

function within(folder: string, file: string): string {
  return isAbsolute(file) ? file : join(folder, file);
}

function firstUrl(list: string | null): string | null {
  return list === null ? null : (list.split(',').find((url) => /^(?:https?|unixs?):\/\//.test(url)) ?? null);
}

/**
 * Whether the command runs a member. The program can also be a proxy, which answers for the members behind it and would be taken for one.
 */
export function runsEtcdMember(command: string): boolean {
  const words = command.split(/\s+/);
  const program = words.findIndex((word) => word === 'etcd' || word.endsWith('/etcd'));
  return programOf(command) === 'etcd' && !/^(?:gateway|grpc-proxy)\b/.test(words[program + 1] ?? '');
}

/** Returns the listen address if the command runs an etcd proxy. Proxies read no flags from the environment. */
export function proxyAddress(command: string, env: EnvironmentVariables): string | null {
  if (programOf(command) !== 'etcd' || runsEtcdMember(command)) return null;
  return commandOption(command, { ...env, ETCD_LISTEN_ADDR: '' })('listen-addr') ?? '127.0.0.1:23790';
}

/** Reads flags as etcd does: from the command line, and where that does not set them, from the environment. */
export function commandOption(command: string, env: EnvironmentVariables): EtcdOption {
  return (flag) => {
    // If a flag is there twice, the last one counts. A quote may open before the flag, as in '--name=a b'.
    const found = [...command.matchAll(new RegExp(`\\s(?:(['"]?)--?${flag}=|--?${flag}\\s+)`, 'g'))].at(-1);
    const given = found && firstWord((found[1] ?? '') + command.slice(found.index + found[0].length), env);
    // An empty variable sets nothing.
    return given ?? ((assigned(command, variableOf(flag), env) ?? env[variableOf(flag)]) || null);
  };
}

/** Returns the value of the shell word with which a text begins, such as `"$HOME"/data`. Null if there is none. */
function firstWord(text: string, env: EnvironmentVariables): string | null {
  const parts = [...text.matchAll(/'([^']*)'|"([^"]*)"|\\(.)|([^\s'"\\;&|<>]+)/gy)];
  const values = parts.map(
    ([, quoted, doubled, escaped, bare = '']) => quoted ?? escaped ?? expanded(doubled ?? bare, env),
  );
  return values.length === 0 ? null : values.join('');
}

/** Replaces `$NAME`, `${NAME}` and `${NAME:-default}` as a shell does. */
export function expanded(word: string, env: EnvironmentVariables): string {
  return word.replace(/\$(?:(\w+)|\{(\w+)(?::-([^{}]*))?\})/g, (_, a, b, other) => env[a ?? b] || (other ?? ''));
}

function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
}

/** Returns the value of `NAME=value` before the program. */
function assigned(command: string, name: string, env: EnvironmentVariables): string | null {
  const found = new RegExp(`(?:^|\\s)${name}=`).exec(command);
  return found && firstWord(command.slice(found.index + found[0].length), env);
}

/** Reads flags from a config file. With such a file, etcd looks at nothing else. `content` is the parsed YAML. */
export function fileOption(content: unknown): EtcdOption {
  const security = valueAt(content, 'client-transport-security');
  return (flag) => textOf(valueAt(content, flag)) ?? textOf(valueAt(security, flag));
}

function textOf(value: unknown): string | null {
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'string' && value !== '' ? value : null;
}
