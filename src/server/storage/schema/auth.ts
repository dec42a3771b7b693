/** The buckets `auth`, `authUsers` and `authRoles`: whether authentication is on, the auth revision, and users and roles by their names. */
import { type Role, role, type User, user } from '../../../etcd/proto/authpb.ts';
import type { Backend, BackendReader } from '../backend/backend.ts';
import { putPair, readPairs } from './pairs.ts';

const revisionKey = Buffer.from('authRevision');
const enabledKey = Buffer.from('authEnabled');
const revisionBytes = 8;
const firstRevision = 1;

/** Writes what etcd writes to every database that it creates, unless the database has an auth revision already. */
export function initializeAuth(backend: Backend): void {
  if (backend.get('auth', revisionKey) === null) putAuthRevision(backend, firstRevision);
}

export function putAuthRevision(backend: Backend, revision: number): void {
  const value = Buffer.alloc(revisionBytes);
  value.writeBigUInt64BE(BigInt(revision));
  putPair(backend, 'auth', revisionKey, value);
}

export function readAuthRevision(backend: BackendReader): number {
  const value = backend.get('auth', revisionKey);
  return value === null ? firstRevision : Number(Buffer.from(value).readBigUInt64BE());
}

export function putAuthEnabled(backend: Backend, isEnabled: boolean): void {
  putPair(backend, 'auth', enabledKey, Buffer.from([isEnabled ? 1 : 0]));
}

export function readAuthEnabled(backend: BackendReader): boolean {
  const value = backend.get('auth', enabledKey);
  return value?.length === 1 && value[0] === 1;
}

export function putUser(backend: Backend, stored: User): void {
  putPair(backend, 'authUsers', stored.name, user.encode(stored));
}

export function deleteUser(backend: Backend, name: Uint8Array): void {
  backend.delete('authUsers', name);
}

/** Throws ProtoError for data that no etcd wrote. */
export function readUsers(backend: BackendReader): User[] {
  return readPairs(backend, 'authUsers').map(({ value }) => user.decode(value));
}

export function putRole(backend: Backend, stored: Role): void {
  putPair(backend, 'authRoles', stored.name, role.encode(stored));
}

export function deleteRole(backend: Backend, name: Uint8Array): void {
  backend.delete('authRoles', name);
}

/** Throws ProtoError for data that no etcd wrote. */
export function readRoles(backend: BackendReader): Role[] {
  return readPairs(backend, 'authRoles').map(({ value }) => role.decode(value));
}
