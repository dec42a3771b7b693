/** Reads the writes of etcd's Put, DeleteRange and Txn, over gRPC and through the JSON gateway. Pure. */
import { finish } from '../../../base/async/work.ts';
import { declaredLength, prefixBytes } from '../../../etcd/grpc/framing.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import type { DeleteRangeRequest, PutRequest } from '../../../etcd/proto/etcdserverpb-kv.ts';
import * as kv from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { readJson } from '../../../etcd/proto/json.ts';
import { JsonValues } from '../../../etcd/proto/json-values.ts';
import type { MessageCodec } from '../../../etcd/proto/table.ts';
import type { CallWrites, Write } from '../../model/write.ts';
import type { WriteContext } from '../write-context.ts';
import type { CallLog } from '../write-reader.ts';
import { Body, type Exchange } from './exchange.ts';

const writePath = /^\/(?:(etcdserverpb\.KV)|v3(?:alpha|beta)?\/kv)\/(put|deleterange|txn)$/i;
/** More than etcd's default limit for a request, also in base64. */
const messageBytesMax = 4 * 1024 * 1024;
/** After Canceled, Unknown, DeadlineExceeded, Internal and Unavailable, the proposal may still be committed. */
const undecidedCodes = ['1', '2', '4', '13', '14'];
const compareResult = { equal: 0, greater: 1, notEqual: 3 } as const;
const compareTarget = { mod: 2 } as const;

/** Throws ProtoError. */
type Decode = <M>(codec: MessageCodec<M>, body: Body) => Readonly<M>;

/** Returns null if the path is not that of a write to etcd. */
export function etcdExchange(path: string, call: CallLog, context: WriteContext): Exchange | null {
  const [, grpcService, method] = writePath.exec(path.toLowerCase()) ?? [];
  if (method === undefined) return null;
  const decode = grpcService === undefined ? decodeJson : decodeGrpc;
  const [request, response] = [new Body(messageBytesMax), new Body(messageBytesMax)];
  let settle: (() => void) | null = call.awaitOutcome();

  function read(): CallWrites {
    if (method === 'put') return committed([putWrite(decode(kv.putRequest, request), 'put', context)]);
    if (method === 'deleterange')
      return committed(
        deleteWrites(decode(kv.deleteRangeRequest, request), decode(kv.deleteRangeResponse, response).deleted, context),
      );
    const result = decode(kv.txnResponse, response);
    const writes = txnWrites(decode(kv.txnRequest, request), result, context);
    return { ...committed(writes), ...(!result.succeeded && { isRolledBack: true }) };
  }

  function conclude(outcome: () => CallWrites): void {
    if (settle === null) return;
    try {
      call.add(outcome());
    } catch (error) {
      if (!(error instanceof ProtoError)) throw error;
      call.add({
        unchecked: [{ reason: 'outcome', what: 'an etcd message that is compressed, invalid or larger than 4 MiB' }],
      });
    }
    settle();
    settle = null;
  }

  return {
    requestData: (bytes) => request.push(bytes),
    responseHeaders(headers) {
      const [status, code] = [Number(headers.get(':status') ?? 200), headers.get('grpc-status') ?? '0'];
      if (status >= 500 || status === 408 || undecidedCodes.includes(code))
        conclude(() => ({
          unchecked: [{ reason: 'outcome', what: 'a write that etcd may commit despite its error' }],
        }));
      else if (status !== 200 || code !== '0') conclude(() => ({}));
    },
    responseData: (bytes) => response.push(bytes),
    responseEnd: () => conclude(read),
  };
}

const decodeGrpc: Decode = (codec, body) => {
  const bytes = body.bytes();
  if (bytes[0] !== 0 || bytes.length < prefixBytes || declaredLength(bytes, 0) !== bytes.length - prefixBytes)
    throw new ProtoError('compressed or truncated message');
  return codec.decode(bytes.subarray(prefixBytes));
};

const decodeJson: Decode = (codec, body) => {
  const values = new JsonValues(messageBytesMax);
  values.push(body.bytes());
  const value = finish(values.next());
  const encoded = value.type === 'value' ? finish(readJson(codec, value.text)) : null;
  if (!encoded?.ok) throw new ProtoError('invalid or truncated JSON');
  return codec.decode(encoded.value);
};

function committed(writes: readonly Write[]): CallWrites {
  return writes.length === 0 ? {} : { executed: writes, committed: writes };
}

function txnWrites(request: kv.TxnRequestMessage, response: kv.TxnResponseMessage, context: WriteContext): Write[] {
  const { succeeded, responses } = response;
  const absent = absentKeys(request, succeeded);
  return (succeeded ? request.success : request.failure).flatMap(
    ({ requestPut, requestDeleteRange, requestTxn }, at) => {
      const { responseDeleteRange, responseTxn } = responses[at] ?? {};
      if (requestPut) return putWrite(requestPut, absent.has(textOf(requestPut.key)) ? 'insert' : 'put', context);
      if (requestDeleteRange) return deleteWrites(requestDeleteRange, responseDeleteRange?.deleted ?? 0, context);
      return requestTxn && responseTxn ? txnWrites(requestTxn, responseTxn, context) : [];
    },
  );
}

/** Returns the keys whose version or revision the comparison has shown to be 0. */
function absentKeys({ compare }: kv.TxnRequestMessage, succeeded: boolean): ReadonlySet<string> {
  const showsZero = (result: number) =>
    succeeded
      ? result === compareResult.equal
      : compare.length === 1 && (result === compareResult.greater || result === compareResult.notEqual);
  const proofs = compare.filter(
    ({ result, target, version, createRevision, modRevision }) =>
      target <= compareTarget.mod && !(version || createRevision || modRevision) && showsZero(result),
  );
  return new Set(proofs.map(({ key }) => textOf(key)));
}

function putWrite(request: PutRequest, verb: Write['verb'], context: WriteContext): Write {
  const [key, value] = [textOf(request.key), textOf(request.value)];
  return {
    store: 'etcd',
    verb,
    count: 1,
    ...context.key(key),
    value: context.digest([value]),
    ...context.columnValues(() => [['', [value]]]),
    ...(request.lease !== 0n && { expires: true }),
    ...(request.ignoreValue && { isTouch: true }),
    ...context.actionIdsIn([key, value]),
  };
}

function deleteWrites(request: DeleteRangeRequest, count: number, context: WriteContext): Write[] {
  const key = textOf(request.key);
  return count > 0
    ? [{ store: 'etcd', verb: 'delete', count, ...context.key(key), ...context.actionIdsIn([key]) }]
    : [];
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}
