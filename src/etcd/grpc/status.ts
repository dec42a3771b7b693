/**
 * The gRPC status codes, and the table of all errors of etcd's API with their codes and exact texts (etcd api/v3rpc/rpctypes). Clients
 * recognise errors by their texts, so the texts are part of the API.
 */

export const statusCode = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;
export type StatusCode = (typeof statusCode)[keyof typeof statusCode];

/** The names that Go gives the codes, by number. They are part of metrics and of some texts. */
export const codeNames = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
] as const;

/** The error of a failed call. It is sent in the trailers `grpc-status` and `grpc-message`. */
export interface RpcError {
  readonly code: StatusCode;
  readonly message: string;
}

/** Returns an error as Go prints it. etcd answers with this text where a response has a field for it. */
export function goErrorText({ code, message }: RpcError): string {
  return `rpc error: code = ${codeNames[code]} desc = ${message}`;
}

function rpcError(code: StatusCode, message: string): RpcError {
  return { code, message };
}

const { invalidArgument, outOfRange, resourceExhausted, notFound, failedPrecondition, unavailable, dataLoss, unknown } =
  statusCode;

export const rpcErrors = {
  emptyKey: rpcError(invalidArgument, 'etcdserver: key is not provided'),
  keyNotFound: rpcError(invalidArgument, 'etcdserver: key not found'),
  valueProvided: rpcError(invalidArgument, 'etcdserver: value is provided'),
  leaseProvided: rpcError(invalidArgument, 'etcdserver: lease is provided'),
  tooManyOps: rpcError(invalidArgument, 'etcdserver: too many operations in txn request'),
  duplicateKey: rpcError(invalidArgument, 'etcdserver: duplicate key given in txn request'),
  invalidSortOption: rpcError(invalidArgument, 'etcdserver: invalid sort option'),
  requestTooLarge: rpcError(invalidArgument, 'etcdserver: request is too large'),
  compacted: rpcError(outOfRange, 'etcdserver: mvcc: required revision has been compacted'),
  futureRevision: rpcError(outOfRange, 'etcdserver: mvcc: required revision is a future revision'),
  noSpace: rpcError(resourceExhausted, 'etcdserver: mvcc: database space exceeded'),
  /** etcd maps this error to a type that only clients use, so UNKNOWN is sent. */
  tooManyRequests: rpcError(unknown, 'etcdserver: too many requests'),
  leaseNotFound: rpcError(notFound, 'etcdserver: requested lease not found'),
  leaseExists: rpcError(failedPrecondition, 'etcdserver: lease already exists'),
  leaseTtlTooLarge: rpcError(outOfRange, 'etcdserver: too large lease TTL'),
  memberNotFound: rpcError(notFound, 'etcdserver: member not found'),
  memberExists: rpcError(failedPrecondition, 'etcdserver: member ID already exist'),
  peerUrlExists: rpcError(failedPrecondition, 'etcdserver: Peer URLs already exists'),
  memberBadUrls: rpcError(invalidArgument, 'etcdserver: given member URLs are invalid'),
  memberNotLearner: rpcError(failedPrecondition, 'etcdserver: can only promote a learner member'),
  learnerNotReady: rpcError(
    failedPrecondition,
    'etcdserver: can only promote a learner member which is in sync with leader',
  ),
  tooManyLearners: rpcError(failedPrecondition, 'etcdserver: too many learner members in cluster'),
  // Here and above, the code is `unknown` if etcd does not convert a Go error to a gRPC error.
  notEnoughStartedMembers: rpcError(unknown, 'etcdserver: re-configuration failed due to not enough started members'),
  unhealthy: rpcError(unavailable, 'etcdserver: unhealthy cluster'),
  badLeaderTransferee: rpcError(failedPrecondition, 'etcdserver: bad leader transferee'),
  timeoutLeaderTransfer: rpcError(unknown, 'etcdserver: request timed out, leader transfer took too long'),
  learnerNotSupported: rpcError(failedPrecondition, 'etcdserver: rpc not supported for learner'),
  notLeader: rpcError(failedPrecondition, 'etcdserver: not leader'),
  noLeader: rpcError(unavailable, 'etcdserver: no leader'),
  leaderChanged: rpcError(unavailable, 'etcdserver: leader changed'),
  stopped: rpcError(unavailable, 'etcdserver: server stopped'),
  timeout: rpcError(unavailable, 'etcdserver: request timed out'),
  timeoutDueToLeaderFail: rpcError(
    unavailable,
    'etcdserver: request timed out, possibly due to previous leader failure',
  ),
  timeoutDueToConnectionLost: rpcError(unavailable, 'etcdserver: request timed out, possibly due to connection lost'),
  timeoutWaitAppliedIndex: rpcError(
    unavailable,
    'etcdserver: request timed out, waiting for the applied index took too long',
  ),
  unknownMethod: rpcError(unknown, 'etcdserver: unknown method'),
  wrongDowngradeVersionFormat: rpcError(invalidArgument, 'etcdserver: wrong downgrade target version format'),
  invalidDowngradeTarget: rpcError(invalidArgument, 'etcdserver: invalid downgrade target version'),
  clusterVersionUnavailable: rpcError(failedPrecondition, 'etcdserver: cluster version not found during downgrade'),
  downgradeInProcess: rpcError(failedPrecondition, 'etcdserver: cluster has a downgrade job in progress'),
  noInflightDowngrade: rpcError(failedPrecondition, 'etcdserver: no inflight downgrade job'),
  rootUserNotExist: rpcError(failedPrecondition, 'etcdserver: root user does not exist'),
  rootRoleNotExist: rpcError(failedPrecondition, 'etcdserver: root user does not have root role'),
  userExists: rpcError(failedPrecondition, 'etcdserver: user name already exists'),
  userEmpty: rpcError(invalidArgument, 'etcdserver: user name is empty'),
  userNotFound: rpcError(failedPrecondition, 'etcdserver: user name not found'),
  roleExists: rpcError(failedPrecondition, 'etcdserver: role name already exists'),
  roleNotFound: rpcError(failedPrecondition, 'etcdserver: role name not found'),
  roleEmpty: rpcError(invalidArgument, 'etcdserver: role name is empty'),
  authFailed: rpcError(invalidArgument, 'etcdserver: authentication failed, invalid user ID or password'),
  noPasswordUser: rpcError(unknown, 'auth: authentication failed, password was given for no password user'),
  permissionNotGiven: rpcError(invalidArgument, 'etcdserver: permission not given'),
  permissionDenied: rpcError(statusCode.permissionDenied, 'etcdserver: permission denied'),
  roleNotGranted: rpcError(failedPrecondition, 'etcdserver: role is not granted to the user'),
  permissionNotGranted: rpcError(failedPrecondition, 'etcdserver: permission is not granted to the role'),
  authNotEnabled: rpcError(failedPrecondition, 'etcdserver: authentication is not enabled'),
  invalidAuthToken: rpcError(statusCode.unauthenticated, 'etcdserver: invalid auth token'),
  invalidAuthManagement: rpcError(invalidArgument, 'etcdserver: invalid auth management'),
  authOldRevision: rpcError(invalidArgument, 'etcdserver: revision of auth store is old'),
  corrupt: rpcError(dataLoss, 'etcdserver: corrupt cluster'),
  canceled: rpcError(statusCode.canceled, 'etcdserver: request canceled'),
  proposalDropped: rpcError(statusCode.unknown, 'raft proposal dropped'),
  deadlineExceeded: rpcError(statusCode.deadlineExceeded, 'context deadline exceeded'),
} as const;

/** Texts that servers send, but that etcd's client does not know. */
const unknownToClients = new Set([
  'etcdserver: invalid client api version',
  'etcdserver: permission not given',
  'etcdserver: request timed out, waiting for the applied index took too long',
  'etcdserver: request timed out, leader transfer took too long',
  'etcdserver: unknown method',
  'etcdserver: watch canceled',
  'etcdserver: request canceled',
  'etcdserver: context deadline exceeded',
]);

/** Returns whether etcd's client has an error of its own for a text. It goes by the text alone. */
export function isKnownToClients(message: string): boolean {
  return message.startsWith('etcdserver: ') && !unknownToClients.has(message);
}
