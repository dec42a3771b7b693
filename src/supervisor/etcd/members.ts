/** Makes plain `etcd` processes one cluster: chooses their names and addresses, and passes them to each process in variables. Pure. */

import { parseGoBool } from '../../base/go/number.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { portMax } from '../plan.ts';
import { commandOption } from './endpoint.ts';

export interface MemberAddress {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** The client port before its first `replace --new-address`. Absent if it has never moved. */
  readonly originalClientPort?: number | undefined;
}

/** How the members of a cluster reach each other. Members remember each other's addresses, so this stays as it was at the first start. */
export interface PeerLinks {
  /** `fabric`: through the fault fabric, by addresses that only it understands. */
  readonly route: 'direct' | 'fabric';
  readonly scheme: 'http' | 'https';
}

/** A generated cluster, as it is kept from one start to the next. */
export interface GeneratedCluster {
  readonly token: string;
  readonly members: readonly MemberAddress[];
  readonly peers: PeerLinks;
}

/** An entry of etcd's member list. */
export interface ListedMember {
  readonly id: bigint;
  /** Empty if the member was added to a running cluster, and has not started yet. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

/** A member that has been added to a cluster, and all members afterwards. */
export interface Addition {
  readonly added: ListedMember;
  readonly listed: readonly ListedMember[];
}

/** TEST-NET-1, where nothing that is sent ever arrives. */
export const fabricHostPrefix = '192.0.2.';

/** Members listen on this address only, because a generated cluster has no authentication. */
const host = '127.0.0.1';

/** Returns the URL at which clients reach a member. */
export function clientUrl(member: MemberAddress): string {
  return `http://${host}:${member.clientPort}`;
}

/**
 * Returns the host by which the peers of this member know it. The fabric's hosts are in TEST-NET-1, which exists nowhere, because Go uses
 * no proxy for an address of the same machine.
 */
export function peerHost({ members, peers }: GeneratedCluster, member: MemberAddress): string {
  return peers.route === 'direct' ? host : `${fabricHostPrefix}${members.indexOf(member) + 1}`;
}

export function peerUrl(cluster: GeneratedCluster, member: MemberAddress): string {
  return `${cluster.peers.scheme}://${peerHost(cluster, member)}:${member.peerPort}`;
}

/** Returns everything that a member, bundled or real, must be told through its environment. `dataDir` is absolute. */
export function memberEnv(cluster: GeneratedCluster, member: MemberAddress, dataDir: string): Record<string, string> {
  return {
    ETCD_NAME: member.name,
    ETCD_DATA_DIR: dataDir,
    ETCD_LISTEN_PEER_URLS: `${cluster.peers.scheme}://${host}:${member.peerPort}`,
    ETCD_LISTEN_CLIENT_URLS: clientUrl(member),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(cluster, member),
    ETCD_ADVERTISE_CLIENT_URLS: clientUrl(member),
    ETCD_INITIAL_CLUSTER: cluster.members.map((one) => `${one.name}=${peerUrl(cluster, one)}`).join(','),
    ETCD_INITIAL_CLUSTER_TOKEN: cluster.token,
    ETCD_INITIAL_CLUSTER_STATE: 'new',
  };
}

/** Makes a member without data join the others, instead of founding the cluster with them. */
export const joiningEnv = { ETCD_INITIAL_CLUSTER_STATE: 'existing' } as const;

/** Go does not need this, but other programs in the same command line may. */
const noProxy = 'localhost,127.0.0.1';

/** Returns the variables that make a member dial its peers through a proxy. They override whatever the user has set. */
export function proxyEnv(proxyUrl: string): Record<string, string> {
  return { HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl, NO_PROXY: noProxy, no_proxy: noProxy };
}

/** Returns the scheme that peers of a new cluster use if its members have this command line. */
export function peerScheme(command: string): PeerLinks['scheme'] {
  return /\s--?peer-(?:auto-tls(?!=false)|cert-file)\b/.test(command) ? 'https' : 'http';
}

/** The kernel may give ports from here on to any outgoing connection (Linux: ip_local_port_range). */
export const ephemeralPortMin = 32_768;

/** At this offset the ports that begin with 12379 would reach 22379. */
export const portOffsetMax = 10_000;

/**
 * Yields pairs of a client port and the peer port after it, in order of preference. All are below the ephemeral range. First come 12379,
 * 22379 and 32379, as in etcd's own examples, then the same ports plus 10, and so on. `start`, a multiple of 10, skips the first ones.
 */
export function* portCandidates(start = 0): Generator<{ readonly clientPort: number; readonly peerPort: number }> {
  const firsts = [12_379, 22_379, 32_379];
  for (let offset = start; offset < portOffsetMax; offset += 10) {
    for (const first of firsts) {
      const clientPort = first + offset;
      if (clientPort + 1 < ephemeralPortMin) yield { clientPort, peerPort: clientPort + 1 };
    }
  }
}

/** What an etcd is told about its cluster. `peers` is empty if its flags and environment do not say. */
export interface ClusterHint {
  readonly token: string;
  readonly peers: ReadonlySet<string>;
  /** It has `--strict-reconfig-check=false`. */
  readonly skipsReconfigCheck?: boolean;
}

export function clusterHintOf(command: string, env: EnvironmentVariables): ClusterHint {
  const option = commandOption(command, env);
  const peers = (option('initial-cluster') ?? '')
    .split(',')
    .map((member) => member.slice(member.indexOf('=') + 1))
    .filter((url) => url !== '');
  const isStrict = parseGoBool(option('strict-reconfig-check') ?? 'true');
  return {
    token: option('initial-cluster-token') ?? '',
    peers: new Set(peers),
    skipsReconfigCheck: isStrict.ok && !isStrict.value,
  };
}

/** Whether both may be members of one cluster. They have a common peer and the same token, or nothing is known about one of them. */
export function mayBeOneCluster(a: ClusterHint, b: ClusterHint): boolean {
  if (a.peers.size === 0 || b.peers.size === 0) return true;
  return a.token === b.token && [...a.peers].some((peer) => b.peers.has(peer));
}

/** An address on which an etcd is going to listen. */
export interface ListenUrl {
  readonly flag: 'listen-client-urls' | 'listen-peer-urls';
  /** The host as an address to bind. */
  readonly host: string;
  readonly port: number;
  /** True if nothing sets this address, so that it is etcd's own default. */
  readonly isDefault: boolean;
}

const defaultPorts = { 'listen-client-urls': 2379, 'listen-peer-urls': 2380 } as const;
/** Matches a command whose flags may be in a place that we cannot read, or that does not listen at all. */
const namesElsewhere = /[$`]|\s(?:gateway|grpc-proxy|help|--?version|--?h(?:elp)?)\b/;

/**
 * Returns the addresses in the flags or environment of an etcd, or its defaults. For a config file, pass its `option`.
 * Ports that do not exist are left out: etcd itself reports them.
 */
export function listenUrlsOf(
  command: string,
  env: EnvironmentVariables,
  option = commandOption(command, env),
): ListenUrl[] {
  return (['listen-client-urls', 'listen-peer-urls'] as const).flatMap((flag): ListenUrl[] => {
    const urls = option(flag) ?? '';
    if (urls === '' && !namesElsewhere.test(command) && (option('config-file') ?? '') === '') {
      return [{ flag, host, port: defaultPorts[flag], isDefault: true }];
    }
    return urls.split(',').flatMap((url) => {
      const [, named = '', port] = /^https?:\/\/\[?([^\]/]*?)\]?:(\d{1,5})\/?$/.exec(url) ?? [];
      const address = named === 'localhost' ? host : named;
      const isPort = port !== undefined && Number(port) <= portMax;
      return isPort ? [{ flag, host: address, port: Number(port), isDefault: false }] : [];
    });
  });
}
