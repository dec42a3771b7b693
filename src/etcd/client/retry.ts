/**
 * Decides what follows a failed attempt, as etcd's client does: reads are repeated while the cluster is unavailable; writes only if they
 * have certainly not been carried out, so that no write happens twice.
 */

import { quorumOf } from '../../base/algorithms/quorum.ts';
import type { Random } from '../../base/ports.ts';
import { statusCode } from '../grpc/status.ts';
import type { CallFailure } from './call-failure.ts';

/** The attempts of one call, the first included. */
export const attemptsMax = 100;
/** The pause after each quorum of attempts, in milliseconds. It varies by a tenth either way. */
const pauseMs = 25;

export interface Attempted {
  /** Whether the method changes nothing when it is called twice. */
  readonly isRepeatable: boolean;
  readonly serverCount: number;
  /** Whether the client logs in with a name and a password. */
  readonly hasUser: boolean;
}

export type NextStep = 'fail' | 'repeat' | 'renewToken';

/** The methods that are repeated: those that only read, and those whose repetition has no further effect. */
const repeatable = new Set([
  '/etcdserverpb.KV/Range',
  '/etcdserverpb.KV/RangeStream',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
  '/etcdserverpb.Lease/LeaseGrant',
  '/etcdserverpb.Lease/LeaseRevoke',
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Alarm',
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Hash',
  '/etcdserverpb.Maintenance/HashKV',
  '/etcdserverpb.Maintenance/Snapshot',
  '/etcdserverpb.Maintenance/MoveLeader',
  '/etcdserverpb.Auth/UserList',
  '/etcdserverpb.Auth/UserGet',
  '/etcdserverpb.Auth/RoleGet',
  '/etcdserverpb.Auth/RoleList',
]);

export function isRepeatable(path: string): boolean {
  return repeatable.has(path);
}

/** Texts with which a server refuses a token. Nothing has been carried out then. */
const refusedToken = new Set(['etcdserver: invalid auth token', 'etcdserver: revision of auth store is old']);

export function isTokenRefused({ message }: CallFailure): boolean {
  return refusedToken.has(message);
}

export function afterFailure(failure: CallFailure, { isRepeatable, serverCount, hasUser }: Attempted): NextStep {
  const { code, message, origin, isUnprocessed } = failure;
  if (origin === 'caller') return 'fail';
  if (message === 'etcdserver: user name is empty') return hasUser ? 'renewToken' : 'fail';
  if (isTokenRefused(failure)) return hasUser ? 'renewToken' : 'repeat';
  // Perhaps another server is not a learner.
  if (message === 'etcdserver: rpc not supported for learner' && serverCount > 1) return 'repeat';
  if (isUnprocessed) return 'repeat';
  if (!isRepeatable) return 'fail';
  const isTransient =
    code === statusCode.unavailable || code === statusCode.canceled || code === statusCode.deadlineExceeded;
  return isTransient ? 'repeat' : 'fail';
}

/** Returns whether a stream that has ended like this may go on when it is opened again, as etcd's client sees it. */
export function isTransient({ code }: CallFailure): boolean {
  return code === statusCode.unavailable || code === statusCode.internal;
}

/**
 * Returns how long to wait before an attempt, in milliseconds. `attempt` counts from 0. The attempts go to one server after the other, so
 * there is a pause only after each quorum of them.
 */
export function pauseBefore(attempt: number, serverCount: number, random: Random): number {
  return attempt === 0 || attempt % quorumOf(serverCount) !== 0 ? 0 : varied(pauseMs, 0.1, random);
}

/** Returns how long to wait before connecting again, in milliseconds, as gRPC does: 1 s, 1.6 s, 2.56 s and so on, up to 2 minutes. */
export function reconnectDelayMs(failures: number, random: Random): number {
  return varied(Math.min(1000 * 1.6 ** (failures - 1), 120_000), 0.2, random);
}

/** Returns the time, changed at random by up to `part` of itself either way. */
function varied(ms: number, part: number, random: Random): number {
  return ms * (1 + part * (random.below(2001) / 1000 - 1));
}
