/** The one list of a test's addresses, and which of them a plain etcdctl reaches. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { endpointsValue, proxyAddress, runsEtcdMember } from '../../../supervisor/etcd/endpoint.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { assignedPorts, checkedAddresses } from '../../../supervisor/ready/checked-addresses.ts';
import { etcdOptionOf } from '../../etcd/process-endpoint.ts';
import { areAllAmong } from './etcdctl-env.ts';

/** The port of etcdctl's own default address. */
export const defaultPort = 2379;
const defaultUrl = `http://127.0.0.1:${defaultPort}`;

/** What the processes of a test do not say about themselves. */
export interface EtcdctlFacts {
  /** Whether a server outside the test listens on `defaultPort`. */
  readonly isDefaultPortTaken: boolean;
  /** The members that belong to another cluster than the first member. */
  readonly ofLaterClusters: readonly string[];
}

/**
 * Returns the addresses of the run's processes: members, proxies, ports, those of ready checks, and those at which `env`
 * reaches them through the relay.
 */
export function addressesOf(
  all: readonly ProcessSpec[],
  env: EnvironmentVariables,
  facts: EtcdctlFacts,
): readonly string[] {
  const started = all.filter(({ isManual }) => isManual !== true);
  const checked = started.flatMap(checkedAddresses).map(({ port }) => port);
  const relayed = Object.entries(env).flatMap(([name, port]) => (name.startsWith('CLUSTERCTL_PORT_') ? [port] : []));
  const addresses = [
    ...all.flatMap(({ endpoint }) => endpoint?.url ?? []),
    ...started.flatMap((spec) => proxyAddress(spec.command, spec.env) ?? []),
    ...[...all.flatMap(assignedPorts), ...checked, ...relayed].map((port) => `localhost:${port}`),
  ];
  return addresses.filter((address) => !facts.isDefaultPortTaken || !areAllAmong(address, [defaultUrl]));
}

/**
 * Returns the endpoints of a plain etcdctl, or '' in a run without etcd. If a proxy or a balancer of the run has
 * etcdctl's own default address, that stays, as under `start`. Otherwise they are the first cluster, as for a load:
 * with the members of two, each key would land in either.
 */
export function defaultEndpointsOf(all: readonly ProcessSpec[], facts: EtcdctlFacts): string {
  const urls = (specs: readonly ProcessSpec[]): readonly string[] =>
    specs.flatMap(({ endpoint }) => endpoint?.url ?? []);
  const first = urls(all.filter(({ name }) => !facts.ofLaterClusters.includes(name)));
  const hasFrontEnd = areAllAmong(defaultUrl, addressesOf(all, {}, facts)) && !areAllAmong(defaultUrl, first);
  return first.length > 0 && hasFrontEnd ? defaultUrl : endpointsValue(first);
}

/** Resolves to the members whose settings show that they do not belong to the cluster of the first. */
export async function ofLaterClusters(all: readonly ProcessSpec[]): Promise<readonly string[]> {
  const [first, ...rest] = all.filter(({ endpoint }) => endpoint !== null);
  const others = rest.filter(({ entry }) => entry !== first?.entry);
  const firstPeers = first === undefined || others.length === 0 ? null : await peersOf(first);
  if (firstPeers === null) return [];
  const peers = await Promise.all(others.map(peersOf));
  return others.flatMap(({ name }, at) => (peers[at]?.every((url) => !firstPeers.includes(url)) ? name : []));
}

/** Resolves to the peer URLs of a member's cluster, or to null if a script or a discovery service decides them. */
async function peersOf(spec: ProcessSpec): Promise<readonly string[] | null> {
  const option = await etcdOptionOf(spec);
  const isDiscovered = ['discovery', 'discovery-srv', 'discovery-token'].some((flag) => option(flag) !== null);
  if (!runsEtcdMember(spec.command) || isDiscovered) return null;
  const listed = option('initial-cluster') ?? option('initial-advertise-peer-urls') ?? spec.name;
  // The shell may work out the list, as in $(cat peers).
  if (/[$`]/.test(listed)) return null;
  return listed.split(',').map((item) => item.replace(/^[^=]*=/, '').replace('//localhost:', '//127.0.0.1:'));
}
