/** The methods of etcd's services, with the tables of their messages. */
import {
  authDisableRequest,
  authDisableResponse,
  authEnableRequest,
  authEnableResponse,
  authenticateRequest,
  authenticateResponse,
  authRoleAddRequest,
  authRoleAddResponse,
  authRoleDeleteRequest,
  authRoleDeleteResponse,
  authRoleGetRequest,
  authRoleGetResponse,
  authRoleGrantPermissionRequest,
  authRoleGrantPermissionResponse,
  authRoleListRequest,
  authRoleListResponse,
  authRoleRevokePermissionRequest,
  authRoleRevokePermissionResponse,
  authStatusRequest,
  authStatusResponse,
  authUserAddRequest,
  authUserAddResponse,
  authUserChangePasswordRequest,
  authUserChangePasswordResponse,
  authUserDeleteRequest,
  authUserDeleteResponse,
  authUserGetRequest,
  authUserGetResponse,
  authUserGrantRoleRequest,
  authUserGrantRoleResponse,
  authUserListRequest,
  authUserListResponse,
  authUserRevokeRoleRequest,
  authUserRevokeRoleResponse,
} from './etcdserverpb-auth.ts';
import {
  memberAddRequest,
  memberAddResponse,
  memberListRequest,
  memberListResponse,
  memberPromoteRequest,
  memberPromoteResponse,
  memberRemoveRequest,
  memberRemoveResponse,
  memberUpdateRequest,
  memberUpdateResponse,
} from './etcdserverpb-cluster.ts';
import {
  compactionRequest,
  compactionResponse,
  deleteRangeRequest,
  deleteRangeResponse,
  putRequest,
  putResponse,
  rangeRequest,
  rangeResponse,
  rangeStreamResponse,
  txnRequest,
  txnResponse,
} from './etcdserverpb-kv-tables.ts';
import {
  leaseGrantRequest,
  leaseGrantResponse,
  leaseKeepAliveRequest,
  leaseKeepAliveResponse,
  leaseLeasesRequest,
  leaseLeasesResponse,
  leaseRevokeRequest,
  leaseRevokeResponse,
  leaseTimeToLiveRequest,
  leaseTimeToLiveResponse,
} from './etcdserverpb-lease.ts';
import {
  alarmRequest,
  alarmResponse,
  defragmentRequest,
  defragmentResponse,
  downgradeRequest,
  downgradeResponse,
  hashKvRequest,
  hashKvResponse,
  hashRequest,
  hashResponse,
  moveLeaderRequest,
  moveLeaderResponse,
  snapshotRequest,
  snapshotResponse,
  statusRequest,
  statusResponse,
} from './etcdserverpb-maintenance.ts';
import { watchRequest, watchResponse } from './etcdserverpb-watch.ts';
import { healthCheckRequest, healthCheckResponse } from './healthpb.ts';
import type { AnyMessageCodec, MessageCodec, MessageOf } from './table.ts';
import {
  campaignRequest,
  campaignResponse,
  leaderRequest,
  leaderResponse,
  proclaimRequest,
  proclaimResponse,
  resignRequest,
  resignResponse,
} from './v3electionpb.ts';
import { lockRequest, lockResponse, unlockRequest, unlockResponse } from './v3lockpb.ts';

/** The messages that a method takes and returns: one of each, or streams of them. */
export interface MethodMessages {
  readonly request: AnyMessageCodec;
  readonly response: AnyMessageCodec;
}

