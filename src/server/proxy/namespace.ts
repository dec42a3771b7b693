/** `--namespace`: puts a prefix before the keys of requests, and takes it off the keys of answers. As in etcd, locks and elections get none. Pure. */
import { ok } from '../../base/result.ts';
import { type KeyRange, prefixEnd } from '../../etcd/client/key-range.ts';
import type { TxnRequestMessage, TxnResponseMessage } from '../../etcd/proto/etcdserverpb-kv-tables.ts';
import type { WatchResponse } from '../../etcd/proto/etcdserverpb-watch.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../../etcd/proto/methods.ts';
import type { KeyValue } from '../../etcd/proto/mvccpb.ts';
import type { Forward } from './forward.ts';
import type { OpenWatch } from './watch-feeds.ts';

/** Rewrites the encoded messages of one method. */
export interface Translation {
  request(bytes: Uint8Array): Uint8Array;
  response(bytes: Uint8Array): Uint8Array;
}

const untouched: Translation = { request: (bytes) => bytes, response: (bytes) => bytes };

export class Namespace {
  readonly #prefix: Buffer;
  readonly #translations: Readonly<Record<string, Translation>>;

  /** An empty prefix changes nothing. */
  constructor(prefix: Buffer) {
    this.#prefix = prefix;
    this.#translations = {
      '/etcdserverpb.KV/Range': translation('/etcdserverpb.KV/Range', this.#range, this.#ranged),
      '/etcdserverpb.KV/RangeStream': translation('/etcdserverpb.KV/RangeStream', this.#range, ({ rangeResponse }) => ({
        rangeResponse: rangeResponse && this.#ranged(rangeResponse),
      })),
      '/etcdserverpb.KV/Put': translation('/etcdserverpb.KV/Put', this.#put, this.#replaced),
      '/etcdserverpb.KV/DeleteRange': translation('/etcdserverpb.KV/DeleteRange', this.#range, this.#deleted),
      '/etcdserverpb.KV/Txn': translation('/etcdserverpb.KV/Txn', this.#txn, this.#transacted),
      '/etcdserverpb.Lease/LeaseTimeToLive': translation(
        '/etcdserverpb.Lease/LeaseTimeToLive',
        (request) => request,
        (response) => {
          const own = response.keys.filter((key) => prefix.equals(key.subarray(0, prefix.length)));
          return { ...response, keys: own.map((key) => key.subarray(prefix.length)) };
        },
      ),
    };
  }

  translationOf(path: string): Translation {
    return (this.#prefix.length === 0 ? null : this.#translations[path]) ?? untouched;
  }

  around(next: Forward): Forward {
    return async (call) => {
      const { request, response } = this.translationOf(call.path);
      const answer = await next({ ...call, request: request(call.request) });
      return answer.ok ? ok(response(answer.value)) : answer;
    };
  }

  /** In a watch, an empty key is the first one. */
  aroundWatches(open: OpenWatch): OpenWatch {
    if (this.#prefix.length === 0) return open;
    return (request, credentials, listener) => {
      const key = Buffer.concat([this.#prefix, request.key]);
      return open({ ...request, key, rangeEnd: this.#end(request.rangeEnd) }, credentials, {
        update: ({ type, response }) =>
          listener.update({ type, response: { ...response, events: response.events.map(this.#event) } }),
        ended: (end) => listener.ended(end),
      });
    };
  }

  /** An empty key stays empty, so that the member refuses it. */
  #key(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : Buffer.concat([this.#prefix, key]);
  }

  #end(rangeEnd: Uint8Array): Uint8Array {
    return rangeEnd.length === 1 && rangeEnd[0] === 0 ? prefixEnd(this.#prefix) : this.#key(rangeEnd);
  }

  readonly #range = <T extends KeyRange>(request: T): T => ({
    ...this.#put(request),
    rangeEnd: this.#end(request.rangeEnd),
  });

  readonly #put = <T extends Pick<KeyRange, 'key'>>(request: T): T => ({ ...request, key: this.#key(request.key) });

  readonly #txn = ({ compare, success, failure }: TxnRequestMessage): TxnRequestMessage => {
    const ops = (list: TxnRequestMessage['success']) =>
      list.map((op) => ({
        requestRange: op.requestRange && this.#range(op.requestRange),
        requestPut: op.requestPut && this.#put(op.requestPut),
        requestDeleteRange: op.requestDeleteRange && this.#range(op.requestDeleteRange),
        requestTxn: op.requestTxn && this.#txn(op.requestTxn),
      }));
    return { compare: compare.map(this.#range), success: ops(success), failure: ops(failure) };
  };

  readonly #kv = (kv: KeyValue): KeyValue => ({ ...kv, key: kv.key.subarray(this.#prefix.length) });

  readonly #event = ({ type, kv, prevKv }: WatchResponse['events'][number]) => ({
    type,
    kv: kv && this.#kv(kv),
    prevKv: prevKv && this.#kv(prevKv),
  });

  readonly #ranged = (response: ResponseOf<'/etcdserverpb.KV/Range'>) => ({
    ...response,
    kvs: response.kvs.map(this.#kv),
  });

  readonly #replaced = ({ header, prevKv }: ResponseOf<'/etcdserverpb.KV/Put'>) => ({
    header,
    prevKv: prevKv && this.#kv(prevKv),
  });

  readonly #deleted = (response: ResponseOf<'/etcdserverpb.KV/DeleteRange'>) => ({
    ...response,
    prevKvs: response.prevKvs.map(this.#kv),
  });

  readonly #transacted = (response: TxnResponseMessage): TxnResponseMessage => ({
    ...response,
    responses: response.responses.map((op) => ({
      responseRange: op.responseRange && this.#ranged(op.responseRange),
      responsePut: op.responsePut && this.#replaced(op.responsePut),
      responseDeleteRange: op.responseDeleteRange && this.#deleted(op.responseDeleteRange),
      responseTxn: op.responseTxn && this.#transacted(op.responseTxn),
    })),
  });
}

function translation<Path extends MethodPath>(
  path: Path,
  ofRequest: (request: Readonly<RequestOf<Path>>) => RequestOf<Path>,
  ofResponse: (response: Readonly<ResponseOf<Path>>) => ResponseOf<Path>,
): Translation {
  const { request, response } = messagesOf(path);
  return {
    request: (bytes) => request.encode(ofRequest(request.decode(bytes))),
    response: (bytes) => response.encode(ofResponse(response.decode(bytes))),
  };
}
