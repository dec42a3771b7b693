import { describe, expect, it } from 'vitest';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { Permission } from '../../../src/etcd/proto/authpb.ts';
import type { AuthInfo } from '../../../src/etcd/proto/raft-internal.ts';
import { Permissions, permissionType } from '../../../src/server/auth/permissions.ts';
import { withoutPermission, withPermission } from '../../../src/server/auth/role-permissions.ts';

const bytes = (text: string) => Buffer.from(text);
const permission = (type: keyof typeof permissionType, key: string, rangeEnd = ''): Permission => ({
  permType: permissionType[type],
  key: bytes(key),
  rangeEnd: bytes(rangeEnd),
});

const roles = new Map<string, readonly Permission[]>([
  ['reader', [permission('read', 'a', 'c')]],
  ['editor', [permission('readWrite', 'c', 'e')]],
  ['writer', [permission('write', 'x')]],
]);
const users = new Map([
  ['ann', ['editor', 'reader', 'gone']],
  ['bob', ['writer']],
  ['root', ['root']],
]);

function permissions(isEnabled = true): Permissions {
  return new Permissions({
    isEnabled,
    revision: 5,
    user: (name) => {
      const granted = users.get(name);
      return granted === undefined
        ? null
        : { name: bytes(name), password: bytes(''), roles: granted, options: { noPassword: true } };
    },
    permissionsOf: (role) => roles.get(role) ?? null,
  });
}

const now = (username: string): AuthInfo => ({ username, authRevision: 5 });

describe('permissions', () => {
  it('of all roles of a user count together', () => {
    const checked = permissions();
    const refuse = (user: string, use: 'read' | 'write', key: string, end = '') =>
      checked.refuse(now(user), use, bytes(key), bytes(end));
    expect(refuse('ann', 'read', 'a', 'e')).toBeNull();
    expect(refuse('ann', 'read', 'a', 'f')).toBe(rpcErrors.permissionDenied);
    expect(refuse('ann', 'read', 'b', '\0')).toBe(rpcErrors.permissionDenied);
    expect(refuse('ann', 'write', 'c', 'e')).toBeNull();
    expect(refuse('ann', 'write', 'b')).toBe(rpcErrors.permissionDenied);
    expect(refuse('bob', 'write', 'x')).toBeNull();
    expect(refuse('bob', 'read', 'x')).toBe(rpcErrors.permissionDenied);
    expect(refuse('root', 'write', 'a', '\0')).toBeNull();
    expect(refuse('nobody', 'read', 'a')).toBe(rpcErrors.permissionDenied);
  });

  it('need a user, and the auth revision that counts', () => {
    const checked = permissions();
    const refuse = (requester: AuthInfo) => checked.refuse(requester, 'read', bytes('a'), bytes(''));
    expect(refuse({ username: '', authRevision: 0 })).toBe(rpcErrors.userEmpty);
    expect(refuse({ username: 'ann', authRevision: 4 })).toBe(rpcErrors.authOldRevision);
    expect(refuse({ username: 'root', authRevision: 4 })).toBe(rpcErrors.authOldRevision);
    expect(refuse(now('ann'))).toBeNull();
    // A member that proposes may have applied more than the one that answers.
    expect(refuse({ username: 'ann', authRevision: 6 })).toBeNull();
  });

  it('of administrators come from the role root alone', () => {
    const checked = permissions();
    expect(checked.requireAdmin({ username: '', authRevision: 0 })).toBe(rpcErrors.userEmpty);
    expect(checked.requireAdmin(now('nobody'))).toBe(rpcErrors.userNotFound);
    expect(checked.requireAdmin(now('ann'))).toBe(rpcErrors.permissionDenied);
    expect(checked.requireAdmin(now('root'))).toBeNull();
  });

  it('do not matter while authentication is off', () => {
    const checked = permissions(false);
    const stranger = { username: '', authRevision: 0 };
    expect(checked.refuse(stranger, 'write', bytes('a'), bytes('\0'))).toBeNull();
    expect(checked.requireAdmin(stranger)).toBeNull();
    expect(checked.refuseAny(stranger, 'write', () => bytes('a'))).toBeNull();
  });

  it('for a set of keys are not asked if it has none', () => {
    const checked = permissions();
    const stranger = { username: '', authRevision: 0 };
    const only = (key: string) => (from: Uint8Array) => (Buffer.compare(bytes(key), from) >= 0 ? bytes(key) : null);
    expect(checked.refuseAny(stranger, 'write', () => null)).toBeNull();
    expect(checked.refuseAny(stranger, 'write', only('c'))).toBe(rpcErrors.userEmpty);
    expect(checked.refuseAny(now('ann'), 'write', only('c'))).toBeNull();
    expect(checked.refuseAny(now('ann'), 'write', only('a'))).toBe(rpcErrors.permissionDenied);
    expect(checked.refuseAny(now('root'), 'write', only('a'))).toBeNull();
  });
});

describe('the permissions of a role', () => {
  it('are in the order of their keys, and a range has one type', () => {
    let granted: readonly Permission[] = [];
    const steps = [
      permission('read', 'b'),
      permission('write', 'a', 'c'),
      permission('read', 'b', 'd'),
      permission('write', 'b'),
    ];
    for (const step of steps) granted = withPermission(granted, step);
    expect(granted).toEqual([permission('write', 'a', 'c'), permission('write', 'b'), permission('read', 'b', 'd')]);
    expect(withoutPermission(granted, permission('read', 'b')).length).toBe(2);
    expect(withoutPermission(granted, permission('read', 'c')).length).toBe(3);
  });
});
