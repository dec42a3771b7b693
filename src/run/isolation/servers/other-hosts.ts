/** Finds the servers on other machines, which a test could fill with data and mails. The tap does not see them, so their names decide. */
import type { Address } from '../../../supervisor/participant.ts';
import { localAddressesOf } from '../../../supervisor/services/network.ts';
import type { RunPlan } from '../../project/plan.ts';
import { sharesAllData } from '../policy/consent.ts';
import { namedServers, type OutsideServer, variablesOf } from './named-servers.ts';

export interface OtherHost extends Address {
  /** The variable or the service that names it, or who has called it. */
  readonly source: string;
}

/** Without a port, it stands for all servers of the machine. */
export interface AllowedHost {
  readonly host: string;
  readonly port?: number;
}

/** Returns the machines of `testHosts`, and the addresses of the services that a test may share. */
export function allowedHosts(plan: RunPlan, named = namedServers(plan)): readonly AllowedHost[] {
  const shared = named.filter(({ service }) => service !== null && (service.shareData === true || sharesAllData()));
  // DB_HOST without a port stands for several addresses, of which the service has chosen one.
  const hostVariables = shared.flatMap(({ mentions }) =>
    mentions.flatMap((one) => (one.lacksPort ? one.variable : [])),
  );
  const guessed = named.filter(({ mentions }) =>
    mentions.every((one) => one.lacksPort && hostVariables.includes(one.variable)),
  );
  return [
    ...(plan.config.testHosts ?? []).map((host) => ({ host: host.toLowerCase() })),
    ...[...shared, ...guessed.filter(({ service }) => service === null)].flatMap(({ address }) => address ?? []),
  ];
}

export function isAllowed({ host, port }: Address, allowed: readonly AllowedHost[]): boolean {
  return allowed.some((one) => one.host === host && (one.port ?? port) === port);
}

/** Resolves to the named servers that are elsewhere, and not allowed. */
export function configuredHosts(plan: RunPlan, named: readonly OutsideServer[]): Promise<readonly OtherHost[]> {
  const allowed = allowedHosts(plan, named);
  return elsewhere(
    named.flatMap((server) => {
      const { address, service } = server;
      if (address === null || isAllowed(address, allowed)) return [];
      return { ...address, source: service === null ? variablesOf(server).join(', ') : `service ${service.name}` };
    }),
  );
}

/** Resolves to those that are not this machine. Each host comes once for each source. */
export async function elsewhere(all: readonly OtherHost[]): Promise<readonly OtherHost[]> {
  const distinct = [...Map.groupBy(all, ({ host, source }) => `${host} ${source}`).values()].flatMap(
    ([first]) => first ?? [],
  );
  const local = await Promise.all(distinct.map(localAddressesOf));
  return distinct.filter((_, at) => local[at]?.length === 0);
}

export function testHostsRemedy(hosts: readonly OtherHost[], testHosts: readonly string[]): string {
  const all = new Set([...testHosts, ...hosts.map(({ host }) => host)]);
  return `if these servers are for tests, set testHosts: ${JSON.stringify([...all])} in clusterctl.yaml`;
}
