/** The results of applied entries, for the clients that requested them. */
import type { Permission } from '../../etcd/proto/authpb.ts';
import type {
  CompactionResponse,
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  TxnResponse,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import type { Login } from '../auth/token-provider.ts';

/** An alarm that was raised by or for a member. `alarm` is etcdserverpb.AlarmType (1 NOSPACE, 2 CORRUPT). */
export interface AlarmEntry {
  readonly memberId: bigint;
  readonly alarm: number;
}

/** What the Auth service was asked for. Changes of users and roles have an empty result. */
export type AuthAnswer =
  | { readonly type: 'login'; readonly login: Login }
  | { readonly type: 'status'; readonly enabled: boolean; readonly authRevision: number }
  /** The roles of a user, or all users or roles. */
  | { readonly type: 'names'; readonly names: readonly string[] }
  | { readonly type: 'permissions'; readonly permissions: readonly Permission[] };

/** The result of an applied entry. Its type depends on the proposed field. Headers contain only the revision. */
export type ApplyResponse =
  | { readonly type: 'range'; readonly response: RangeResponse }
  | { readonly type: 'put'; readonly response: PutResponse }
  | { readonly type: 'deleteRange'; readonly response: DeleteRangeResponse }
  | { readonly type: 'txn'; readonly response: TxnResponse }
  /** `physical` resolves when this compaction has deleted the old revisions. */
  | { readonly type: 'compaction'; readonly response: CompactionResponse; readonly physical: Promise<void> }
  | { readonly type: 'alarm'; readonly alarms: readonly AlarmEntry[] }
  | { readonly type: 'leaseGrant'; readonly id: bigint; readonly ttl: number }
  /** `revision` is the one in which the keys of the lease were deleted, or the current one if it had none. */
  | { readonly type: 'leaseRevoke'; readonly revision: number }
  | { readonly type: 'auth'; readonly answer: AuthAnswer }
  /** The result of an entry whose effect needs no answer (versions, attributes, users). */
  | { readonly type: 'empty' };
