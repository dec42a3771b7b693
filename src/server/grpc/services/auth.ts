/**
 * etcdserverpb.Auth: users, roles and logins. Everything but AuthStatus goes through the log, also questions, and is checked when it is
 * applied. Passwords never get into the log, only their hashes.
 */

import { invariant } from '../../../base/assert.ts';
import type { Result } from '../../../base/result.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import {
  authEnableResponse,
  authenticateResponse,
  authRoleGetResponse,
  authRoleListResponse,
  authStatusResponse,
  authUserAddRequest,
  authUserChangePasswordRequest,
  authUserGetResponse,
  authUserListResponse,
} from '../../../etcd/proto/etcdserverpb-auth.ts';
import type { ResponseHeader } from '../../../etcd/proto/etcdserverpb-kv.ts';
import type { MethodPath } from '../../../etcd/proto/methods.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { ApplyResponse, AuthAnswer } from '../../apply/response.ts';
import { refuseLongName } from '../../auth/names.ts';
import type { MemberApi } from '../../member/api.ts';
import type { UnaryCall } from '../unary-call.ts';
import type { Admission } from './admission.ts';
import type { Check } from './caller-rights.ts';
import { ResponseHeaders } from './headers.ts';
import { type InvalidLogin, logIn, type PasswordHasher } from './login.ts';
import type { MethodRegistry } from './registry.ts';
import { always, unaryAdder } from './unary.ts';

/** Encodes the response to a question. */
type EncodeAnswer = (answer: AuthAnswer, header: ResponseHeader) => Uint8Array;

export function registerAuth(
  server: MethodRegistry,
  member: MemberApi,
  admission: Admission,
  passwords: PasswordHasher,
  invalidLogin: InvalidLogin,
): void {
  const addUnary = unaryAdder(server, admission);
  const headers = new ResponseHeaders(member);
  const header = () => headers.header(member.store.revision);
  /** The responses to all changes have the same form. */
  const headerOnly = () => authEnableResponse.encode({ header: header() });

  const propose = (call: UnaryCall, field: number, raw: Uint8Array, encode: (applied: ApplyResponse) => Uint8Array) =>
    admission.rights.propose(call, field, raw, (outcome) => {
      if (outcome.ok) call.respond(encode(outcome.value));
      else call.fail(outcome.error);
    });
  const change = (path: MethodPath, field: number) =>
    addUnary(path, {
      needsLatestUsers: always,
      answer: (_request, call, raw) => propose(call, field, raw, headerOnly),
    });
  const ask = (path: MethodPath, field: number, encode: EncodeAnswer) =>
    addUnary(path, {
      needsLatestUsers: always,
      answer: (_request, call, raw) =>
        propose(call, field, raw, (applied) => {
          invariant(applied.type === 'auth', `${path} is not answered with ${applied.type}`);
          return encode(applied.answer, header());
        }),
    });

  change('/etcdserverpb.Auth/AuthEnable', internalField.authEnable);
  change('/etcdserverpb.Auth/AuthDisable', internalField.authDisable);
  change('/etcdserverpb.Auth/UserDelete', internalField.authUserDelete);
  change('/etcdserverpb.Auth/UserGrantRole', internalField.authUserGrantRole);
  change('/etcdserverpb.Auth/UserRevokeRole', internalField.authUserRevokeRole);
  change('/etcdserverpb.Auth/RoleDelete', internalField.authRoleDelete);
  change('/etcdserverpb.Auth/RoleGrantPermission', internalField.authRoleGrantPermission);
  change('/etcdserverpb.Auth/RoleRevokePermission', internalField.authRoleRevokePermission);

  // etcd asks through the log. But members before 3.4.31 do not know such entries, and exit when they apply one, again at each start.
  const answerStatus = (call: UnaryCall, refusal: RpcError | null): void => {
    const { isEnabled: enabled, revision: authRevision } = member.auth;
    if (refusal === null) call.respond(authStatusResponse.encode({ header: header(), enabled, authRevision }));
    else call.fail(refusal);
  };
  const refuseStatus: Check = (permissions, requester) =>
    member.release.authStatusIsFor === 'root' ? permissions.requireAdmin(requester) : null;
  addUnary('/etcdserverpb.Auth/AuthStatus', {
    answer: (_request, call) =>
      member.linearizableRead((error) => answerStatus(call, error ?? admission.rights.refuse(call, refuseStatus))),
  });
  ask('/etcdserverpb.Auth/UserGet', internalField.authUserGet, (answer, header) =>
    authUserGetResponse.encode({ header, roles: expect(answer, 'names').names }),
  );
  ask('/etcdserverpb.Auth/UserList', internalField.authUserList, (answer, header) =>
    authUserListResponse.encode({ header, users: expect(answer, 'names').names }),
  );
  ask('/etcdserverpb.Auth/RoleGet', internalField.authRoleGet, (answer, header) =>
    authRoleGetResponse.encode({ header, perm: expect(answer, 'permissions').permissions }),
  );
  ask('/etcdserverpb.Auth/RoleList', internalField.authRoleList, (answer, header) =>
    authRoleListResponse.encode({ header, roles: expect(answer, 'names').names }),
  );

  addUnary('/etcdserverpb.Auth/RoleAdd', {
    needsLatestUsers: always,
    refuse: (_call, { name }) => refuseLongName(name),
    answer: (_request, call, raw) => propose(call, internalField.authRoleAdd, raw, headerOnly),
  });

  const withHash = (call: UnaryCall, password: string, then: (hashedPassword: string) => void): void =>
    void passwords.hash(password).then((hash: Result<string, RpcError>) => {
      if (hash.ok) then(Buffer.from(hash.value).toString('base64'));
      else call.fail(hash.error);
    });
  addUnary('/etcdserverpb.Auth/UserAdd', {
    needsLatestUsers: always,
    refuse: (_call, { name }) => refuseLongName(name),
    answer: (request, call) => {
      const add = (hashedPassword: string): void => {
        const raw = authUserAddRequest.encode({ ...request, password: '', hashedPassword });
        propose(call, internalField.authUserAdd, raw, headerOnly);
      };
      if (request.options?.noPassword === true) add('');
      else withHash(call, request.password, add);
    },
  });
  addUnary('/etcdserverpb.Auth/UserChangePassword', {
    needsLatestUsers: always,
    answer: (request, call) => {
      const change = (hashedPassword: string): void => {
        const raw = authUserChangePasswordRequest.encode({ ...request, password: '', hashedPassword });
        propose(call, internalField.authUserChangePassword, raw, headerOnly);
      };
      if (request.password === '') change(request.hashedPassword);
      else withHash(call, request.password, change);
    },
  });
  addUnary('/etcdserverpb.Auth/Authenticate', {
    isForAnyone: true,
    answer: (request, call) =>
      void logIn({ member, passwords, invalidLogin }, request, call).then((token) => {
        if (token.ok) call.respond(authenticateResponse.encode({ header: header(), token: token.value }));
        else call.fail(token.error);
      }),
  });
}

function expect<Type extends AuthAnswer['type']>(
  answer: AuthAnswer,
  type: Type,
): Extract<AuthAnswer, { readonly type: Type }> {
  invariant(answer.type === type, `a question for ${type} is not answered with ${answer.type}`);
  return answer as Extract<AuthAnswer, { readonly type: Type }>; // checked above
}
