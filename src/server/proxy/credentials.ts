/**
 * What a proxy passes on about the client of a call. A proxy has no user of its own, and decides nothing about rights: the members do. So
 * whatever it caches or shares, it keeps apart by the `name` of the credentials. Pure.
 */
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import type { Metadata } from '../grpc/metadata.ts';

export interface Credentials {
  /** The headers for the member. */
  readonly metadata: Readonly<Record<string, string>>;
  /** A text that two calls have in common only if a member would treat their clients alike. */
  readonly name: string;
}

/** A client's token is in one of the first two. The third says that it wants no answers from a member without a leader. */
const passedOn = ['token', 'authorization', 'hasleader'];

/** Longer headers could break the connection to the member, which all clients share. */
export const headerCharsMax = 16 * 1024;

export function credentialsOf(headers: Metadata): Result<Credentials, RpcError> {
  const metadata: Record<string, string> = {};
  for (const name of passedOn) {
    const value = headers.get(name);
    if (value === undefined) continue;
    if (value.length > headerCharsMax || /[^ -~]/.test(value)) return err(rpcErrors.invalidAuthToken);
    metadata[name] = value;
  }
  return ok({ metadata, name: JSON.stringify(metadata) });
}
