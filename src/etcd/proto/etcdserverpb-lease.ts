/** The messages of the Lease service. Lease ids are signed 64-bit values, and times to live are in seconds. */
import { headerField } from './etcdserverpb-header.ts';
import {
  bool,
  bytes,
  int53,
  int64,
  type MessageOf,
  message,
  nested,
  optional,
  repeated,
  single,
  string,
} from './table.ts';

export const leaseGrantRequest = message('LeaseGrantRequest', {
  ttl: single(1, 'TTL', int53),
  /** 0n lets the server choose. */
  id: single(2, 'ID', int64),
});

export const leaseGrantResponse = message('LeaseGrantResponse', {
  header: headerField,
  id: single(2, 'ID', int64),
  ttl: single(3, 'TTL', int53),
  error: single(4, 'error', string),
});

export const leaseRevokeRequest = message('LeaseRevokeRequest', { id: single(1, 'ID', int64) });
export const leaseRevokeResponse = message('LeaseRevokeResponse', { header: headerField });

export const leaseCheckpoint = message('LeaseCheckpoint', {
  id: single(1, 'ID', int64),
  remainingTtl: single(2, 'remaining_TTL', int53),
});
export const leaseCheckpointRequest = message('LeaseCheckpointRequest', {
  checkpoints: repeated(1, 'checkpoints', nested(leaseCheckpoint)),
});
export type LeaseCheckpointRequest = MessageOf<typeof leaseCheckpointRequest>;

export const leaseKeepAliveRequest = message('LeaseKeepAliveRequest', { id: single(1, 'ID', int64) });
export type LeaseKeepAliveRequest = MessageOf<typeof leaseKeepAliveRequest>;
export const leaseKeepAliveResponse = message('LeaseKeepAliveResponse', {
  header: headerField,
  id: single(2, 'ID', int64),
  ttl: single(3, 'TTL', int53),
});
export type LeaseKeepAliveResponse = MessageOf<typeof leaseKeepAliveResponse>;

export const leaseTimeToLiveRequest = message('LeaseTimeToLiveRequest', {
  id: single(1, 'ID', int64),
  keys: single(2, 'keys', bool),
});
export type LeaseTimeToLiveRequest = MessageOf<typeof leaseTimeToLiveRequest>;
export const leaseTimeToLiveResponse = message('LeaseTimeToLiveResponse', {
  header: headerField,
  id: single(2, 'ID', int64),
  ttl: single(3, 'TTL', int53),
  grantedTtl: single(4, 'grantedTTL', int53),
  keys: repeated(5, 'keys', bytes),
});
export type LeaseTimeToLiveResponse = MessageOf<typeof leaseTimeToLiveResponse>;

/** The question of a member to the leader (leasepb): how much time a lease has left. */
export const leaseInternalRequest = message('LeaseInternalRequest', {
  request: optional(1, 'LeaseTimeToLiveRequest', nested(leaseTimeToLiveRequest)),
});

export const leaseLeasesRequest = message('LeaseLeasesRequest', {});
export const leaseStatus = message('LeaseStatus', { id: single(1, 'ID', int64) });
export const leaseLeasesResponse = message('LeaseLeasesResponse', {
  header: headerField,
  leases: repeated(2, 'leases', nested(leaseStatus)),
});
/** The tag of the field `leases`. */
export const leaseStatusTag = 0x12;
