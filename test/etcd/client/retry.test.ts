import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import {
  clientFailure,
  connectionFailure,
  deadlineFailure,
  serverFailure,
} from '../../../src/etcd/client/call-failure.ts';
import { afterFailure, isRepeatable, pauseBefore, reconnectDelayMs } from '../../../src/etcd/client/retry.ts';

const reader = { isRepeatable: true, serverCount: 3, hasUser: false };
const writer = { ...reader, isRepeatable: false };
const user = { ...writer, hasUser: true };

describe('after a failed attempt', () => {
  it.each([
    ['no leader', serverFailure(14, 'etcdserver: no leader'), reader, 'repeat'],
    ['no leader', serverFailure(14, 'etcdserver: no leader'), writer, 'fail'],
    ['a wrong request', serverFailure(3, 'etcdserver: key is not provided'), reader, 'fail'],
    ['a lost connection', connectionFailure('EOF', null, false), reader, 'repeat'],
    ['a lost connection', connectionFailure('EOF', null, false), writer, 'fail'],
    ['a request that was never sent', connectionFailure('EOF', null, true), writer, 'repeat'],
    ['the deadline', deadlineFailure(), reader, 'fail'],
    ['a message that is too long', clientFailure(8, 'too long'), reader, 'fail'],
    ['a refused token', serverFailure(16, 'etcdserver: invalid auth token'), user, 'renewToken'],
    ['changed users', serverFailure(3, 'etcdserver: revision of auth store is old'), writer, 'repeat'],
    ['a missing name', serverFailure(3, 'etcdserver: user name is empty'), writer, 'fail'],
    ['a missing name', serverFailure(3, 'etcdserver: user name is empty'), user, 'renewToken'],
    ['a learner', serverFailure(9, 'etcdserver: rpc not supported for learner'), writer, 'repeat'],
    ['a learner', serverFailure(9, 'etcdserver: rpc not supported for learner'), { ...writer, serverCount: 1 }, 'fail'],
  ])('(%s), decides', (_, failure, attempted, next) => {
    expect(afterFailure(failure, attempted)).toBe(next);
  });

  it('repeats only what does no harm twice', () => {
    const paths = ['KV/Range', 'KV/Put', 'KV/Txn', 'KV/Compact', 'Lease/LeaseGrant', 'Cluster/MemberAdd'];
    const repeated = paths.filter((path) => isRepeatable(`/etcdserverpb.${path}`));
    expect(repeated).toEqual(['KV/Range', 'Lease/LeaseGrant']);
  });

  it('pauses after each quorum of attempts', () => {
    const random = seededRandom(1);
    const pauses = Array.from({ length: 7 }, (_, attempt) => pauseBefore(attempt, 3, random));
    expect(pauses.map((ms) => ms > 0)).toEqual([false, false, true, false, true, false, true]);
    for (const ms of pauses.filter((pause) => pause > 0)) expect(Math.abs(ms - 25)).toBeLessThanOrEqual(2.5);
  });

  it('connects again after growing delays', () => {
    const middle = { below: () => 1000 };
    expect([1, 2, 3, 50].map((failures) => Math.round(reconnectDelayMs(failures, middle)))).toEqual([
      1000, 1600, 2560, 120_000,
    ]);
  });
});
