/** Finds out whom a token stands for. Every token that a member gets, from a client or through another member, passes here. */
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { AuthStore } from './auth-store.ts';
import { nobody } from './permissions.ts';
import { bareToken, type TokenProvider } from './token-provider.ts';

type Tokens = Pick<TokenProvider, 'find'>;

/**
 * Returns the user of a token. A signed token outlives its user's password, and etcd then refuses it only for keys. Here it is refused for
 * everything, with the same error, which makes clients log in again.
 */
export function ownerOf(token: string, auth: AuthStore, tokens: Tokens): Result<AuthInfo, RpcError> {
  const owner = tokens.find(token, auth.revision);
  if (owner === null) return err(rpcErrors.invalidAuthToken);
  return auth.isOutdated(owner) ? err(rpcErrors.authOldRevision) : ok(owner);
}

/** Returns why the owner of a token may not do what only root may do, or null. An empty token means that the client has none. */
export function requireAdminWith(token: string, auth: AuthStore, tokens: Tokens): RpcError | null {
  if (!auth.isEnabled) return null;
  const owner = token === '' ? ok(nobody) : ownerOf(bareToken(token), auth, tokens);
  return owner.ok ? auth.permissions.requireAdmin(owner.value) : owner.error;
}
