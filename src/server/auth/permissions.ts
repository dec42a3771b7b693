/**
 * Decides what users may do (etcd server/auth/store.go, isOpPermitted). The member that gets a request asks this, and so does every member
 * that applies it. Nothing is refused while authentication is off.
 *
 * Hot path while it is on: what a user may do is computed once after each change of users and roles.
 */

import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import type { Permission, User } from '../../etcd/proto/authpb.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import { KeyRanges } from './key-ranges.ts';

/** The user with this name cannot be deleted while authentication is on. The role with this name permits everything. */
export const root = 'root';

export const permissionType = { read: 0, write: 1, readWrite: 2 } as const;

/** A client that has not logged in. */
export const nobody: AuthInfo = { username: '', authRevision: 0 };

export type KeyUse = 'read' | 'write';

/** Returns the first key of a set that is not before `from`, or null. The keys of a lease are such a set. */
export type NextKey = (from: Uint8Array) => Uint8Array | null;

/** What is known about users and roles. */
export interface AuthFacts {
  readonly isEnabled: boolean;
  readonly revision: number;
  user(name: string): User | null;
  /** Returns null if there is no such role. */
  permissionsOf(role: string): readonly Permission[] | null;
}

interface Rights extends Readonly<Record<KeyUse, KeyRanges>> {
  readonly isRoot: boolean;
}

const firstKey = new Uint8Array(0);

export class Permissions {
  readonly #facts: AuthFacts;
  readonly #rights = new Map<string, Rights>();

  constructor(facts: AuthFacts) {
    this.#facts = facts;
  }

  /** Must be called after each change of users and roles. */
  changed(): void {
    this.#rights.clear();
  }

  /** Returns why a user may not read or write a range of keys, or null if that is allowed. */
  refuse(requester: AuthInfo, use: KeyUse, key: Uint8Array, rangeEnd: Uint8Array): RpcError | null {
    const refusal = this.#refuseUnknown(requester);
    if (refusal !== null || !this.#facts.isEnabled) return refusal;
    const rights = this.#rightsOf(requester.username);
    return rights.isRoot || rights[use].cover(key, rangeEnd) ? null : rpcErrors.permissionDenied;
  }

  /** Does the same for a set of keys, however large it is. */
  refuseAny(requester: AuthInfo, use: KeyUse, next: NextKey): RpcError | null {
    if (this.requireAdmin(requester) === null || next(firstKey) === null) return null;
    const refusal = this.#refuseUnknown(requester);
    if (refusal !== null) return refusal;
    return this.#rightsOf(requester.username)[use].coverAll(next) ? null : rpcErrors.permissionDenied;
  }

  /** Returns why a user may not do what only users with the role `root` may do, or null. */
  requireAdmin({ username }: AuthInfo): RpcError | null {
    if (!this.#facts.isEnabled) return null;
    if (username === '') return rpcErrors.userEmpty;
    if (this.#facts.user(username) === null) return rpcErrors.userNotFound;
    return this.#rightsOf(username).isRoot ? null : rpcErrors.permissionDenied;
  }

  #refuseUnknown({ authRevision }: AuthInfo): RpcError | null {
    if (!this.#facts.isEnabled) return null;
    if (authRevision === 0) return rpcErrors.userEmpty;
    return authRevision < this.#facts.revision ? rpcErrors.authOldRevision : null;
  }

  /** Returns what a user may do. One who does not exist may do nothing. */
  #rightsOf(username: string): Rights {
    const known = this.#rights.get(username);
    if (known !== undefined) return known;
    const user = this.#facts.user(username);
    const roles = user?.roles ?? [];
    const granted = roles.flatMap((role) => this.#facts.permissionsOf(role) ?? []);
    const rangesFor = (type: number) =>
      new KeyRanges(granted.filter(({ permType }) => permType === type || permType === permissionType.readWrite));
    const rights = {
      isRoot: roles.includes(root),
      read: rangesFor(permissionType.read),
      write: rangesFor(permissionType.write),
    };
    // Names of unknown users come from certificates, so there may be any number of them.
    if (user !== null) this.#rights.set(username, rights);
    return rights;
  }
}
