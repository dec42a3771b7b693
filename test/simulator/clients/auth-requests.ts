/** Random requests to the Auth service, for a few users and roles. Many of them fail. [pure] */
import type { Random } from '../../../src/base/ports.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { Some } from '../choices.ts';
import { answerText } from '../model/answers.ts';
import type { AnswerKey } from '../model/state-model.ts';
import { grantOf, grantsText, type Users } from '../model/users-model.ts';
import { oneOf } from '../one-of.ts';
import type { Requests } from './requests.ts';

export type AuthPath = Extract<MethodPath, `/etcdserverpb.Auth/${string}`>;

export interface AuthRequest<Path extends AuthPath = AuthPath> {
  readonly path: Path;
  readonly request: Partial<RequestOf<Path>>;
  /** Where the model keeps the answer, if that is not under the number of the request. */
  readonly key?: AnswerKey;
}

/** Those that come more than once are chosen more often. */
const names: Some<string> = ['guest', 'guest', 'guest', 'root', 'visitor', 'visitor'];
const roles: Some<string> = ['red', 'red', 'red', 'blue', 'blue', 'root'];

export class AuthRequests {
  readonly #random: Random;
  readonly #keys: Requests;
  /** The passwords that each user was given, or may have been. */
  readonly #passwords = new Map<string, readonly string[]>();

  constructor(random: Random, keys: Requests) {
    this.#random = random;
    this.#keys = keys;
  }

  /** Returns a request that fits these users more often than not. */
  any(users: Users): AuthRequest {
    const [name, role] = [this.name(), this.#pick(roles)];
    const root = users.accounts.get('root');
    if (!users.isEnabled && this.#random.below(2) === 0) {
      if (root === undefined) return this.addUser('root');
      return root.roles.includes('root')
        ? auth('AuthEnable', {})
        : auth('UserGrantRole', { user: 'root', role: 'root' });
    }
    const fits = this.#random.below(3) > 0;
    if (fits && !users.accounts.has(name)) return this.addUser(name);
    if (fits && !users.roles.has(role)) return auth('RoleAdd', { name: role });
    const { from = '', to = '' } = oneOf(users.roles.get(role) ?? [], this.#random) ?? {};
    const held = users.accounts.get(name)?.roles ?? [];
    const range = { key: Buffer.from(from, 'latin1'), rangeEnd: Buffer.from(to, 'latin1') };
    return this.#pick<() => AuthRequest>([
      () => auth(this.#pick(['AuthEnable', 'AuthDisable']), {}),
      () => auth(this.#pick(['UserList', 'RoleList']), {}),
      () => auth('UserGet', { name }),
      () => auth('RoleGet', { role }),
      () => this.#pick([this.addUser(fits ? name : ''), auth('RoleAdd', { name: fits ? role : '' })]),
      () => this.#pick([auth('UserDelete', { name }), auth('RoleDelete', { role })]),
      () => ({ ...auth('UserChangePassword', { name, password: this.#newPassword(name) }), key: name }),
      () => ({ ...auth('UserChangePassword', { name, password: this.#newPassword(name) }), key: name }),
      () => auth('UserGrantRole', { user: name, role }),
      () => auth('UserGrantRole', { user: name, role }),
      () => auth('UserRevokeRole', { name, role: oneOf(fits ? held : [], this.#random) ?? role }),
      () => auth('UserRevokeRole', { name: 'root', role }),
      () => this.grant(role),
      () => this.grant(role),
      () => auth('RoleGrantPermission', { name: role, perm: { ...range, permType: this.#random.below(3) } }),
      () => auth('RoleRevokePermission', { role, ...range }),
    ])();
  }

  addUser(name: string): AuthRequest {
    const noPassword = name === 'visitor' && this.#random.below(4) === 0;
    const password = noPassword ? '' : this.#newPassword(name);
    return { ...auth('UserAdd', { name, password, options: noPassword ? { noPassword } : null }), key: name };
  }

  grant(name: string): AuthRequest {
    const rangeEnd = this.#random.below(4) === 0 ? new Uint8Array(0) : this.#keys.rangeEnd();
    const perm = { key: this.#keys.key(), rangeEnd, permType: Math.min(2, this.#random.below(4)) };
    return auth('RoleGrantPermission', { name, perm: this.#random.below(20) === 0 ? null : perm });
  }

  name(): string {
    return this.#pick(names);
  }

  passwordsOf(name: string): readonly string[] {
    return this.#passwords.get(name) ?? [];
  }

  #newPassword(name: string): string {
    const earlier = this.passwordsOf(name);
    const password = `${name} ${earlier.length}`;
    this.#passwords.set(name, [...earlier, password]);
    return password;
  }

  #pick<T>(from: Some<T>): T {
    return oneOf(from, this.#random) ?? from[0];
  }
}

type Method = AuthPath extends `/etcdserverpb.Auth/${infer Name}` ? Name : never;

export function auth<Name extends Method>(
  method: Name,
  request: Partial<RequestOf<`/etcdserverpb.Auth/${Name}`>>,
): AuthRequest {
  return { path: `/etcdserverpb.Auth/${method}`, request };
}

/** Returns a response as the model writes it. */
export function authText(response: Readonly<ResponseOf<AuthPath>>): string {
  if ('perm' in response) return grantsText(response.perm.map(grantOf));
  if ('users' in response) return answerText.list(response.users);
  return 'roles' in response ? answerText.list(response.roles) : answerText.empty;
}
