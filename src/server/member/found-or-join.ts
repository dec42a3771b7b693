/** How a member without a log gets its first entries: it founds its cluster together with others, or joins one that is running. */
import { err, ok, type Result } from '../../base/result.ts';
import { type Entry, emptyHardState, type HardState } from '../../etcd/proto/raftpb.ts';
import { type BootstrapIdentity, bootstrapNewCluster, type JoinedCluster, joinCluster } from '../cluster/bootstrap.ts';
import { isCompatible, othersAreQuorum } from '../cluster/compatibility.ts';
import { formatId } from '../cluster/ids.ts';
import type { BootstrapConfig } from '../cluster/initial-members.ts';
import type { MemberRecord } from '../cluster/member.ts';
import { membershipErrorText } from '../cluster/membership.ts';
import { parseInitialCluster } from '../cluster/peer-urls.ts';
import type { EtcdConfig } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import type { BootstrapPeers } from './peers.ts';

/** The member's identity and the start of its log. */
export interface Begun extends BootstrapIdentity {
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** The members of the cluster that it joins. Empty if it founds one. */
  readonly joining: readonly MemberRecord[];
}

/** Founds or joins a cluster. The error is etcd's text, where it has one. */
export async function foundOrJoin(
  config: EtcdConfig,
  logger: Logger,
  peers: BootstrapPeers,
): Promise<Result<Begun, string>> {
  const initialCluster = parseInitialCluster(config.initialCluster);
  if (!initialCluster.ok) return err(`error setting up initial cluster: ${initialCluster.error}`);
  const bootstrap: BootstrapConfig = {
    name: config.name,
    initialCluster: initialCluster.value,
    token: config.initialClusterToken,
    advertisePeerUrls: config.advertisePeerUrls.map((url) => url.text),
    resolveHost: peers.resolveHost,
  };
  const isJoining = config.initialClusterState === 'existing';
  const cluster = isJoining
    ? await joinCluster(bootstrap, peers.findCluster)
    : await bootstrapNewCluster(bootstrap, peers.findRunning);
  if (!cluster.ok) return cluster;
  if ('entries' in cluster.value) return ok({ ...cluster.value, joining: [] });
  if (!isJoining) {
    const { memberId, clusterId } = cluster.value;
    const ids = { 'cluster-id': formatId(clusterId), 'local-member-id': formatId(memberId) };
    logger.info('joining a running cluster that awaits this member', ids);
  }
  return join(cluster.value, config, logger, peers);
}

async function join(
  { memberId, clusterId, members, remotes }: JoinedCluster,
  { maxLearners, release }: EtcdConfig,
  logger: Logger,
  peers: BootstrapPeers,
): Promise<Result<Begun, string>> {
  const others = members.filter(({ id }) => id !== memberId);
  const canAgree = othersAreQuorum(remotes, memberId);
  const warn = (message: string, fields: Readonly<Record<string, string>>): void => logger.warn(message, fields);
  if (!(await isCompatible(release.version, others, canAgree, peers, warn)))
    return err('incompatible with current running cluster');
  if (remotes.filter(({ isLearner }) => isLearner).length > maxLearners)
    return err(membershipErrorText.tooManyLearners);
  return ok({ memberId, clusterId, entries: [], hardState: emptyHardState, joining: members });
}
