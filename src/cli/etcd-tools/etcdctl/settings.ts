/** What the global flags and the environment say about how to reach the cluster, and how to print its answers. */

import { commandOf, inheritedFlags, nameOf, type Path } from '../../../base/cobra/command.ts';
import type { FlagValues } from '../../../base/cobra/flags.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { folderCluster } from '../../../base/launch/handover.ts';
import type { User } from '../../../etcd/client/login.ts';
import type { TlsSettings } from '../../../etcd/client/socket.ts';
import { type TlsFlags, tlsSettingsOf } from '../../../etcd/client/tls-flags.ts';
import { badArguments, exitCode, Failure } from '../cobra/failure.ts';
import type { Host } from '../cobra/host.ts';
import { Log } from '../cobra/log.ts';
import type { Call } from '../cobra/program.ts';
import { hasTestEndpoints, variableOf, withEnvironment } from './environment.ts';
import { type clusterFlags, type GlobalFlags, type OutputFormat, outputFormats } from './flags.ts';

export interface Settings {
  readonly endpoints: readonly string[];
  readonly tls: TlsSettings | null;
  readonly user: User | null;
  readonly format: OutputFormat;
  /** The global flags, and --cluster if the command has it. */
  readonly flags: GlobalFlags & Partial<FlagValues<typeof clusterFlags>>;
  /** Whether the user has said how long commands may take. */
  readonly hasTimeout: boolean;
}

/** Asks for the password if the user has not given one. Throws a Failure if a setting is wrong. */
export async function readSettings(call: Call): Promise<Settings> {
  const { host, path } = call;
  const { values, given } = withEnvironment(call, new Log(host, 'json', 'etcdctl/environment.ts'));
  const typed = values as unknown as GlobalFlags; // they were parsed by the table of that type
  const isOfTest = hasTestEndpoints(host) && host.env['ETCDCTL_ENDPOINTS'] === host.env['CLUSTERCTL_ENDPOINTS'];
  const chosen = { has: (flag: string) => (flag === 'endpoints' && isOfTest ? call.parsed.given : given).has(flag) };
  const defaults: Readonly<Record<string, unknown>> = await folderDefaults(path, chosen);
  const flags = { ...typed, ...defaults };
  if (flags.debug) {
    for (const [name, flag] of Object.entries(inheritedFlags(path)).sort(([a], [b]) => (a < b ? -1 : 1)))
      host.complain(`${variableOf(name)}=${flag.show(defaults[name] ?? values[name])}\n`);
  }
  const endpoints = await endpointsOf(flags, host);
  const { cert, key, cacert } = flags;
  for (const [name, value] of Object.entries({ cert, key, cacert })) {
    if (value === '' && given.has(name)) throw badArguments(`empty string is passed to --${name} option`);
  }
  const user = await userOf(flags.user, flags.password, 'Password: ', host);
  const format = outputFormats.find((one) => one === flags['write-out']);
  if (format === undefined) throw new Failure(exitCode.badFeature, 'unsupported output format');
  const tls = tlsOf({
    cert,
    key,
    cacert,
    serverName: flags['insecure-discovery'] ? '' : flags['discovery-srv'],
    isPlain: flags['insecure-transport'],
    isVerified: !flags['insecure-skip-tls-verify'],
  });
  return { endpoints, tls, user, format, flags, hasTimeout: given.has('command-timeout') };
}

async function endpointsOf(flags: GlobalFlags, host: Host): Promise<readonly string[]> {
  const domain = flags['discovery-srv'];
  const given = flags.endpoints.map((endpoint) => endpoint.trim());
  if (domain === '') return given;
  const { discoverServers } = await import('../../../etcd/client/srv.ts');
  const servers = await discoverServers('etcd-client', { domain, srvName: flags['discovery-srv-name'] });
  if (!servers.ok) throw new Failure(exitCode.failed, servers.error);
  const found = servers.value.map(({ url }) => url);
  const safe = flags['insecure-discovery'] ? found : found.filter((endpoint) => !endpoint.startsWith('http://'));
  for (const endpoint of found.filter((one) => !safe.includes(one)))
    host.complain(`ignoring discovered insecure endpoint ${goQuote(endpoint)}\n`);
  return safe.length === 0 ? given : safe;
}

/** Returns the user that a flag names, as name or name:password. Asks for a password that is missing. */
export async function userOf(named: string, password: string, prompt: string, host: Host): Promise<User | null> {
  if (named === '') return null;
  if (password !== '') return { name: named, password };
  const colon = named.indexOf(':');
  if (colon >= 0) return { name: named.slice(0, colon), password: named.slice(colon + 1) };
  return { name: named, password: await askPassword(prompt, host) };
}

export async function askPassword(prompt: string, host: Host): Promise<string> {
  host.print(prompt);
  const answer = await host.readHidden();
  host.print('\n');
  return answer.trim();
}

/** Returns how to secure connections, or null for plain ones. Throws a Failure if the files cannot be used. */
export function tlsOf(flags: TlsFlags): TlsSettings | null {
  const tls = tlsSettingsOf(flags);
  if (!tls.ok) throw badArguments(tls.error);
  return tls.value;
}

/**
 * Lets `clusterctl etcdctl` use the cluster of the working folder, where etcdctl itself would dial port 2379.
 * Resolves to the flags that reach this cluster, apart from those that are `given`. There are none if the user has named endpoints.
 */
async function folderDefaults(
  path: Path<unknown>,
  given: { has(flag: string): boolean },
): Promise<Partial<GlobalFlags>> {
  const cluster = given.has('endpoints') || given.has('discovery-srv') ? null : await folderCluster();
  if (cluster === null) return {};
  const { running, certificates } = cluster;
  // A snapshot comes from exactly one member.
  const isOfOne = nameOf(commandOf(path)) === 'save';
  const endpoints = isOfOne ? [...running, ...cluster.endpoints].slice(0, 1) : [...cluster.endpoints];
  if (certificates === null) return { endpoints };
  const { cacert, cert, key } = certificates;
  const trust = cacert === null ? { 'insecure-skip-tls-verify': true } : { cacert };
  return {
    endpoints,
    ...(!given.has('cacert') && !given.has('insecure-skip-tls-verify') && trust),
    ...(!given.has('cert') && !given.has('key') && cert !== null && key !== null && { cert, key }),
  };
}
