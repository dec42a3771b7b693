/**
 * The users and roles of the cluster, and whether they count (etcd server/auth/store.go). Only applied entries change them, so all members
 * that have applied the same index give everybody the same rights. Every change has an auth revision. A request names the one at which its
 * user was recognised, and is refused if there is a later one by the time it is applied.
 */

import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import type { Permission, Role, User } from '../../etcd/proto/authpb.ts';
import type {
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
} from '../../etcd/proto/etcdserverpb-auth.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Backend } from '../storage/backend/backend.ts';
import {
  deleteRole,
  deleteUser,
  putAuthEnabled,
  putAuthRevision,
  putRole,
  putUser,
  readAuthEnabled,
  readAuthRevision,
  readRoles,
  readUsers,
} from '../storage/schema/auth.ts';
import { refuseLongName } from './names.ts';
import { type AuthFacts, Permissions, permissionType, root } from './permissions.ts';
import { isGrantable, withoutPermission, withPermission } from './role-permissions.ts';

/**
 * Hashes a password that a member before 3.5 has put into the log as plain text. The same arguments must give the same hash on every
 * member.
 */
export type HashLoggedPassword = (username: string, password: string) => Uint8Array;

/** Null, or why nothing was changed. */
type Change = RpcError | null;

const noPassword = new Uint8Array(0);

const everything: readonly Permission[] = [
  { permType: permissionType.readWrite, key: new Uint8Array(0), rangeEnd: Buffer.of(0) },
];

export class AuthStore implements AuthFacts {
  readonly permissions = new Permissions(this);
  watcher = unwatched;
  readonly #hashLogged: HashLoggedPassword;
  #backend: Backend;
  #users = new Map<string, User>();
  #roles = new Map<string, Role>();
  /** For each user, an auth revision since which the password is the same. etcd's database has no place for this. */
  #passwordSince = new Map<string, number>();
  #enabled = false;
  #currentRevision = 1;

  /** Creates a store without users over an empty database. */
  constructor(backend: Backend, hashLogged: HashLoggedPassword) {
    this.#backend = backend;
    this.#hashLogged = hashLogged;
  }

