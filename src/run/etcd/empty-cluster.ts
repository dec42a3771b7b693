/** The calls that empty one etcd cluster, in an order that keeps etcd's promises to its other clients. */
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import { alarmAction, alarmType } from '../../etcd/proto/etcdserverpb-maintenance.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../../etcd/proto/methods.ts';
import { maintenanceOptions } from '../../faults/etcd/cluster-calls.ts';

/** Calls a method of one member until it succeeds. The errors in `unless` mean that there is nothing to do, and give an empty answer. */
export type CallMember = <Path extends MethodPath>(
  path: Path,
  request: Partial<RequestOf<Path>>,
  options?: { readonly unless?: readonly RpcError[]; readonly timeoutMs?: number },
) => Promise<Readonly<ResponseOf<Path>>>;

const allKeys = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
/** The auth revision of a cluster that has never had a user or a role. */
const untouchedAuthRevision = 1;
const compaction = { ...maintenanceOptions, unless: [rpcErrors.compacted] };
/** A database without keys is no larger than this. */
const emptyBytesMax = 64 * 1024;
/** At most this many calls are under way at once. etcd refuses requests when 5000 wait to be applied. */
const callsMax = 256;

/**
 * Resolves when every member has applied all requests that any of them had accepted before, including those whose clients have given up. A
 * linearizable read does not ensure that: it waits only for entries that are committed already.
 */
export async function flush(members: readonly CallMember[]): Promise<void> {
  // This call changes nothing, but goes through the log, behind everything that its member has proposed.
  await each(members, (call) => call('/etcdserverpb.Maintenance/Alarm', { action: alarmAction.get }));
}

/**
 * Empties a cluster that has been flushed, and resolves when each of the members has applied all of it. The first member gets the
 * requests, so it should be the leader.
 */
export async function emptyCluster(members: readonly CallMember[]): Promise<void> {
  const [call] = members;
  if (call === undefined) return;
  const revision = await remove(await contentsOf(call), call, members);
  await flush(members);
  // A request that a fault has held back may have reached its member after the first flush.
  const late = await contentsOf(call);
  if (late.revision === revision && [late.users, late.roles, late.leases, late.alarms].flat().length === 0) return;
  await remove(late, call, members);
  await flush(members);
}

type Contents = Awaited<ReturnType<typeof contentsOf>>;

async function contentsOf(call: CallMember) {
  const [{ authRevision }, { leases }, { errors, header, dbSize, dbSizeQuota }] = await Promise.all([
    call('/etcdserverpb.Auth/AuthStatus', {}),
    call('/etcdserverpb.Lease/LeaseLeases', {}),
    call('/etcdserverpb.Maintenance/Status', {}),
  ]);
  const [{ users }, { roles }] =
    authRevision > untouchedAuthRevision
      ? await Promise.all([call('/etcdserverpb.Auth/UserList', {}), call('/etcdserverpb.Auth/RoleList', {})])
      : [{ users: [] }, { roles: [] }];
  // The status has a line for each alarm.
  const { alarms } =
    errors.length === 0 ? { alarms: [] } : await call('/etcdserverpb.Maintenance/Alarm', { action: alarmAction.get });
  const isHalfFull = dbSizeQuota > 0 && dbSize > dbSizeQuota / 2;
  return { users, roles, leases, alarms, revision: header?.revision, isHalfFull };
}

/** Removes the contents and all keys through the member `call`. Resolves to the revision of the empty cluster. */
async function remove(contents: Contents, call: CallMember, members: readonly CallMember[]): Promise<number> {
  const { leases, alarms, isHalfFull } = contents;
  await removeAuth(contents, call);
  const disarm = (chosen: typeof alarms) =>
    each(chosen, (alarm) => call('/etcdserverpb.Maintenance/Alarm', { ...alarm, action: alarmAction.deactivate }));
  // CORRUPT refuses everything that follows. NOSPACE refuses none of it, and would come back while the database is full.
  await disarm(alarms.filter(({ alarm }) => alarm !== alarmType.noSpace));
  // The leases go first. Otherwise a lock could get a new holder while the lease of its old one still lives.
  await each(leases, ({ id }) =>
    call('/etcdserverpb.Lease/LeaseRevoke', { id }, { unless: [rpcErrors.leaseNotFound] }),
  );
  const revision = (await call('/etcdserverpb.KV/DeleteRange', allKeys, maintenanceOptions)).header?.revision ?? 0;

  const full = alarms.filter(({ alarm }) => alarm === alarmType.noSpace);
  // The quota counts the size of the file, which only a defragmentation reduces.
  const isLarge = full.length > 0 || isHalfFull;
  if (revision > 1) await call('/etcdserverpb.KV/Compact', { revision, physical: isLarge }, compaction);
  if (isLarge) {
    await each(members, (member) => shrink(member, revision));
    await disarm(full);
  }
  return revision;
}

async function removeAuth(
  { users, roles }: { readonly users: readonly string[]; readonly roles: readonly string[] },
  call: CallMember,
): Promise<void> {
  // Authentication can still be on, if the certificate of this client names root.
  if (users.includes('root')) await call('/etcdserverpb.Auth/AuthDisable', {});
  await each(users, (name) => call('/etcdserverpb.Auth/UserDelete', { name }, { unless: [rpcErrors.userNotFound] }));
  await each(roles, (role) => call('/etcdserverpb.Auth/RoleDelete', { role }, { unless: [rpcErrors.roleNotFound] }));
}

/** Gives back the space that the compaction at this revision frees. Each member compacts at its own pace. */
async function shrink(call: CallMember, revision: number): Promise<void> {
  // The member has applied the compaction when it refuses the same one. Real etcd has finished it as well.
  await call('/etcdserverpb.KV/Compact', { revision, physical: true }, compaction);
  for (let before = Number.POSITIVE_INFINITY; ;) {
    await call('/etcdserverpb.Maintenance/Defragment', {}, maintenanceOptions);
    const { dbSize } = await call('/etcdserverpb.Maintenance/Status', {});
    if (dbSize <= emptyBytesMax || dbSize >= before) return;
    before = dbSize;
  }
}

async function each<T>(items: readonly T[], call: (item: T) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < items.length; at += callsMax) await Promise.all(items.slice(at, at + callsMax).map(call));
}
