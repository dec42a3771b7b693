/** The table of InternalRaftRequest, the content of a normal entry of the log. `raft-internal.ts` has the codec that members use. */
import * as auth from './etcdserverpb-auth.ts';
import {
  compactionRequest,
  deleteRangeRequest,
  putRequest,
  rangeRequest,
  txnRequest,
} from './etcdserverpb-kv-tables.ts';
import { leaseCheckpointRequest, leaseGrantRequest, leaseRevokeRequest } from './etcdserverpb-lease.ts';
import { alarmRequest, downgradeVersionTestRequest } from './etcdserverpb-maintenance.ts';
import { v2Request } from './etcdserverpb-v2.ts';
import { clusterMemberAttrSetRequest, clusterVersionSetRequest, downgradeInfoSetRequest } from './membershippb.ts';
import { type MessageOf, message, nested, optional, single, string, uint53, uint64 } from './table.ts';

/** The user of a request and the auth revision at that time. Since etcd 3.1, every entry that a client has caused contains it. */
export const requestHeader = message('RequestHeader', {
  id: single(1, 'ID', uint64),
  username: single(2, 'username', string),
  authRevision: single(3, 'auth_revision', uint53),
});
export type RequestHeader = MessageOf<typeof requestHeader>;

export const internalRaftRequest = message('InternalRaftRequest', {
  /** The deprecated place of the id, which 3.0 used. */
  id: single(1, 'ID', uint64),
  header: optional(100, 'header', nested(requestHeader)),
  // The requests, of which an entry has one.
  v2: optional(2, 'v2', nested(v2Request)),
  range: optional(3, 'range', nested(rangeRequest)),
  put: optional(4, 'put', nested(putRequest)),
  deleteRange: optional(5, 'delete_range', nested(deleteRangeRequest)),
  txn: optional(6, 'txn', nested(txnRequest)),
  compaction: optional(7, 'compaction', nested(compactionRequest)),
  leaseGrant: optional(8, 'lease_grant', nested(leaseGrantRequest)),
  leaseRevoke: optional(9, 'lease_revoke', nested(leaseRevokeRequest)),
  alarm: optional(10, 'alarm', nested(alarmRequest)),
  leaseCheckpoint: optional(11, 'lease_checkpoint', nested(leaseCheckpointRequest)),
  authEnable: optional(1000, 'auth_enable', nested(auth.authEnableRequest)),
  authDisable: optional(1011, 'auth_disable', nested(auth.authDisableRequest)),
  authenticate: optional(1012, 'authenticate', nested(auth.internalAuthenticateRequest)),
  authStatus: optional(1013, 'auth_status', nested(auth.authStatusRequest)),
  authUserAdd: optional(1100, 'auth_user_add', nested(auth.authUserAddRequest)),
  authUserDelete: optional(1101, 'auth_user_delete', nested(auth.authUserDeleteRequest)),
  authUserGet: optional(1102, 'auth_user_get', nested(auth.authUserGetRequest)),
  authUserChangePassword: optional(1103, 'auth_user_change_password', nested(auth.authUserChangePasswordRequest)),
  authUserGrantRole: optional(1104, 'auth_user_grant_role', nested(auth.authUserGrantRoleRequest)),
  authUserRevokeRole: optional(1105, 'auth_user_revoke_role', nested(auth.authUserRevokeRoleRequest)),
  authUserList: optional(1106, 'auth_user_list', nested(auth.authUserListRequest)),
  authRoleList: optional(1107, 'auth_role_list', nested(auth.authRoleListRequest)),
  authRoleAdd: optional(1200, 'auth_role_add', nested(auth.authRoleAddRequest)),
  authRoleDelete: optional(1201, 'auth_role_delete', nested(auth.authRoleDeleteRequest)),
  authRoleGet: optional(1202, 'auth_role_get', nested(auth.authRoleGetRequest)),
  authRoleGrantPermission: optional(1203, 'auth_role_grant_permission', nested(auth.authRoleGrantPermissionRequest)),
  authRoleRevokePermission: optional(1204, 'auth_role_revoke_permission', nested(auth.authRoleRevokePermissionRequest)),
  clusterVersionSet: optional(1300, 'cluster_version_set', nested(clusterVersionSetRequest)),
  clusterMemberAttrSet: optional(1301, 'cluster_member_attr_set', nested(clusterMemberAttrSetRequest)),
  downgradeInfoSet: optional(1302, 'downgrade_info_set', nested(downgradeInfoSetRequest)),
  downgradeVersionTest: optional(9900, 'downgrade_version_test', nested(downgradeVersionTestRequest)),
});
