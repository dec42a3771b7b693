/** Finds the servers on other machines, which a test could fill with data and mails. */
import { groupBy } from '../../base/group-by.ts';
import { isSecretName } from '../../base/shown-url.ts';
import { parseConnectionString, schemeOf } from '../../supervisor/services/connection-string.ts';
import { localAddressesOf } from '../../supervisor/services/network.ts';
import { dependencyVariable, isStoreScheme } from '../../supervisor/services/protocols.ts';
import type { RunPlan } from '../plan.ts';
import { sharesAllData } from '../sharing/consent.ts';
import { searchedEnvironments } from './outside-servers.ts';

export interface OtherHost {
  readonly host: string;
  /** The variable or the service that names it, or who has called it. */
  readonly source: string;
}

/** Returns the other machines that a test may use: those of `testHosts`, and those of the services that it may share. */
export function allowedHosts({ config, services }: RunPlan): readonly string[] {
  const shared = services.filter(({ shareData }) => shareData === true || sharesAllData());
  return [...(config.testHosts ?? []), ...shared.flatMap(({ addresses }) => addresses.map(({ host }) => host))];
}

/** Resolves to those of the services, and of the variables that name a database, a broker or a mail server, unless they are allowed. */
export function configuredHosts(plan: RunPlan): Promise<readonly OtherHost[]> {
  const allowed = allowedHosts(plan).map((host) => host.toLowerCase());
  const named = [
    ...plan.services.flatMap(({ name, addresses }) =>
      addresses.map(({ host }) => ({ host, source: `service ${name}` })),
    ),
    ...searchedEnvironments(plan)
      .flatMap((env) => Object.entries(env))
      .flatMap(([source, value = '']) => hostsIn(source, value).map((host) => ({ host, source }))),
  ];
  return elsewhere(named.filter(({ host }) => !allowed.includes(host.toLowerCase())));
}

export function hostsIn(variable: string, value: string): readonly string[] {
  const scheme = schemeOf(value);
  if (!isStoreScheme(scheme ?? '') && !dependencyVariable.test(variable)) return [];
  if (/(?:HOST|HOSTNAME|SERVER|SMTP_ADDRESS)$/.test(variable) && /^[\w.-]+$/.test(value)) return [value];
  // A password can look like HOST:PORT.
  if (scheme === null && isSecretName(variable)) return [];
  const parsed = parseConnectionString(value.replace('+srv://', '://').replace(/^smtps:/, 'smtp:'));
  return parsed.ok ? parsed.value.addresses.map(({ host }) => host) : [];
}

/** Resolves to those that are not this machine, each once. */
export async function elsewhere(all: readonly OtherHost[]): Promise<readonly OtherHost[]> {
  const distinct = [...groupBy(all, ({ host }) => host).values()].flatMap(([first]) => first ?? []);
  const local = await Promise.all(distinct.map(({ host }) => localAddressesOf({ host, port: 0 })));
  return distinct.filter((_, at) => local[at]?.length === 0);
}

export function testHostsRemedy(hosts: readonly OtherHost[], testHosts: readonly string[]): string {
  const all = [...testHosts, ...hosts.map(({ host }) => host)];
  return `if these servers are for tests, set testHosts: ${JSON.stringify(all)} in clusterctl.yaml`;
}
