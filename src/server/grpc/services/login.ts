/**
 * Auth.Authenticate: checks a password and lets the log give out a token (etcd server/etcdserver/v3_server.go, Authenticate). The password is
 * checked outside the log, because that takes long. If users or roles have changed meanwhile, it is checked again.
 */

import { invariant } from '../../../base/assert.ts';
import type { Caller } from '../../../base/async/caller.ts';
import { err, type Result } from '../../../base/result.ts';
import { shortened } from '../../../base/text/shortened.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import { type AuthenticateRequest, internalAuthenticateRequest } from '../../../etcd/proto/etcdserverpb-auth.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { AuthStore } from '../../auth/auth-store.ts';
import type { MemberApi } from '../../member/api.ts';

export interface PasswordHasher {
  /** Resolves to the hash that etcd stores. */
  hash(password: string): Promise<Result<string, RpcError>>;
  /** Resolves to whether a stored hash is that of a password, or to an error if the caller has given up. */
  isRight(password: string, hash: Uint8Array, caller: Caller): Promise<Result<boolean, RpcError>>;
}

/** Is told of each login that has failed. */
export type InvalidLogin = (username: string, error: string) => void;

export interface LoginPorts {
  readonly member: Pick<MemberApi, 'auth' | 'tokens' | 'propose' | 'linearizableRead'>;
  readonly passwords: Pick<PasswordHasher, 'isRight'>;
  readonly invalidLogin: InvalidLogin;
}

/** Resolves to a token. */
export async function logIn(
  { member, passwords, invalidLogin }: LoginPorts,
  { name, password }: AuthenticateRequest,
  caller: Caller,
): Promise<Result<string, RpcError>> {
  const unconfirmed = await new Promise<RpcError | null>((done) => member.linearizableRead(done));
  if (unconfirmed !== null) return err(unconfirmed);
  for (;;) {
    const { revision, isEnabled } = member.auth;
    if (!isEnabled) return err(rpcErrors.authNotEnabled);
    const refusal = await refuse(member.auth, passwords, name, password, caller);
    if (refusal !== null) {
      if (refusal !== rpcErrors.canceled) invalidLogin(shortened(name), refusal.message);
      return err(refusal);
    }
    const request = internalAuthenticateRequest.encode({ name, password: '', simpleToken: member.tokens.newPrefix() });
    const applied = await new Promise<Result<ApplyResponse, RpcError>>((done) =>
      member.propose(internalField.authenticate, request, done, caller),
    );
    if (!applied.ok) return applied;
    if (member.auth.revision !== revision) continue;
    const { value } = applied;
    invariant(value.type === 'auth' && value.answer.type === 'login', 'a login is answered with its token');
    return member.tokens.issue(value.answer.login);
  }
}

/** Returns null if the password is right. */
async function refuse(
  auth: AuthStore,
  passwords: LoginPorts['passwords'],
  name: string,
  password: string,
  caller: Caller,
): Promise<RpcError | null> {
  const user = auth.user(name);
  if (user === null) return rpcErrors.authFailed;
  if (user.options?.noPassword === true) return rpcErrors.noPasswordUser;
  const isRight = await passwords.isRight(password, user.password, caller);
  if (!isRight.ok) return isRight.error;
  return isRight.value ? null : rpcErrors.authFailed;
}
