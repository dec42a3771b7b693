/** Writes and reads whose answers are compared with the model. */
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { RangeRequest, TxnRequest } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { encodeTxnRequest } from '../../../src/etcd/proto/etcdserverpb-kv-requests.ts';
import type { ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { Cluster } from '../cluster.ts';
import { answerText, deleteText, putText, rangeText, txnText } from '../model/answers.ts';
import { type Revisions, readAnswer, readTxnAnswer } from '../model/request-model.ts';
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
]);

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
  '/etcdserverpb.Maintenance/Alarm': ({ alarms }) => answerText.alarms(alarms.length),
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
    done(reply);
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
