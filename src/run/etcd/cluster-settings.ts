/** Restores what clients can change in an etcd cluster besides its data: peer URLs and the cluster version. */
import { rpcErrors } from '../../etcd/grpc/status.ts';
import { downgradeAction } from '../../etcd/proto/etcdserverpb-maintenance.ts';
import type { CallMember } from './empty-cluster.ts';

export interface MemberToReset {
  readonly call: CallMember;
  /** The peer URLs that it is started with. Null if they are not known. */
  readonly peerUrls: readonly string[] | null;
}

export interface IdentifiedMember extends MemberToReset {
  readonly id: bigint;
  /** The minor version of its program: 6 for etcd 3.6.5. */
  readonly minor: number;
}

/** etcd 3.5 is the first that knows downgrades. */
const downgradeMinorMin = 5;

/** Groups members by cluster, in the given order. Needs no quorum. */
export async function identify(members: readonly MemberToReset[]): Promise<readonly (readonly IdentifiedMember[])[]> {
  const all = await Promise.all(
    members.map(async (member) => {
      const { header, version } = await member.call('/etcdserverpb.Maintenance/Status', {});
      return {
        ...member,
        id: header?.memberId ?? 0n,
        clusterId: header?.clusterId,
        minor: Number(version.split('.')[1]),
      };
    }),
  );
  const clusterIds = new Set(all.map(({ clusterId }) => clusterId));
  return [...clusterIds].map((id) => all.filter(({ clusterId }) => clusterId === id));
}

/** Restores the peer URLs. Rejects if the cluster has additional members, which it detects without a quorum. */
export async function restoreMembership(cluster: readonly IdentifiedMember[]): Promise<void> {
  const lists = await Promise.all(cluster.map(({ call }) => call('/etcdserverpb.Cluster/MemberList', {})));
  const listed = lists.flatMap(({ members }) => members);
  // A member that is behind may still list one that was removed.
  const isListedByAll = (id: bigint) =>
    lists.every(({ members }) => members.some((listedMember) => listedMember.id === id));
  const stranger = listed.find(({ id }) => isListedByAll(id) && !cluster.some((own) => own.id === id));
  if (stranger !== undefined)
    throw new Error(
      `its member ${stranger.id.toString(16)} (${stranger.peerUrls.join(', ')}) does not run here: remove that member first`,
    );
  for (const { id, call, peerUrls } of cluster) {
    if (
      peerUrls === null ||
      listed.every((listedMember) => listedMember.id !== id || sameUrls(listedMember.peerUrls, peerUrls))
    )
      continue;
    await call('/etcdserverpb.Cluster/MemberUpdate', { id, peerUrls: [...peerUrls] });
  }
}

function sameUrls(a: readonly string[], b: readonly string[]): boolean {
  return a.toSorted().join() === b.toSorted().join();
}

/**
 * Cancels any downgrade. Resolves to whether the cluster has the version of its oldest member. The leader raises the
 * version a few seconds after the cancellation.
 */
export async function cancelDowngrade(cluster: readonly IdentifiedMember[]): Promise<boolean> {
  const minor = Math.min(...cluster.map((member) => member.minor));
  const call = cluster[0]?.call;
  if (call === undefined || minor < downgradeMinorMin) return true;
  // No RPC returns the cluster version, but only the right version, without a downgrade, accepts this target.
  const { version } = await call(
    '/etcdserverpb.Maintenance/Downgrade',
    { action: downgradeAction.validate, version: `3.${minor - 1}` },
    { unless: [rpcErrors.invalidDowngradeTarget, rpcErrors.downgradeInProcess] },
  );
  if (version !== '') return true;
  const cancel = { action: downgradeAction.cancel };
  await call('/etcdserverpb.Maintenance/Downgrade', cancel, { unless: [rpcErrors.noInflightDowngrade] });
  return false;
}
