/** Applies the requests of the Auth service (etcd server/etcdserver/apply), after checking once more that their users may make them. */
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import type { AuthInfo, InternalBody } from '../../etcd/proto/raft-internal.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import type { Login } from '../auth/token-provider.ts';
import type { ApplyResponse, AuthAnswer } from './response.ts';

type AuthBody = Extract<InternalBody, { readonly type: `auth${string}` }>;

/** `index` is that of the last entry before this one, which etcd puts into tokens. `loggedIn` is told of a login. */
export function applyAuth(
  auth: AuthStore,
  body: AuthBody,
  requester: AuthInfo,
  index: number,
  loggedIn: (login: Login) => void,
): Result<ApplyResponse, RpcError> {
  const refusal = refuse(auth, body, requester);
  if (refusal !== null) return err(refusal);
  switch (body.type) {
    case 'authenticate': {
      const { name: username, simpleToken } = body.request;
      if (!auth.isEnabled) return err(rpcErrors.authNotEnabled);
      const user = auth.user(username);
      if (user === null || user.options?.noPassword === true) return err(rpcErrors.authFailed);
      const login = { username, token: `${simpleToken}.${index}`, authRevision: auth.revision };
      loggedIn(login);
      return answer({ type: 'login', login });
    }
    case 'authStatus':
      return answer({ type: 'status', enabled: auth.isEnabled, authRevision: auth.revision });
    case 'authUserGet': {
      const user = auth.user(body.request.name);
      return user === null ? err(rpcErrors.userNotFound) : answer({ type: 'names', names: user.roles });
    }
    case 'authUserList':
      return answer({ type: 'names', names: auth.userNames() });
    case 'authRoleGet': {
      const permissions = auth.shownPermissionsOf(body.request.role);
      return permissions === null ? err(rpcErrors.roleNotFound) : answer({ type: 'permissions', permissions });
    }
    case 'authRoleList':
      return answer({ type: 'names', names: auth.roleNames() });
    default: {
      const problem = change(auth, body);
      return problem === null ? ok({ type: 'empty' }) : err(problem);
    }
  }
}

function answer(found: AuthAnswer): Result<ApplyResponse, RpcError> {
  return ok({ type: 'auth', answer: found });
}

type ReadingBody = Extract<
  AuthBody,
  { readonly type: 'authenticate' | 'authStatus' | `auth${'User' | 'Role'}${'Get' | 'List'}` }
>;

function change(auth: AuthStore, body: Exclude<AuthBody, ReadingBody>): RpcError | null {
  switch (body.type) {
    case 'authEnable':
      return auth.enable();
    case 'authDisable':
      auth.disable();
      return null;
    case 'authUserAdd':
      return auth.addUser(body.request);
    case 'authUserDelete':
      return auth.deleteUser(body.request.name);
    case 'authUserChangePassword':
      return auth.changePassword(body.request);
    case 'authUserGrantRole':
      return auth.grantRole(body.request.user, body.request.role);
    case 'authUserRevokeRole':
      return auth.revokeRole(body.request.name, body.request.role);
    case 'authRoleAdd':
      return auth.addRole(body.request.name);
    case 'authRoleDelete':
      return auth.deleteRole(body.request.role);
    case 'authRoleGrantPermission':
      return auth.grantPermission(body.request);
    case 'authRoleRevokePermission':
      return auth.revokePermission(body.request);
  }
}

/** Only root may use this service, except for logging in. Users may ask about themselves and their own roles. */
function refuse(auth: AuthStore, body: AuthBody, requester: AuthInfo): RpcError | null {
  if (body.type === 'authenticate') return null;
  const refusal = auth.permissions.requireAdmin(requester);
  if (refusal === null) return null;
  const { username } = requester;
  const isOwn =
    (body.type === 'authUserGet' && body.request.name === username) ||
    (body.type === 'authRoleGet' && auth.user(username)?.roles.includes(body.request.role) === true);
  return isOwn ? null : refusal;
}
