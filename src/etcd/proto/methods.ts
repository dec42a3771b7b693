/** The methods of etcd's services, with the tables of their messages. */
import * as auth from './etcdserverpb-auth.ts';
import * as cluster from './etcdserverpb-cluster.ts';
import * as kv from './etcdserverpb-kv-tables.ts';
import * as lease from './etcdserverpb-lease.ts';
import * as maintenance from './etcdserverpb-maintenance.ts';
import * as watch from './etcdserverpb-watch.ts';
import * as health from './healthpb.ts';
import type { AnyMessageCodec, MessageCodec, MessageOf } from './table.ts';
import * as election from './v3electionpb.ts';
import * as lock from './v3lockpb.ts';

/** The messages that a method takes and returns: one of each, or streams of them. */
export interface MethodMessages {
  readonly request: AnyMessageCodec;
  readonly response: AnyMessageCodec;
}

/** All methods, by paths of the form "/package.Service/Method". */
export const methods = {
  '/etcdserverpb.KV/Range': { request: kv.rangeRequest, response: kv.rangeResponse },
  '/etcdserverpb.KV/RangeStream': { request: kv.rangeRequest, response: kv.rangeStreamResponse },
  '/etcdserverpb.KV/Put': { request: kv.putRequest, response: kv.putResponse },
  '/etcdserverpb.KV/DeleteRange': { request: kv.deleteRangeRequest, response: kv.deleteRangeResponse },
  '/etcdserverpb.KV/Txn': { request: kv.txnRequest, response: kv.txnResponse },
  '/etcdserverpb.KV/Compact': { request: kv.compactionRequest, response: kv.compactionResponse },
  '/etcdserverpb.Watch/Watch': { request: watch.watchRequest, response: watch.watchResponse },
  '/etcdserverpb.Lease/LeaseGrant': { request: lease.leaseGrantRequest, response: lease.leaseGrantResponse },
  '/etcdserverpb.Lease/LeaseRevoke': { request: lease.leaseRevokeRequest, response: lease.leaseRevokeResponse },
  '/etcdserverpb.Lease/LeaseKeepAlive': {
    request: lease.leaseKeepAliveRequest,
    response: lease.leaseKeepAliveResponse,
  },
  '/etcdserverpb.Lease/LeaseTimeToLive': {
    request: lease.leaseTimeToLiveRequest,
    response: lease.leaseTimeToLiveResponse,
  },
  '/etcdserverpb.Lease/LeaseLeases': { request: lease.leaseLeasesRequest, response: lease.leaseLeasesResponse },
  '/etcdserverpb.Cluster/MemberAdd': { request: cluster.memberAddRequest, response: cluster.memberAddResponse },
  '/etcdserverpb.Cluster/MemberRemove': {
    request: cluster.memberRemoveRequest,
    response: cluster.memberRemoveResponse,
  },
  '/etcdserverpb.Cluster/MemberUpdate': {
    request: cluster.memberUpdateRequest,
    response: cluster.memberUpdateResponse,
  },
  '/etcdserverpb.Cluster/MemberList': { request: cluster.memberListRequest, response: cluster.memberListResponse },
  '/etcdserverpb.Cluster/MemberPromote': {
    request: cluster.memberPromoteRequest,
    response: cluster.memberPromoteResponse,
  },
  '/etcdserverpb.Maintenance/Alarm': { request: maintenance.alarmRequest, response: maintenance.alarmResponse },
  '/etcdserverpb.Maintenance/Status': { request: maintenance.statusRequest, response: maintenance.statusResponse },
  '/etcdserverpb.Maintenance/Defragment': {
    request: maintenance.defragmentRequest,
    response: maintenance.defragmentResponse,
  },
  '/etcdserverpb.Maintenance/Hash': { request: maintenance.hashRequest, response: maintenance.hashResponse },
  '/etcdserverpb.Maintenance/HashKV': { request: maintenance.hashKvRequest, response: maintenance.hashKvResponse },
  '/etcdserverpb.Maintenance/Snapshot': {
    request: maintenance.snapshotRequest,
    response: maintenance.snapshotResponse,
  },
  '/etcdserverpb.Maintenance/MoveLeader': {
    request: maintenance.moveLeaderRequest,
    response: maintenance.moveLeaderResponse,
  },
  '/etcdserverpb.Maintenance/Downgrade': {
    request: maintenance.downgradeRequest,
    response: maintenance.downgradeResponse,
  },
  '/etcdserverpb.Auth/AuthEnable': { request: auth.authEnableRequest, response: auth.authEnableResponse },
  '/etcdserverpb.Auth/AuthDisable': { request: auth.authDisableRequest, response: auth.authDisableResponse },
  '/etcdserverpb.Auth/AuthStatus': { request: auth.authStatusRequest, response: auth.authStatusResponse },
  '/etcdserverpb.Auth/Authenticate': { request: auth.authenticateRequest, response: auth.authenticateResponse },
  '/etcdserverpb.Auth/UserAdd': { request: auth.authUserAddRequest, response: auth.authUserAddResponse },
  '/etcdserverpb.Auth/UserGet': { request: auth.authUserGetRequest, response: auth.authUserGetResponse },
  '/etcdserverpb.Auth/UserList': { request: auth.authUserListRequest, response: auth.authUserListResponse },
  '/etcdserverpb.Auth/UserDelete': { request: auth.authUserDeleteRequest, response: auth.authUserDeleteResponse },
  '/etcdserverpb.Auth/UserChangePassword': {
    request: auth.authUserChangePasswordRequest,
    response: auth.authUserChangePasswordResponse,
  },
  '/etcdserverpb.Auth/UserGrantRole': {
    request: auth.authUserGrantRoleRequest,
    response: auth.authUserGrantRoleResponse,
  },
  '/etcdserverpb.Auth/UserRevokeRole': {
    request: auth.authUserRevokeRoleRequest,
    response: auth.authUserRevokeRoleResponse,
  },
  '/etcdserverpb.Auth/RoleAdd': { request: auth.authRoleAddRequest, response: auth.authRoleAddResponse },
  '/etcdserverpb.Auth/RoleGet': { request: auth.authRoleGetRequest, response: auth.authRoleGetResponse },
  '/etcdserverpb.Auth/RoleList': { request: auth.authRoleListRequest, response: auth.authRoleListResponse },
  '/etcdserverpb.Auth/RoleDelete': { request: auth.authRoleDeleteRequest, response: auth.authRoleDeleteResponse },
  '/etcdserverpb.Auth/RoleGrantPermission': {
    request: auth.authRoleGrantPermissionRequest,
    response: auth.authRoleGrantPermissionResponse,
  },
  '/etcdserverpb.Auth/RoleRevokePermission': {
    request: auth.authRoleRevokePermissionRequest,
    response: auth.authRoleRevokePermissionResponse,
  },
  '/grpc.health.v1.Health/Check': { request: health.healthCheckRequest, response: health.healthCheckResponse },
  '/grpc.health.v1.Health/Watch': { request: health.healthCheckRequest, response: health.healthCheckResponse },
  '/v3electionpb.Election/Campaign': { request: election.campaignRequest, response: election.campaignResponse },
  '/v3electionpb.Election/Proclaim': { request: election.proclaimRequest, response: election.proclaimResponse },
  '/v3electionpb.Election/Leader': { request: election.leaderRequest, response: election.leaderResponse },
  '/v3electionpb.Election/Observe': { request: election.leaderRequest, response: election.leaderResponse },
  '/v3electionpb.Election/Resign': { request: election.resignRequest, response: election.resignResponse },
  '/v3lockpb.Lock/Lock': { request: lock.lockRequest, response: lock.lockResponse },
  '/v3lockpb.Lock/Unlock': { request: lock.unlockRequest, response: lock.unlockResponse },
} as const satisfies Readonly<Record<string, MethodMessages>>;

export type MethodPath = keyof typeof methods;
export type RequestOf<Path extends MethodPath> = MessageOf<(typeof methods)[Path]['request']>;
export type ResponseOf<Path extends MethodPath> = MessageOf<(typeof methods)[Path]['response']>;

/** The messages of one method, for code that knows its path. */
export interface TypedMessages<Path extends MethodPath> {
  readonly request: MessageCodec<RequestOf<Path>>;
  readonly response: MessageCodec<ResponseOf<Path>>;
}

export function messagesOf<Path extends MethodPath>(path: Path): TypedMessages<Path> {
  const typed: { readonly [Each in MethodPath]: TypedMessages<Each> } = methods;
  return typed[path];
}
