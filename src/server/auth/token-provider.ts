/** How clients that have logged in prove it: the parts of etcd's TokenProvider. */
import type { Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';

const bearer = 'Bearer ';

/** Returns a token as it was issued. Clients that speak HTTP write the word "Bearer" before it. */
export function bareToken(text: string): string {
  return text.startsWith(bearer) ? text.slice(bearer.length) : text;
}

/** A login that was applied. */
export interface Login {
  readonly username: string;
  /** The token that all members know from the log. Empty if the member that was asked signs its tokens. */
  readonly token: string;
  /** The auth revision at that moment. */
  readonly authRevision: number;
}

export interface TokenProvider {
  /** Returns the random part of a new token, which is proposed with the login. It is empty if tokens are signed. */
  newPrefix(): string;
  /** Called on every member for each login that it applies. */
  assign(login: Login): void;
  /** Returns the token for the client itself. */
  issue(login: Login): Result<string, RpcError>;
  /** Returns whom a token stands for, or null if it is not valid. `authRevision` is the current one. */
  find(token: string, authRevision: number): AuthInfo | null;
  /** Returns the index of the entry that makes a token known, or 0 if the log does not matter. */
  indexOf(token: string): number;
  /** Forgets the tokens of a user who was deleted or has another password. */
  forgetUser(username: string): void;
  forgetAll(): void;
}
