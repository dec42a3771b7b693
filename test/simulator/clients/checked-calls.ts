/** Writes and reads whose answers are compared with the model. */

import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { RangeRequest, RequestOp, TxnRequest } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import type { ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { KeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import {
  encodeDeleteRangeRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
} from '../../support/member/kv-requests.ts';
import type { Cluster } from '../cluster.ts';
import { answerText, deleteText, putText, rangeText, txnText } from '../model/answers.ts';
import { flawErrors } from '../model/request-flaws.ts';
import { type Revisions, readAnswer, readTxnAnswer } from '../model/request-model.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { type CallOptions, call, type Done, type Reply, type Request } from './channel.ts';

/** Errors that determine the outcome of a request. After any other error the outcome is unknown. */
const decidingErrors: ReadonlySet<RpcError> = new Set([
  rpcErrors.keyNotFound,
  rpcErrors.leaseNotFound,
  rpcErrors.leaseExists,
  rpcErrors.compacted,
  rpcErrors.futureRevision,
  rpcErrors.noSpace,
  ...flawErrors,
]);

/** Errors that a member may find by itself. If the request has got into the log, they must be the result of its entry. */
const rightsErrors: ReadonlySet<RpcError> = new Set([
  rpcErrors.permissionDenied,
  rpcErrors.userEmpty,
  rpcErrors.userNotFound,
  rpcErrors.authOldRevision,
]);

/** A request for keys. */
export type KeyOp = Exclude<RequestOp, { readonly type: 'none' }>;

export type WritePath =
  | `/etcdserverpb.KV/${'Put' | 'DeleteRange' | 'Txn' | 'Compact'}`
  | '/etcdserverpb.Lease/LeaseRevoke'
  | '/etcdserverpb.Maintenance/Alarm';

const texts: { readonly [Path in WritePath]: (response: Readonly<ResponseOf<Path>>) => string } = {
  '/etcdserverpb.KV/Put': putText,
  '/etcdserverpb.KV/DeleteRange': deleteText,
  '/etcdserverpb.KV/Txn': txnText,
  '/etcdserverpb.KV/Compact': ({ header }) => answerText.compaction(header?.revision ?? 0),
  '/etcdserverpb.Lease/LeaseRevoke': () => answerText.empty,
  '/etcdserverpb.Maintenance/Alarm': ({ alarms }) => answerText.alarms(alarms.map(({ memberId }) => memberId)),
};

const ignore = (): void => undefined;

/** Makes a request that goes through the log. The answer must be the result of its entry. */
export function write<Path extends WritePath>(
  cluster: Cluster,
  machine: Machine,
  path: Path,
  request: Request<Path>,
  options: CallOptions = {},
  done: Done<Path> = ignore,
): void {
  call(cluster, machine, path, request, options, (reply) => {
    const text = textOf(reply, texts[path]);
    if (reply !== null && text !== null) cluster.checks.clients.answered(reply.asked, text);
    checkRefusal(cluster, reply);
    done(reply);
  });
}

/** Checks a refusal for lack of rights, if it has come from the log. */
export function checkRefusal({ checks }: Cluster, reply: Reply<unknown> | null): void {
  if (reply === null || reply.outcome.ok || !rightsErrors.has(reply.outcome.error)) return;
  if (checks.model.answersTo(reply.asked.number).length > 0)
    checks.clients.answered(reply.asked, answerText.error(reply.outcome.error.message));
}

export function callOf(op: KeyOp) {
  switch (op.type) {
    case 'range':
      return { path: '/etcdserverpb.KV/Range', request: encodeRangeRequest(op.request) } as const;
    case 'put':
      return { path: '/etcdserverpb.KV/Put', request: encodePutRequest(op.request) } as const;
    case 'deleteRange':
      return { path: '/etcdserverpb.KV/DeleteRange', request: encodeDeleteRangeRequest(op.request) } as const;
    case 'txn':
      return { path: '/etcdserverpb.KV/Txn', request: encodeTxnRequest(op.request) } as const;
  }
}

/** Makes a request that has flaws. It must fail, and not for a flaw that it does not have. */
export function refused(cluster: Cluster, machine: Machine, op: KeyOp, flaws: readonly RpcError[]): void {
  const { path, request } = callOf(op);
  call(cluster, machine, path, request, {}, (reply) => {
    if (reply === null) return;
    const error = reply.outcome.ok ? null : reply.outcome.error;
    // A member looks at its space first.
    if (error !== null && (flaws.includes(error) || error === rpcErrors.noSpace || !decidingErrors.has(error))) return;
    const wanted = flaws.map(({ message }) => message).join(', or ');
    throw new Violation('answers', `request ${reply.asked.number} gets "${error?.message ?? 'done'}", not ${wanted}`);
  });
}

/** Asks for a lease. The member chooses the id if it is 0n. */
export function grant(
  cluster: Cluster,
  machine: Machine,
  request: { readonly id: bigint; readonly ttl: number },
  options: CallOptions = {},
  done: Done<'/etcdserverpb.Lease/LeaseGrant'> = ignore,
): void {
  const { clients, leases } = cluster.checks;
  call(cluster, machine, '/etcdserverpb.Lease/LeaseGrant', request, options, (reply) => {
    const text = textOf(reply, ({ id }) => answerText.lease(id));
    if (reply !== null && text !== null) {
      const { asked, outcome } = reply;
      const id = request.id === 0n && outcome.ok ? outcome.value.id : request.id;
      if (id !== 0n) clients.answered(asked, text, id);
      if (outcome.ok) leases.granted(id, asked.atMs, outcome.value.ttl);
    }
    done(reply);
  });
}

/** Reads a range, or makes a transaction that only reads. The answer must be what the log had led to at some moment of the call. */
export function read(
  cluster: Cluster,
  machine: Machine,
  request: RangeRequest | TxnRequest,
  options: CallOptions = {},
  done: (reply: Reply<unknown> | null) => void = ignore,
): void {
  const { clients, model } = cluster.checks;
  const isTxn = 'compare' in request;
  const isLinearizable = isTxn
    ? [...request.success, ...request.failure].some((op) => op.type !== 'range' || !op.request.serializable)
    : !request.serializable;
  const expected = (now: Revisions): string =>
    isTxn ? readTxnAnswer(model.keys, request, now) : readAnswer(model.keys, request, now);
  const check = (reply: Reply<unknown> | null, text: string | null): void => {
    if (reply !== null && text !== null) clients.read(reply.asked, reply.appliedIndex, isLinearizable, text, expected);
    done(reply);
  };
  const how = { ...options, isLinearizable };
  if (isTxn)
    call(cluster, machine, '/etcdserverpb.KV/Txn', encodeTxnRequest(request), how, (reply) =>
      check(reply, textOf(reply, txnText)),
    );
  else
    call(cluster, machine, '/etcdserverpb.KV/Range', request, how, (reply) => check(reply, textOf(reply, rangeText)));
}

/** Reads a range through RangeStream, which neither sorts nor filters. Together, the chunks must be the answer to a Range. */
export function readInChunks(
  cluster: Cluster,
  machine: Machine,
  { key, rangeEnd, limit, revision, serializable, keysOnly, countOnly }: RangeRequest,
  options: CallOptions,
  done: (reply: Reply<unknown> | null) => void,
): void {
  const { clients, model } = cluster.checks;
  const request = rangeRequest.create({ key, rangeEnd, limit, revision, serializable, keysOnly, countOnly });
  const isLinearizable = !serializable;
  const kvs: KeyValue[] = [];
  const isLast = ({ rangeResponse }: ResponseOf<'/etcdserverpb.KV/RangeStream'>): boolean => {
    kvs.push(...(rangeResponse?.kvs ?? []));
    return rangeResponse?.header !== null;
  };
  call(cluster, machine, '/etcdserverpb.KV/RangeStream', request, { ...options, isLinearizable, isLast }, (reply) => {
    // A compaction between two chunks ends the call.
    const isCut = kvs.length > 0 && reply?.outcome.ok === false;
    const text = textOf(reply, ({ rangeResponse: last }) => (last === null ? 'nothing' : rangeText({ ...last, kvs })));
    if (reply !== null && text !== null && !isCut)
      clients.read(reply.asked, reply.appliedIndex, isLinearizable, text, (now) =>
        readAnswer(model.keys, request, now),
      );
    done(reply);
  });
}

/** Returns null if the reply does not say what has happened. */
function textOf<Response>(
  reply: Reply<Response> | null,
  text: (response: Readonly<Response>) => string,
): string | null {
  if (reply === null) return null;
  const { outcome } = reply;
  if (outcome.ok) return text(outcome.value);
  return decidingErrors.has(outcome.error) ? answerText.error(outcome.error.message) : null;
}
