/**
 * The inventory of a run: everything that faults, probes and loads can name. It changes only with the run's files;
 * live state is kept beside it, by name. Pure.
 */
import { type Electorate, electorate } from '../base/algorithms/quorum.ts';
import type { MemberEndpoint } from '../etcd/member-endpoint.ts';
import { type ClusterTraits, etcdCluster, type MemberKind } from './config/clusters.ts';

export interface Participant {
  /** Present while the voters of its etcd cluster are not exactly its processes. */
  readonly vote?: { readonly hasVote: boolean } & Pick<Electorate<never>, 'outside' | 'unstarted'>;
  /** The voters of its cluster that were in the Procfile, but not in the run, when it was planned. Absent if there were none. */
  readonly omittedVoters?: readonly string[];
  readonly name: string;
  /** The Procfile entry that it is an instance of, or its own name. */
  readonly entry: string;
  /** Where it is expected to listen. Empty until the run has chosen its ports. */
  readonly addresses: readonly Address[];
  /** Absent unless the run starts and stops it. */
  readonly process?: ProcessTraits;
  /** The name of its declared cluster, or `etcd` for every etcd member. */
  readonly cluster?: string;
  /** Present if its cluster is a declared one. */
  readonly declared?: ClusterTraits;
  /** Present if its declared cluster lists it as a learner or a witness. */
  readonly memberKind?: MemberKind;
  /** It is a member that all processes reach directly, although the run has a relay: see `cluster.realAddresses`. */
  readonly hasRealAddresses?: true;
  readonly etcd?: EtcdTraits;
  /** It is a server outside the run: one that is declared under `services`, or a private one that a test has called. */
  readonly isService?: true;
  /** It is a service in whose place the test has a server of its own. */
  readonly isPrivate?: true;
  /** It is a service that no file declares. */
  readonly isImplicit?: true;
  /** It is a service on this machine that is no store and has no `shareData`, such as a mail catcher. */
  readonly isTool?: true;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface ProcessTraits {
  /** The operating system, or `in-process` for a member that is an object of the supervisor. */
  readonly runtime: NodeJS.Platform | 'in-process';
  /** Names of participants. */
  readonly dependsOn: readonly string[];
  readonly data?: DataFolder;
  /** The containers that it owns, or last owned. Only a running process shows them, so a plan has none. */
  readonly containers?: readonly ContainerTraits[];
}

export interface ContainerTraits {
  readonly name: string;
  readonly isRunning: boolean;
  /** The engine removes it when it exits, as with `--rm`. */
  readonly isAutoRemoved: boolean;
  /** It can write to a volume that is removed with it. */
  readonly hasAnonymousVolume: boolean;
  /** Its mounts suggest that it keeps its data in a tmpfs, which every exit empties. */
  readonly hasDataInTmpfs: boolean;
  /** The named volumes, and the paths on the host, to which it can write. */
  readonly volumes: readonly string[];
  readonly folders: readonly string[];
}

export interface DataFolder {
  /** An absolute path. */
  readonly path: string;
  /** The same without symbolic links, as far as it existed when the run was planned. */
  readonly realPath: string;
  readonly isInStateDir: boolean;
}

export interface EtcdTraits {
  /** Its name in its cluster, such as `infra1`. */
  readonly name: string | null;
  readonly isBundled: boolean;
  /** Whether clusterctl has generated its cluster, and so owns its data. */
  readonly isGenerated: boolean;
  readonly hasTls: boolean;
  /** Whether its peers speak TLS to it. Known only for generated clusters. */
  readonly hasPeerTls?: boolean;
  readonly hasFsync: boolean;
}

interface EtcdAddress {
  readonly endpoint?: MemberEndpoint | null;
  readonly etcdName?: string;
  readonly generated?: { readonly peerUrl: string } | null;
}

/** The name of an action's command in the relay, if it makes the calls itself. */
export const commandCaller = 'action-command';
/** Its name while its requests are only observed. No fault can name it. */
export const observedCaller = 'the action';

/** The name under the tap of the command of `test`, and of steps and checks. The relay does not carry their connections. */
export const unrelayedCaller = 'a command of the test';

/** The name in the relay of whoever uses the library's `cluster.endpoints`. Only `offline` cuts its links. */
export const testCaller = 'the test';

export const commandParticipant: Participant = { name: commandCaller, entry: commandCaller, addresses: [] };

/** Returns why no fault reaches the links of the first cluster with real addresses among these, or null. */
export function whyNoLinkFaults(participants: readonly Participant[]): string | null {
  const member = participants.find(({ hasRealAddresses }) => hasRealAddresses);
  return member === undefined
    ? null
    : `${member.cluster} runs with its real addresses, so faults on its links need the tap, which needs Linux`;
}

export function isEtcd({ etcd }: Participant): boolean {
  return etcd !== undefined;
}

export function hasDataFolder({ process }: Participant): boolean {
  return process?.data !== undefined;
}

export function hasContainers({ process }: Participant): boolean {
  return process?.containers?.some(({ isRunning }) => isRunning) === true;
}

export function isInCluster({ cluster }: Participant): boolean {
  return cluster !== undefined;
}

/** Whether the members of a cluster must keep the guarantees of Raft. */
export function isRaft(members: readonly Participant[]): boolean {
  const size = members.length + omittedAmong(members).length;
  return size >= 3 && members.every((member) => isEtcd(member) || member.declared?.mayBeRaft === true);
}

/** Whether it is a member that keeps nothing across restarts. */
export function isVolatile({ declared }: Participant): boolean {
  return declared?.isPersistent === false;
}

/** Whether it is an etcd member that runs elsewhere. */
export function isRemoteMember({ process, etcd }: Participant): boolean {
  return process === undefined && etcd !== undefined;
}

/** Whether it is a named client beside the run. It has links, but neither a process nor an address. */
export function isClient({ process, etcd, isService }: Participant): boolean {
  return process === undefined && etcd === undefined && !isService;
}

/** Returns its cluster, or else its entry. */
export function groupOf({ cluster, entry }: Participant): string {
  return cluster ?? entry;
}

/** Returns the names that select it: its own, its entry's and its cluster's. */
export function selectorsOf({ name, entry, cluster }: Participant): readonly string[] {
  return cluster === undefined ? [name, entry] : [name, entry, cluster];
}

/** Returns the names of the declared clusters that have members. */
export function declaredClusters(participants: readonly Participant[]): readonly string[] {
  return [...new Set(participants.flatMap(({ cluster, etcd }) => (etcd === undefined ? (cluster ?? []) : [])))];
}

/** Returns the names of all clusters that have members, with `etcd` last. */
export function clusterNames(participants: readonly Participant[]): readonly string[] {
  return [...declaredClusters(participants), ...(participants.some(isEtcd) ? [etcdCluster] : [])];
}

/** Adds to a planned participant what is known only once the run has chosen its ports and its environment. */
export function withAddresses(
  planned: Participant,
  ports: readonly number[],
  { endpoint, etcdName, generated, host = 'localhost' }: EtcdAddress & { readonly host?: string },
): Participant {
  // A saved cluster keeps its TLS without the option.
  const tls = { hasTls: endpoint?.cert != null, hasPeerTls: generated?.peerUrl.startsWith('https:') === true };
  return {
    ...planned,
    addresses: [...ports.map((port) => ({ host, port })), ...addressesOf(endpoint ?? null)],
    ...(planned.etcd && { etcd: { ...planned.etcd, name: etcdName ?? null, ...tls } }),
  };
}

export function remoteParticipant(member: EtcdAddress & { readonly name: string }): Participant {
  const { name } = member;
  const etcd = { name: null, isBundled: false, isGenerated: false, hasTls: false, hasFsync: true };
  return withAddresses({ name, entry: name, addresses: [], cluster: etcdCluster, etcd }, [], member);
}

function addressesOf(endpoint: MemberEndpoint | null): readonly Address[] {
  const [, host, port] = /^https?:\/\/\[?(.+?)\]?:(\d+)\/?$/.exec(endpoint?.url ?? '') ?? [];
  return host === undefined ? [] : [{ host, port: Number(port) }];
}

export function isVoter({ vote, memberKind }: Participant): boolean {
  return memberKind !== 'learner' && vote?.hasVote !== false;
}

export function canLead(member: Participant): boolean {
  return isVoter(member) && member.memberKind !== 'witness';
}

/** Returns who votes among the members of one cluster. */
export function electorateAmong<T extends Participant>(members: readonly T[]): Electorate<T> {
  const voters = members.filter(isVoter);
  const vote = members.find((one) => one.vote !== undefined)?.vote;
  const omitted = omittedAmong(members).length;
  return electorate(voters, vote?.outside ?? omitted, vote?.unstarted ?? omitted);
}

/** Returns the voters of one cluster that are in the Procfile, but have not been added to the run. */
export function omittedAmong(members: readonly Participant[]): readonly string[] {
  const omitted = new Set(members.flatMap(({ omittedVoters = [] }) => omittedVoters));
  return [...omitted].filter((name) => !members.some((member) => member.name === name));
}

/** Whether a cluster can have a leader with only the members that are available. etcd and a Raft need a quorum for that. */
export function canHaveLeader<T extends Participant>(
  members: readonly T[],
  isAvailable: (member: T) => boolean,
): boolean {
  const { voters, needed } = electorateAmong(members);
  const available = voters.filter(isAvailable);
  return available.some(canLead) && (available.length >= needed || !(members.some(isEtcd) || isRaft(members)));
}
