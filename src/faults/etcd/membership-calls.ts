/** Reads and changes the membership of a cluster. Each change is safe to repeat, because a response may get lost. */
import { err, ok, type Result } from '../../base/result.ts';
import type { CallFailure } from '../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { Addition, ListedMember } from '../../supervisor/etcd/members.ts';
import { listedAt } from '../../supervisor/etcd/membership-differences.ts';
import type { ClientPool } from './client-pool.ts';
import { callOptions, insist } from './cluster-calls.ts';

export interface Membership {
  readonly members: readonly ListedMember[];
  /** False if no quorum has confirmed the list, so that it may be outdated. */
  readonly isCurrent: boolean;
}

const listOptions = { timeoutMs: 1_000 } as const;

/** Asks all these members at once, because some may be removed or cut off. Fails if none responds with a list. */
export async function readMembership(
  endpoints: readonly MemberEndpoint[],
  pool: ClientPool,
): Promise<Result<Membership, Pick<CallFailure, 'message'>>> {
  const clients = await pool.clientsOf(endpoints);
  let failure = { message: 'no member is running' };
  for (const linearizable of [true, false]) {
    const requests = clients.map(async (client) => {
      const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable }, listOptions);
      if (list.ok) return list.value.members;
      // The reason of a server says more than a timeout.
      if (list.error.origin === 'server' || client === clients[0]) failure = list.error;
      throw new Error(list.error.message);
    });
    const members = await Promise.any(requests).catch(() => null);
    if (members !== null) return ok({ members, isCurrent: linearizable });
  }
  return err(failure);
}

/**
 * Removes the member at this address. With `keepsUnstartedVoter`, a voter that has never started stays for `addMember`,
 * because there may be no quorum without it.
 */
export async function removeMember(
  client: EtcdClient,
  peerUrl: string,
  signal: AbortSignal,
  { keepsUnstartedVoter = true } = {},
): Promise<void> {
  await insist(async () => {
    const known = await memberAt(client, peerUrl);
    if (!known.ok || known.value === undefined) return known;
    const { id, name, isLearner } = known.value;
    if (keepsUnstartedVoter && name === '' && !isLearner) return known;
    const removed = await client.call('/etcdserverpb.Cluster/MemberRemove', { id }, callOptions);
    return removed.ok ? ok(undefined) : removed;
  }, signal);
}

/** Adds a member at this address, unless one is there that has not started yet. Call `removeMember` first. */
export function addMember(
  client: EtcdClient,
  peerUrl: string,
  isLearner: boolean,
  signal: AbortSignal,
): Promise<Addition> {
  return insist(async () => {
    const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable: true }, callOptions);
    if (!list.ok) return list;
    const known = listedAt(list.value.members, peerUrl);
    // Members before 3.5 may still list the one that was removed.
    if (known?.name === '') return ok({ added: known, listed: list.value.members });
    const peerUrls = [peerUrl];
    const response = await client.call('/etcdserverpb.Cluster/MemberAdd', { peerUrls, isLearner }, callOptions);
    if (!response.ok) return response;
    const { member, members: listed } = response.value;
    return ok({ added: { id: member?.id ?? 0n, name: '', peerUrls, isLearner }, listed });
  }, signal);
}

/**
 * Makes one attempt to promote this learner, which etcd refuses until it has caught up. `voters` are the endpoints of the
 * running others. Throws if the member has been removed.
 */
export async function tryPromotion(
  id: bigint,
  voters: readonly MemberEndpoint[],
  pool: ClientPool,
): Promise<Result<unknown, Pick<CallFailure, 'message'>>> {
  const clients = await pool.clientsOf(voters);
  // A follower of etcd 3.6.5 forwards the request without its user, which a leader with authentication refuses.
  const client = await Promise.any(clients.map(ifLeader)).catch(() => clients[0]);
  if (client === undefined) return err({ message: 'no other member is running' });
  const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable: true }, callOptions);
  if (!list.ok) return list;
  const member = list.value.members.find((one) => one.id === id);
  if (member === undefined) throw new Error('the new member has been removed from the cluster');
  return member.isLearner ? await client.call('/etcdserverpb.Cluster/MemberPromote', { id }, callOptions) : list;
}

async function ifLeader(client: EtcdClient): Promise<EtcdClient> {
  const status = await client.call('/etcdserverpb.Maintenance/Status', {}, callOptions);
  if (!status.ok || status.value.leader !== status.value.header?.memberId) throw new Error('not the leader');
  return client;
}

export async function memberAt(
  client: EtcdClient,
  peerUrl: string,
  linearizable = true,
): Promise<Result<ListedMember | undefined, CallFailure>> {
  const list = await client.call('/etcdserverpb.Cluster/MemberList', { linearizable }, callOptions);
  return list.ok ? ok(listedAt(list.value.members, peerUrl)) : list;
}
