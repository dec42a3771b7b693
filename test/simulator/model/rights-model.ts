/** Which keys a user may read and write, and which of them a request needs. */
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { RequestOp } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import type { AuthInfo } from '../../../src/etcd/proto/raft-internal.ts';
import { textOf } from './key-history.ts';
import { type Grant, grantType, requireAdmin, type Users } from './users-model.ts';

type KeysOfLease = (id: bigint) => readonly string[];

const { read, write, both } = grantType;

/** Returns why a user may not make a request for keys, or null. All branches of a transaction count. */
export function refuseKeys(
  users: Users,
  requester: AuthInfo | null,
  op: RequestOp,
  keysOfLease: KeysOfLease,
): RpcError | null {
  return users.isEnabled ? refuse(users, requester, needsOf(op, keysOfLease)) : null;
}

/** Returns why a user may not read or write the keys of a lease, or null. */
export function refuseLeased(
  users: Users,
  requester: AuthInfo | null,
  type: number,
  keys: readonly string[],
): RpcError | null {
  return requireAdmin(users, requester) === null ? null : refuse(users, requester, singles(type, keys));
}

/** The user must have been recognised after the last change of users and roles. */
function refuse(users: Users, requester: AuthInfo | null, needs: readonly Grant[]): RpcError | null {
  if (needs.length === 0) return null;
  if (requester === null || requester.authRevision === 0) return rpcErrors.userEmpty;
  if (requester.authRevision < users.revision) return rpcErrors.authOldRevision;
  const roles = users.accounts.get(requester.username)?.roles ?? [];
  const grants = roles.flatMap((role) => users.roles.get(role) ?? []);
  return roles.includes('root') || needs.every((need) => isCovered(need, grants)) ? null : rpcErrors.permissionDenied;
}

function needsOf(op: RequestOp, keysOfLease: KeysOfLease): Grant[] {
  const need = (type: number, { key, rangeEnd }: { key: Uint8Array; rangeEnd?: Uint8Array }): Grant => ({
    type,
    from: textOf(key),
    to: rangeEnd === undefined ? '' : textOf(rangeEnd),
  });
  switch (op.type) {
    case 'range':
      return [need(read, op.request)];
    case 'put':
    case 'deleteRange': {
      const leased = op.type === 'put' && op.request.lease !== 0n ? keysOfLease(op.request.lease) : [];
      return [
        need(write, op.request),
        ...(op.request.prevKv ? [need(read, op.request)] : []),
        ...singles(write, leased),
      ];
    }
    case 'txn': {
      const { compare, success, failure } = op.request;
      const ofOperations = [...success, ...failure].flatMap((one) => needsOf(one, keysOfLease));
      return [...compare.map((one) => need(read, one)), ...ofOperations];
    }
    case 'none':
      return [];
  }
}

function singles(type: number, keys: readonly string[]): Grant[] {
  return keys.map((from) => ({ type, from, to: '' }));
}

/** If any key of a range is not granted, its first key is not, or one at which a grant ends. */
function isCovered(need: Grant, all: readonly Grant[]): boolean {
  const grants = all.filter(({ type }) => type === need.type || type === both);
  const ends = grants.map(({ from, to }) => (to === '' ? `${from}\0` : to)).filter((end) => contains(need, end));
  return [need.from, ...ends].every((key) => grants.some((grant) => contains(grant, key)));
}

function contains({ from, to }: Grant, key: string): boolean {
  return to === '' ? key === from : from <= key && (to === '\0' || key < to);
}
