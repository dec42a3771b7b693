/** The users and roles that a log leads to, and the answers of the Auth service. */
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { Permission } from '../../../src/etcd/proto/authpb.ts';
import type { AuthInfo, InternalBody } from '../../../src/etcd/proto/raft-internal.ts';
import { answerText } from './answers.ts';
import { textOf } from './key-history.ts';

export interface Account {
  /** What members store of the password. */
  readonly hash: string;
  readonly hasNoPassword: boolean;
  /** In order. */
  readonly roles: readonly string[];
}

/** A permission for a range as the API writes it. */
export interface Grant {
  readonly type: number;
  readonly from: string;
  readonly to: string;
}

export interface Users {
  readonly isEnabled: boolean;
  /** Each change of a user or a role raises it. */
  readonly revision: number;
  readonly accounts: ReadonlyMap<string, Account>;
  readonly roles: ReadonlyMap<string, readonly Grant[]>;
}

export const noUsers: Users = { isEnabled: false, revision: 1, accounts: new Map(), roles: new Map() };
export const grantType = { read: 0, write: 1, both: 2 } as const;

/** Returns why somebody may not do what needs the role root, or null. */
export function requireAdmin({ isEnabled, accounts }: Users, requester: AuthInfo | null): RpcError | null {
  const name = requester?.username ?? '';
  if (!isEnabled || accounts.get(name)?.roles.includes('root') === true) return null;
  if (name === '') return rpcErrors.userEmpty;
  return accounts.has(name) ? rpcErrors.permissionDenied : rpcErrors.userNotFound;
}

/** Returns the users after an entry, and its answer. */
export function usersAfter(
  users: Users,
  body: InternalBody,
  requester: AuthInfo | null,
): { readonly users: Users; readonly text: string } {
  const name = requester?.username ?? '';
  const isOwn =
    (body.type === 'authUserGet' && body.request.name === name) ||
    (body.type === 'authRoleGet' && users.accounts.get(name)?.roles.includes(body.request.role) === true);
  const outcome = (isOwn ? null : requireAdmin(users, requester)) ?? answerTo(users, body) ?? changed(users, body);
  if (typeof outcome === 'string') return { users, text: outcome };
  return 'code' in outcome
    ? { users, text: answerText.error(outcome.message) }
    : { users: outcome, text: answerText.empty };
}

export function grantOf({ permType, key, rangeEnd }: Permission): Grant {
  return { type: permType, from: textOf(key), to: textOf(rangeEnd) };
}

export function grantsText(grants: readonly Grant[]): string {
  return answerText.list(grants.map(({ type, from, to }) => `${type} ${from}-${to}`));
}

/** Returns null if the entry is no question. */
function answerTo({ accounts, roles }: Users, body: InternalBody): string | RpcError | null {
  switch (body.type) {
    case 'authUserList':
      return answerText.list([...accounts.keys()].sort());
    case 'authRoleList':
      return answerText.list([...roles.keys()].sort());
    case 'authUserGet': {
      const account = accounts.get(body.request.name);
      return account === undefined ? rpcErrors.userNotFound : answerText.list(account.roles);
    }
    case 'authRoleGet': {
      const grants = roles.get(body.request.role);
      if (grants === undefined) return rpcErrors.roleNotFound;
      return grantsText(body.request.role === 'root' ? [{ type: grantType.both, from: '', to: '\0' }] : grants);
    }
    default:
      return null;
  }
}

function changed(users: Users, body: InternalBody): Users | RpcError {
  switch (body.type) {
    case 'authEnable': {
      const root = users.accounts.get('root');
      if (root === undefined) return rpcErrors.rootUserNotExist;
      return root.roles.includes('root') ? { ...users, isEnabled: true } : rpcErrors.rootRoleNotExist;
    }
    case 'authDisable':
      return users.isEnabled ? { ...users, isEnabled: false, revision: users.revision + 1 } : users;
    default:
      return withChangedAccount(users, body) ?? withChangedRole(users, body) ?? users;
  }
}

