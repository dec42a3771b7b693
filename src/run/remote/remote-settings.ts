/** Checks what the user has said about a cluster that runs elsewhere, and completes it from etcdctl's variables. Connects to nothing. */
import { resolve } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { tlsSettingsOf } from '../../etcd/client/tls-flags.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { type FaultCommands, noCommands } from '../../faults/remote/commands.ts';
import type { RemoteOptions } from '../options.ts';
import { remoteUrls } from './remote-roster.ts';

export interface RemoteSettings {
  readonly urls: readonly string[];
  /** What all members have in common. */
  readonly security: Omit<MemberEndpoint, 'url'>;
  /** The variables of etcdctl that say the same. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly commands: FaultCommands;
}

/** The error is for the user. */
export async function remoteSettings(options: RemoteOptions): Promise<Result<RemoteSettings, string>> {
  const { env } = process;
  const fileOf = (name: 'cacert' | 'cert' | 'key') => {
    const file = options[name] ?? env[`ETCDCTL_${name.toUpperCase()}`] ?? '';
    return file === '' ? '' : resolve(file);
  };
  const files = { cacert: fileOf('cacert'), cert: fileOf('cert'), key: fileOf('key') };
  const isVerified = options.isVerified && !/^(?:1|t|true)$/i.test(env['ETCDCTL_INSECURE_SKIP_TLS_VERIFY'] ?? '');
  const tls = tlsSettingsOf({ ...files, serverName: '', isPlain: true, isVerified });
  if (!tls.ok) return err(`cacert, cert and key cannot be used: ${tls.error}`);
  const urls = remoteUrls(options.endpoints, tls.value !== null);
  if (!urls.ok) return urls;
  const isPlain = urls.value.some((url) => url.startsWith('http:'));
  if (isPlain && (options.cacert ?? options.cert) !== null)
    return err('certificates need endpoints with https: change the endpoints, or remove cacert, cert and key');
  const user = options.user ?? env['ETCDCTL_USER'] ?? '';
  // A password in the environment does not belong to a user who comes with one.
  const password = options.password ?? (options.user?.includes(':') ? '' : (env['ETCDCTL_PASSWORD'] ?? ''));
  if (user !== '' && password === '' && !user.includes(':'))
    return err(`the user ${user} has no password: set ETCDCTL_PASSWORD, or add --password`);
  if (user === '' && options.password !== null) return err('--password needs --user');
  if (options.writePrefix !== null && !/^[!-~]{1,200}$/.test(options.writePrefix))
    return err('expected a prefix for writes such as chaos/, of at most 200 visible ASCII characters');
  const { faults, cwd } = options;
  const commands =
    faults === null ? ok(noCommands) : (await import('../../faults/remote/read-commands.ts')).readCommands(faults, cwd);
  if (!commands.ok) return commands;
  const { cacert = null, cert = null, key = null } = isPlain ? {} : (tls.value ?? {});
  const variables = {
    ETCDCTL_CACERT: cacert ?? undefined,
    ETCDCTL_CERT: cert ?? undefined,
    ETCDCTL_KEY: key ?? undefined,
    ETCDCTL_INSECURE_SKIP_TLS_VERIFY: isVerified ? undefined : 'true',
    ETCDCTL_USER: user || undefined,
    ETCDCTL_PASSWORD: password || undefined,
  };
  const security = { socket: null, cacert, cert, key, isVerified };
  return ok({ urls: urls.value, security, variables, commands: commands.value });
}