/** All methods, by paths of the form "/package.Service/Method". */
export const methods = {
  '/etcdserverpb.KV/Range': { request: rangeRequest, response: rangeResponse },
  '/etcdserverpb.KV/RangeStream': { request: rangeRequest, response: rangeStreamResponse },
  '/etcdserverpb.KV/Put': { request: putRequest, response: putResponse },
  '/etcdserverpb.KV/DeleteRange': { request: deleteRangeRequest, response: deleteRangeResponse },
  '/etcdserverpb.KV/Txn': { request: txnRequest, response: txnResponse },
  '/etcdserverpb.KV/Compact': { request: compactionRequest, response: compactionResponse },
  '/etcdserverpb.Watch/Watch': { request: watchRequest, response: watchResponse },
  '/etcdserverpb.Lease/LeaseGrant': { request: leaseGrantRequest, response: leaseGrantResponse },
  '/etcdserverpb.Lease/LeaseRevoke': { request: leaseRevokeRequest, response: leaseRevokeResponse },
  '/etcdserverpb.Lease/LeaseKeepAlive': { request: leaseKeepAliveRequest, response: leaseKeepAliveResponse },
  '/etcdserverpb.Lease/LeaseTimeToLive': { request: leaseTimeToLiveRequest, response: leaseTimeToLiveResponse },
  '/etcdserverpb.Lease/LeaseLeases': { request: leaseLeasesRequest, response: leaseLeasesResponse },
  '/etcdserverpb.Cluster/MemberAdd': { request: memberAddRequest, response: memberAddResponse },
  '/etcdserverpb.Cluster/MemberRemove': { request: memberRemoveRequest, response: memberRemoveResponse },
  '/etcdserverpb.Cluster/MemberUpdate': { request: memberUpdateRequest, response: memberUpdateResponse },
  '/etcdserverpb.Cluster/MemberList': { request: memberListRequest, response: memberListResponse },
  '/etcdserverpb.Cluster/MemberPromote': { request: memberPromoteRequest, response: memberPromoteResponse },
  '/etcdserverpb.Maintenance/Alarm': { request: alarmRequest, response: alarmResponse },
  '/etcdserverpb.Maintenance/Status': { request: statusRequest, response: statusResponse },
  '/etcdserverpb.Maintenance/Defragment': { request: defragmentRequest, response: defragmentResponse },
  '/etcdserverpb.Maintenance/Hash': { request: hashRequest, response: hashResponse },
  '/etcdserverpb.Maintenance/HashKV': { request: hashKvRequest, response: hashKvResponse },
  '/etcdserverpb.Maintenance/Snapshot': { request: snapshotRequest, response: snapshotResponse },
  '/etcdserverpb.Maintenance/MoveLeader': { request: moveLeaderRequest, response: moveLeaderResponse },
  '/etcdserverpb.Maintenance/Downgrade': { request: downgradeRequest, response: downgradeResponse },
  '/etcdserverpb.Auth/AuthEnable': { request: authEnableRequest, response: authEnableResponse },
  '/etcdserverpb.Auth/AuthDisable': { request: authDisableRequest, response: authDisableResponse },
  '/etcdserverpb.Auth/AuthStatus': { request: authStatusRequest, response: authStatusResponse },
  '/etcdserverpb.Auth/Authenticate': { request: authenticateRequest, response: authenticateResponse },
  '/etcdserverpb.Auth/UserAdd': { request: authUserAddRequest, response: authUserAddResponse },
  '/etcdserverpb.Auth/UserGet': { request: authUserGetRequest, response: authUserGetResponse },
  '/etcdserverpb.Auth/UserList': { request: authUserListRequest, response: authUserListResponse },
  '/etcdserverpb.Auth/UserDelete': { request: authUserDeleteRequest, response: authUserDeleteResponse },
  '/etcdserverpb.Auth/UserChangePassword': {
    request: authUserChangePasswordRequest,
    response: authUserChangePasswordResponse,
  },
  '/etcdserverpb.Auth/UserGrantRole': { request: authUserGrantRoleRequest, response: authUserGrantRoleResponse },
  '/etcdserverpb.Auth/UserRevokeRole': { request: authUserRevokeRoleRequest, response: authUserRevokeRoleResponse },
  '/etcdserverpb.Auth/RoleAdd': { request: authRoleAddRequest, response: authRoleAddResponse },
  '/etcdserverpb.Auth/RoleGet': { request: authRoleGetRequest, response: authRoleGetResponse },
  '/etcdserverpb.Auth/RoleList': { request: authRoleListRequest, response: authRoleListResponse },
  '/etcdserverpb.Auth/RoleDelete': { request: authRoleDeleteRequest, response: authRoleDeleteResponse },
  '/etcdserverpb.Auth/RoleGrantPermission': {
    request: authRoleGrantPermissionRequest,
    response: authRoleGrantPermissionResponse,
  },
  '/etcdserverpb.Auth/RoleRevokePermission': {
    request: authRoleRevokePermissionRequest,
    response: authRoleRevokePermissionResponse,
  },
  '/grpc.health.v1.Health/Check': { request: healthCheckRequest, response: healthCheckResponse },
  '/grpc.health.v1.Health/Watch': { request: healthCheckRequest, response: healthCheckResponse },
  '/v3electionpb.Election/Campaign': { request: campaignRequest, response: campaignResponse },
  '/v3electionpb.Election/Proclaim': { request: proclaimRequest, response: proclaimResponse },
  '/v3electionpb.Election/Leader': { request: leaderRequest, response: leaderResponse },
  '/v3electionpb.Election/Observe': { request: leaderRequest, response: leaderResponse },
  '/v3electionpb.Election/Resign': { request: resignRequest, response: resignResponse },
  '/v3lockpb.Lock/Lock': { request: lockRequest, response: lockResponse },
  '/v3lockpb.Lock/Unlock': { request: unlockRequest, response: unlockResponse },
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
