/** Users and roles as a function of the log, and the second check: what a user may do is decided when his request is applied. */

import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import {
  authRoleAddRequest,
  authRoleGrantPermissionRequest,
  authRoleRevokePermissionRequest,
  authUserAddRequest,
  authUserGetRequest,
  authUserGrantRoleRequest,
  authUserListRequest,
  internalAuthenticateRequest,
} from '../../../src/etcd/proto/etcdserverpb-auth.ts';
import type { RequestOp } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { putRequest, rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { leaseGrantRequest, leaseRevokeRequest } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { type AuthInfo, internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { entryType } from '../../../src/etcd/proto/raftpb.ts';
import { permissionType } from '../../../src/server/auth/permissions.ts';
import { AppliedState, request } from '../../support/member/applied-state.ts';
import {
  encodeDeleteRangeRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
} from '../../support/member/kv-requests.ts';
import { MemoryBackend } from '../../support/member/memory-backend.ts';

const noBytes = Buffer.alloc(0);
const bytes = (text: string) => Buffer.from(text);

/** Applies a request, and returns why it was refused, or null. */
function refusal(member: AppliedState, field: number, raw: Uint8Array, requester?: AuthInfo): RpcError | null {
  member.apply(request(field, raw, requester));
  return member.outcome.ok ? null : member.outcome.error;
}

describe('the users and roles of a log', () => {
  const golden: { entries: string[]; database: Record<'auth' | 'authUsers' | 'authRoles', [string, string][]> } =
    JSON.parse(readFileSync(new URL('../../testdata/etcd/auth-log.json', import.meta.url), 'utf8'));

  const backend = new MemoryBackend();
  let member: AppliedState;
  beforeAll(async () => {
    member = await AppliedState.over(backend);
    for (const entry of golden.entries)
      member.apply({ type: entryType.normal, term: 3, index: 0, data: Buffer.from(entry, 'hex') });
    backend.commitNow();
  });

  it.each(['auth', 'authUsers', 'authRoles'] as const)('are stored byte for byte as by etcd: bucket %s', (bucket) => {
    const stored = backend.dump(bucket).map((pair) => pair.map((text) => Buffer.from(text, 'latin1')));
    expect(stored.map(([name, value]) => [name?.toString(), value?.toString('hex')])).toEqual(golden.database[bucket]);
  });

  it('are the same after a restart', async () => {
    const { auth } = (await AppliedState.over(backend.reopen())).state;
    expect([auth.isEnabled, auth.revision]).toEqual([true, member.state.auth.revision]);
    expect(auth.userNames()).toEqual(member.state.auth.userNames());
    expect(auth.user('root')).toEqual(member.state.auth.user('root'));
    expect(auth.permissionsOf('writer')).toEqual(member.state.auth.permissionsOf('writer'));
  });
});

it('a name that is too long for the database is refused, also if it is in the log already', async () => {
  const member = await AppliedState.over(new MemoryBackend());
  const user = { password: '', hashedPassword: '', options: { noPassword: true } };
  const add = (name: string) => [
    refusal(member, internalField.authUserAdd, authUserAddRequest.encode({ ...user, name })),
    refusal(member, internalField.authRoleAdd, authRoleAddRequest.encode({ name })),
  ];
  const longest = 'é'.repeat(16_384);
  expect(add(longest)).toEqual([null, null]);
  const message = 'etcdserver: names of users and roles have at most 32768 bytes';
  expect(add(`${longest}e`)).toMatchObject([{ message }, { message }]);
  const { auth } = member.state;
  expect([...auth.userNames(), ...auth.roleNames()]).toEqual([longest, longest]);
});

it('a hashed password in base64 may have line ends, as real members allow, and any length', async () => {
  const member = await AppliedState.over(new MemoryBackend());
  const { auth } = member.state;
  const user = { name: 'ann', password: '', hashedPassword: '', options: null };
  const add = (name: string, hashedPassword: string) =>
    refusal(member, internalField.authUserAdd, authUserAddRequest.encode({ ...user, name, hashedPassword }));
  const stored = (name: string) => Buffer.from(auth.user(name)?.password ?? noBytes).toString();
  for (const [at, text] of ['aGFzaA==', 'aGFz\naA==\n', '\r\naGFzaA=\n='].entries()) {
    expect(add(`user ${at}`, text)).toBeNull();
    expect(stored(`user ${at}`)).toBe('hash');
  }
  expect(add('long', 'YWFh'.repeat(2_000_000))).toBeNull();
  expect(stored('long').length).toBe(6_000_000);
  for (const text of ['aGFzaA=', 'aGFzaA', 'aGFz====', 'aG=zaA==', 'aGFzaA== ', 'aGF-', '='])
    expect(add('bad', text)).toBe(rpcErrors.noPasswordUser);
});

/** A member with authentication on. Ann may read and write the keys from a to c. The lease 7 has the key a, the lease 8 the key x. */
async function secured(): Promise<{ member: AppliedState; now: (username: string) => AuthInfo }> {
  const member = await AppliedState.over(new MemoryBackend());
  const must = (field: number, raw: Uint8Array) => expect(refusal(member, field, raw)).toBeNull();
  for (const [id, key] of [
    [7n, 'a'],
    [8n, 'x'],
  ] as const) {
    must(internalField.leaseGrant, leaseGrantRequest.encode({ id, ttl: 60 }));
    must(internalField.put, encodePutRequest(putRequest.create({ key: bytes(key), lease: id })));
  }
  for (const name of ['root', 'ann']) {
    const user = { name, password: '', hashedPassword: '', options: { noPassword: true } };
    must(internalField.authUserAdd, authUserAddRequest.encode(user));
  }
  must(internalField.authRoleAdd, authRoleAddRequest.encode({ name: 'editor' }));
  const perm = { permType: permissionType.readWrite, key: bytes('a'), rangeEnd: bytes('c') };
  must(internalField.authRoleGrantPermission, authRoleGrantPermissionRequest.encode({ name: 'editor', perm }));
  must(internalField.authUserGrantRole, authUserGrantRoleRequest.encode({ user: 'ann', role: 'editor' }));
  must(internalField.authUserGrantRole, authUserGrantRoleRequest.encode({ user: 'root', role: 'root' }));
  must(internalField.authEnable, noBytes);
  return { member, now: (username) => ({ username, authRevision: member.state.auth.revision }) };
}

describe('a request in the log', () => {
  const putOf = (key: string, fields = {}) => putRequest.create({ key: bytes(key), ...fields });
  const txn = (op: RequestOp, branch: 'success' | 'failure' = 'success') =>
    encodeTxnRequest({ compare: [], success: [], failure: [], [branch]: [op] });
  const compare = { result: 0, target: 0, operand: { type: 'version', value: 1 }, rangeEnd: noBytes } as const;

  /** Requests about the key a. Ann may make them, until she loses her role. */
  const own: readonly (readonly [name: string, field: number, raw: Uint8Array])[] = [
    ['range', internalField.range, encodeRangeRequest(rangeRequest.create({ key: bytes('a') }))],
    ['put', internalField.put, encodePutRequest(putOf('a'))],
    ['put with a lease', internalField.put, encodePutRequest(putOf('b', { lease: 7n }))],
    ['txn', internalField.txn, txn({ type: 'put', request: putOf('a') })],
    [
      'deleteRange',
      internalField.deleteRange,
      encodeDeleteRangeRequest({ key: bytes('a'), rangeEnd: bytes('c'), prevKv: true }),
    ],
  ];

  /** Requests that need more than what Ann may do. */
  const foreign: typeof own = [
    ['range', internalField.range, encodeRangeRequest(rangeRequest.create({ key: bytes('x') }))],
    ['put', internalField.put, encodePutRequest(putOf('x'))],
    ['put with a lease of others', internalField.put, encodePutRequest(putOf('a', { lease: 8n }))],
    ['the revocation of a lease', internalField.leaseRevoke, leaseRevokeRequest.encode({ id: 8n })],
    [
      'comparison',
      internalField.txn,
      encodeTxnRequest({ compare: [{ ...compare, key: bytes('x') }], success: [], failure: [] }),
    ],
    ['txn', internalField.txn, txn({ type: 'put', request: putOf('x') })],
    ['txn that fails', internalField.txn, txn({ type: 'put', request: putOf('x') }, 'failure')],
    [
      'nested txn',
      internalField.txn,
      txn({
        type: 'txn',
        request: { compare: [], success: [{ type: 'put', request: putOf('x') }], failure: [] },
      }),
    ],
    [
      'put with a lease of others in a txn',
      internalField.txn,
      txn({ type: 'put', request: putOf('a', { lease: 8n }) }),
    ],
    [
      'deleteRange',
      internalField.deleteRange,
      encodeDeleteRangeRequest({ key: bytes('a'), rangeEnd: bytes('y'), prevKv: false }),
    ],
  ];

  it.each(own)('is carried out for a user who may make it: %s', async (_name, field, raw) => {
    const { member, now } = await secured();
    expect(refusal(member, field, raw, now('ann'))).toBeNull();
  });

  it.each(own)('is refused if rights have changed since it was proposed: %s', async (_name, field, raw) => {
    const { member, now } = await secured();
    const requester = now('ann');
    const revision = member.state.store.revision;
    const lost = authRoleRevokePermissionRequest.encode({ role: 'editor', key: bytes('a'), rangeEnd: bytes('c') });
    expect(refusal(member, internalField.authRoleRevokePermission, lost, now('root'))).toBeNull();
    expect(refusal(member, field, raw, requester)).toBe(rpcErrors.authOldRevision);
    expect(refusal(member, field, raw, now('ann'))).toBe(rpcErrors.permissionDenied);
    expect(refusal(member, field, raw)).toBe(rpcErrors.userEmpty);
    expect(member.state.store.revision).toBe(revision);
  });

  it.each(foreign)('is refused if its user may not make it, whoever has proposed it: %s', async (_name, field, raw) => {
    const { member, now } = await secured();
    const revision = member.state.store.revision;
    expect(refusal(member, field, raw, now('ann'))).toBe(rpcErrors.permissionDenied);
    expect(member.state.store.revision).toBe(revision);
    expect(refusal(member, field, raw, now('root'))).toBeNull();
  });

  it('about users is only for root, except what somebody may know about himself', async () => {
    const { member, now } = await secured();
    const get = (name: string) => authUserGetRequest.encode({ name });
    expect(refusal(member, internalField.authUserGet, get('ann'), now('ann'))).toBeNull();
    expect(refusal(member, internalField.authUserGet, get('root'), now('ann'))).toBe(rpcErrors.permissionDenied);
    const list = authUserListRequest.encode({});
    expect(refusal(member, internalField.authUserList, list, now('ann'))).toBe(rpcErrors.permissionDenied);
    expect(refusal(member, internalField.authUserList, list, now('root'))).toBeNull();
  });

  it('logs a user in, with a token that all members derive from the log', async () => {
    const { member } = await secured();
    const login = (name: string) => internalAuthenticateRequest.encode({ name, password: '', simpleToken: 'abc' });
    expect(refusal(member, internalField.authenticate, login('nobody'))).toBe(rpcErrors.authFailed);
    // These users have no passwords.
    expect(refusal(member, internalField.authenticate, login('ann'))).toBe(rpcErrors.authFailed);
    const user = { name: 'bob', password: '', hashedPassword: 'aGFzaA==', options: null };
    const root = { username: 'root', authRevision: member.state.auth.revision };
    expect(refusal(member, internalField.authUserAdd, authUserAddRequest.encode(user), root)).toBeNull();
    const before = member.appliedIndex;
    expect(refusal(member, internalField.authenticate, login('bob'))).toBeNull();
    expect(member.logins).toEqual([
      { username: 'bob', token: `abc.${before}`, authRevision: member.state.auth.revision },
    ]);
  });
});
