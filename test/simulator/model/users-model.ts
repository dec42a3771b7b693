/** The users that a log leads to, and what they may do. The only role is root, which permits everything. */
import type { AuthInfo, InternalBody } from '../../../src/etcd/proto/raft-internal.ts';

export interface Account {
  /** What members store of the password. */
  readonly hash: string;
  readonly isRoot: boolean;
}

export interface Users {
  readonly isEnabled: boolean;
  /** Each change of an account raises it. */
  readonly revision: number;
  readonly accounts: ReadonlyMap<string, Account>;
}

export const noUsers: Users = { isEnabled: false, revision: 1, accounts: new Map() };

/** Returns whether an entry may change keys. Its user must have been recognised after the last change of any account. */
export function mayWrite(users: Users, requester: AuthInfo | null): boolean {
  return !users.isEnabled || (isAdmin(users, requester) && (requester?.authRevision ?? 0) >= users.revision);
}

export function isAdmin({ isEnabled, accounts }: Users, requester: AuthInfo | null): boolean {
  return !isEnabled || accounts.get(requester?.username ?? '')?.isRoot === true;
}

/** Returns the users after an entry. */
export function usersAfter(users: Users, body: InternalBody, requester: AuthInfo | null): Users {
  const { accounts } = users;
  const change = (name: string, account: Account | undefined, changed: Partial<Account>): Users =>
    account === undefined
      ? users
      : { ...users, revision: users.revision + 1, accounts: new Map(accounts).set(name, { ...account, ...changed }) };
  const setRoot = (name: string, isRoot: boolean): Users =>
    accounts.get(name)?.isRoot === isRoot ? users : change(name, accounts.get(name), { isRoot });
  if (!isAdmin(users, requester)) return users;
  switch (body.type) {
    case 'authEnable':
      return { ...users, isEnabled: accounts.get('root')?.isRoot === true };
    case 'authUserAdd': {
      const { name, hashedPassword } = body.request;
      return accounts.has(name) ? users : change(name, { hash: atob(hashedPassword), isRoot: false }, {});
    }
    case 'authUserChangePassword':
      return change(body.request.name, accounts.get(body.request.name), { hash: atob(body.request.hashedPassword) });
    case 'authUserGrantRole':
      return setRoot(body.request.user, true);
    case 'authUserRevokeRole':
      return setRoot(body.request.name, false);
    default:
      return users;
  }
}
