/** How calls travel through a proxy. For a call with one answer, each step is a `Forward` that wraps the next, and the last asks a member. Pure. */
import type { Result } from '../../base/result.ts';
import type { CallFailure } from '../../etcd/client/call-failure.ts';
import type { LimitOptions } from '../../etcd/client/call-limit.ts';
import type { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { codeNames, type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { headerField } from '../../etcd/proto/etcdserverpb-header.ts';
import { message } from '../../etcd/proto/table.ts';
import type { Credentials } from './credentials.ts';

export interface ProxiedCall {
  /** "/package.Service/Method". */
  readonly path: string;
  readonly request: Uint8Array;
  readonly credentials: Credentials;
  readonly limit: LimitOptions;
}

/** Resolves to the encoded answer. Rejects with ProtoError if the request cannot be decoded. */
export type Forward = (call: ProxiedCall) => Promise<Result<Uint8Array, CallFailure>>;

/** What the streams that clients share need of the proxy's client. */
export type Cluster = Pick<EtcdClient, 'stream' | 'clock'>;

/** The pause before a shared stream that has broken is opened again. */
export const reopenMs = 25;

const anyResponse = message('Response', { header: headerField });

/** Returns the revision in the header of any encoded answer. */
export function revisionOf(answer: Uint8Array): number {
  return anyResponse.decode(answer).header?.revision ?? 0;
}

/** Returns what to tell a client about the failure of the call that was made for it. */
export function rpcErrorOf({ code, message: text }: Pick<CallFailure, 'code' | 'message'>): RpcError {
  const isKnown = (one: number): one is RpcError['code'] => one < codeNames.length;
  return { code: isKnown(code) ? code : statusCode.unknown, message: text };
}