function withChangedAccount(users: Users, body: InternalBody): Users | RpcError | null {
  const { isEnabled, accounts, roles } = users;
  const save = (name: string, account: Account | null): Users => ({
    ...users,
    revision: users.revision + 1,
    accounts: replaced(accounts, name, account),
  });
  const edit = (name: string, change: (account: Account) => Users | RpcError): Users | RpcError => {
    const account = accounts.get(name);
    return account === undefined ? rpcErrors.userNotFound : change(account);
  };
  switch (body.type) {
    case 'authUserAdd': {
      const { name, hashedPassword, options } = body.request;
      if (name === '') return rpcErrors.userEmpty;
      const account = { hash: atob(hashedPassword), hasNoPassword: options?.noPassword === true, roles: [] };
      return accounts.has(name) ? rpcErrors.userExists : save(name, account);
    }
    case 'authUserDelete': {
      const { name } = body.request;
      return isEnabled && name === 'root' ? rpcErrors.invalidAuthManagement : edit(name, () => save(name, null));
    }
    case 'authUserChangePassword': {
      const { name, hashedPassword } = body.request;
      return edit(name, (old) => save(name, { ...old, hash: old.hasNoPassword ? '' : atob(hashedPassword) }));
    }
    case 'authUserGrantRole': {
      const { user, role } = body.request;
      return edit(user, (old) => {
        if (role !== 'root' && !roles.has(role)) return rpcErrors.roleNotFound;
        return old.roles.includes(role) ? users : save(user, { ...old, roles: [...old.roles, role].sort() });
      });
    }
    case 'authUserRevokeRole': {
      const { name, role } = body.request;
      if (isEnabled && name === 'root' && role === 'root') return rpcErrors.invalidAuthManagement;
      return edit(name, (old) =>
        old.roles.includes(role) ? save(name, without(old, role)) : rpcErrors.roleNotGranted,
      );
    }
    default:
      return null;
  }
}

function withChangedRole(users: Users, body: InternalBody): Users | RpcError | null {
  const { isEnabled, roles } = users;
  const save = (name: string, grants: readonly Grant[] | null): Users => ({
    ...users,
    revision: users.revision + 1,
    roles: replaced(roles, name, grants),
  });
  switch (body.type) {
    case 'authRoleAdd': {
      const { name } = body.request;
      if (name === '') return rpcErrors.roleEmpty;
      return roles.has(name) ? rpcErrors.roleExists : save(name, []);
    }
    case 'authRoleDelete': {
      const { role } = body.request;
      if (isEnabled && role === 'root') return rpcErrors.invalidAuthManagement;
      const accounts = new Map([...users.accounts].map(([name, account]) => [name, without(account, role)]));
      return roles.has(role) ? { ...save(role, null), accounts } : rpcErrors.roleNotFound;
    }
    case 'authRoleGrantPermission': {
      const { name, perm } = body.request;
      if (perm === null) return rpcErrors.permissionNotGiven;
      const grant = grantOf(perm);
      const { from, to } = grant;
      if (from === '' || (to !== '' && to !== '\0' && to <= from)) return rpcErrors.invalidAuthManagement;
      const grants = roles.get(name);
      return grants === undefined ? rpcErrors.roleNotFound : save(name, withGrant(grants, grant));
    }
    case 'authRoleRevokePermission': {
      const { role, key, rangeEnd } = body.request;
      const grants = roles.get(role);
      if (grants === undefined) return rpcErrors.roleNotFound;
      const left = grants.filter(({ from, to }) => from !== textOf(key) || to !== textOf(rangeEnd));
      return left.length < grants.length ? save(role, left) : rpcErrors.permissionNotGranted;
    }
    default:
      return null;
  }
}

/** Grants are in the order of their first keys. Of those with the same first key, only the oldest can be replaced. */
function withGrant(grants: readonly Grant[], grant: Grant): readonly Grant[] {
  const oldest = grants.find(({ from }) => from === grant.from);
  if (oldest?.to === grant.to) return grants.map((one) => (one === oldest ? grant : one));
  return [...grants.filter(({ from }) => from <= grant.from), grant, ...grants.filter(({ from }) => from > grant.from)];
}

function without(account: Account, role: string): Account {
  return { ...account, roles: account.roles.filter((one) => one !== role) };
}

/** Returns a copy of a map with another value for a name, or with none. */
function replaced<T>(map: ReadonlyMap<string, T>, name: string, value: T | null): ReadonlyMap<string, T> {
  const copy = new Map(map);
  if (value === null) copy.delete(name);
  else copy.set(name, value);
  return copy;
}