  /** Loads the users and roles of a database. Throws ProtoError for data that no etcd wrote. */
  restore(backend: Backend): void {
    const before = this.#users;
    this.#backend = backend;
    this.#users = new Map(readUsers(backend).map((user) => [textOf(user.name), user]));
    this.#roles = new Map(readRoles(backend).map((role) => [textOf(role.name), role]));
    this.#enabled = readAuthEnabled(backend);
    this.#currentRevision = readAuthRevision(backend);
    const since = ([name, { password }]: [string, User]): [string, number] => {
      const isSame = Buffer.compare(password, before.get(name)?.password ?? noPassword) === 0;
      return [name, (isSame ? this.#passwordSince.get(name) : undefined) ?? this.#currentRevision];
    };
    this.#passwordSince = new Map([...this.#users].map(since));
    this.permissions.changed();
  }

  get isEnabled(): boolean {
    return this.#enabled;
  }

  get revision(): number {
    return this.#currentRevision;
  }

  user(name: string): User | null {
    return this.#users.get(name) ?? null;
  }

  /**
   * Returns whether a user may have been deleted, or have got another password, after the login that a token stands for. A member that has
   * restarted cannot tell, and says so of every login before the last change of users and roles.
   *
   * Members differ in this, so it must never decide how an entry is applied.
   */
  isOutdated({ username, authRevision }: AuthInfo): boolean {
    return authRevision < (this.#passwordSince.get(username) ?? this.#currentRevision);
  }

  permissionsOf(role: string): readonly Permission[] | null {
    return this.#roles.get(role)?.keyPermission ?? null;
  }

  /** Returns the permissions as clients see them: the role `root`, if it was added, has one for all keys. */
  shownPermissionsOf(role: string): readonly Permission[] | null {
    const permissions = this.permissionsOf(role);
    return role === root && permissions !== null ? everything : permissions;
  }

  /** Returns the names of all users in ascending order of their bytes. */
  userNames(): readonly string[] {
    return [...this.#users.keys()].sort(compareNames);
  }

  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort(compareNames);
  }

  enable(): Change {
    if (this.#enabled) return null;
    const user = this.user(root);
    if (user === null) return rpcErrors.rootUserNotExist;
    if (!user.roles.includes(root)) return rpcErrors.rootRoleNotExist;
    this.#switch(true);
    this.watcher.note('enabled authentication', {});
    return null;
  }

  disable(): void {
    if (!this.#enabled) return;
    this.#switch(false);
    this.#raiseRevision();
    this.watcher.note('disabled authentication', {});
  }

  #switch(isEnabled: boolean): void {
    this.#enabled = isEnabled;
    putAuthEnabled(this.#backend, isEnabled);
    this.watcher.switched(isEnabled);
  }

  addUser({ name, password, hashedPassword, options }: AuthUserAddRequest): Change {
    if (name === '') return rpcErrors.userEmpty;
    if (this.#users.has(name)) return rpcErrors.userExists;
    const refusal = refuseLongName(name);
    if (refusal !== null) return refusal;
    const hash = options?.noPassword === true ? noPassword : this.#hashOf(name, password, hashedPassword);
    if (hash === null) return rpcErrors.noPasswordUser;
    this.#saveUser({ name: Buffer.from(name), password: hash, roles: [], options: options ?? { noPassword: false } });
    this.#raiseRevision();
    this.#passwordSince.set(name, this.#currentRevision);
    this.watcher.note('added a user', { 'user-name': name });
    return null;
  }

  deleteUser(name: string): Change {
    if (this.#enabled && name === root) return rpcErrors.invalidAuthManagement;
    const user = this.user(name);
    if (user === null) return rpcErrors.userNotFound;
    this.#users.delete(name);
    this.#passwordSince.delete(name);
    deleteUser(this.#backend, user.name);
    this.#raiseRevision();
    this.watcher.passwordChanged(name);
    this.watcher.note('deleted a user', { 'user-name': name, 'user-roles': user.roles });
    return null;
  }

  changePassword({ name, password, hashedPassword }: AuthUserChangePasswordRequest): Change {
    const user = this.user(name);
    if (user === null) return rpcErrors.userNotFound;
    const hash = user.options?.noPassword === true ? noPassword : this.#hashOf(name, password, hashedPassword);
    if (hash === null) return rpcErrors.noPasswordUser;
    this.#saveUser({ ...user, password: hash });
    this.#raiseRevision();
    this.#passwordSince.set(name, this.#currentRevision);
    this.watcher.passwordChanged(name);
    this.watcher.note('changed a password of a user', { 'user-name': name, 'user-roles': user.roles });
    return null;
  }

  /** The role `root` can be granted without having been added. */
  grantRole(name: string, role: string): Change {
    const user = this.user(name);
    if (user === null) return rpcErrors.userNotFound;
    if (role !== root && !this.#roles.has(role)) return rpcErrors.roleNotFound;
    if (user.roles.includes(role)) return null;
    const roles = [...user.roles, role].sort(compareNames);
    this.#saveUser({ ...user, roles });
    this.#raiseRevision();
    this.watcher.note('granted a role to a user', { 'user-name': name, 'user-roles': roles, 'added-role-name': role });
    return null;
  }

  revokeRole(name: string, role: string): Change {
    if (this.#enabled && name === root && role === root) return rpcErrors.invalidAuthManagement;
    const user = this.user(name);
    if (user === null) return rpcErrors.userNotFound;
    if (!user.roles.includes(role)) return rpcErrors.roleNotGranted;
    const roles = user.roles.filter((one) => one !== role);
    this.#saveUser({ ...user, roles });
    this.#raiseRevision();
    this.watcher.note('revoked a role from a user', {
      'user-name': name,
      'old-user-roles': user.roles,
      'new-user-roles': roles,
      'revoked-role-name': role,
    });
    return null;
  }

  addRole(name: string): Change {
    if (name === '') return rpcErrors.roleEmpty;
    if (this.#roles.has(name)) return rpcErrors.roleExists;
    const refusal = refuseLongName(name);
    if (refusal !== null) return refusal;
    this.#saveRole({ name: Buffer.from(name), keyPermission: [] });
    this.#raiseRevision();
    this.watcher.note('created a role', { 'role-name': name });
    return null;
  }

  /** Deletes a role, also from its users. */
  deleteRole(name: string): Change {
    if (this.#enabled && name === root) return rpcErrors.invalidAuthManagement;
    const role = this.#roles.get(name);
    if (role === undefined) return rpcErrors.roleNotFound;
    this.#roles.delete(name);
    deleteRole(this.#backend, role.name);
    for (const user of [...this.#users.values()])
      if (user.roles.includes(name)) this.#saveUser({ ...user, roles: user.roles.filter((one) => one !== name) });
    this.#raiseRevision();
    this.watcher.note('deleted a role', { 'role-name': name });
    return null;
  }

  grantPermission({ name, perm }: AuthRoleGrantPermissionRequest): Change {
    if (perm === null) return rpcErrors.permissionNotGiven;
    if (!isGrantable(perm)) return rpcErrors.invalidAuthManagement;
    const role = this.#roles.get(name);
    if (role === undefined) return rpcErrors.roleNotFound;
    // The request's bytes are only valid while its entry is applied.
    const granted = { ...perm, key: Buffer.from(perm.key), rangeEnd: Buffer.from(perm.rangeEnd) };
    this.#saveRole({ ...role, keyPermission: withPermission(role.keyPermission, granted) });
    this.#raiseRevision();
    this.watcher.note('granted/updated a permission to a user', {
      'user-name': name,
      'permission-name': permissionNames[perm.permType] ?? '',
      key: textOf(perm.key),
      'range-end': textOf(perm.rangeEnd),
    });
    return null;
  }

  revokePermission({ role: name, key, rangeEnd }: AuthRoleRevokePermissionRequest): Change {
    const role = this.#roles.get(name);
    if (role === undefined) return rpcErrors.roleNotFound;
    const left = withoutPermission(role.keyPermission, { key, rangeEnd });
    if (left.length === role.keyPermission.length) return rpcErrors.permissionNotGranted;
    this.#saveRole({ ...role, keyPermission: left });
    this.#raiseRevision();
    const range = { key: textOf(key), 'range-end': textOf(rangeEnd) };
    this.watcher.note('revoked a permission on range', { 'role-name': name, ...range });
    return null;
  }

  /** Returns null if `hashed` is not base64. */
  #hashOf(username: string, password: string, hashed: string): Uint8Array | null {
    if (password !== '' && hashed === '') return this.#hashLogged(username, password);
    return fromBase64(hashed);
  }

  #saveUser(user: User): void {
    this.#users.set(textOf(user.name), user);
    putUser(this.#backend, user);
  }

  #saveRole(role: Role): void {
    this.#roles.set(textOf(role.name), role);
    putRole(this.#backend, role);
  }

  #raiseRevision(): void {
    this.#currentRevision++;
    putAuthRevision(this.#backend, this.#currentRevision);
    this.permissions.changed();
  }
}

const permissionNames: readonly string[] = ['READ', 'WRITE', 'READWRITE'];

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}

/** Reads base64 as Go does, which ignores line ends. Returns null for any other text. */
function fromBase64(text: string): Uint8Array | null {
  const joined = text.replace(/[\r\n]+/g, '');
  // One expression for the whole text would need a stack as deep as a long text has groups.
  const isValid = joined.length % 4 === 0 && !/[^A-Za-z0-9+/]/.test(joined.replace(/={1,2}$/, ''));
  return isValid ? Buffer.from(joined, 'base64') : null;
}

/** Go sorts texts by their bytes, JavaScript by UTF-16 units. */
function compareNames(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

/** Is told of changes of users and roles, while the entry that causes them is applied. */
export interface AuthWatcher {
  /** Called when authentication was turned on or off. */
  switched(isEnabled: boolean): void;
  /** Called when a user was deleted or has another password. Clients that have logged in as this user must do so again. */
  passwordChanged(username: string): void;
  /** Describes a change, or one that was refused, for the log. The words are etcd's. */
  note(message: string, fields: Readonly<Record<string, string | readonly string[]>>): void;
}

const unwatched: AuthWatcher = { switched: () => {}, passwordChanged: () => {}, note: () => {} };
