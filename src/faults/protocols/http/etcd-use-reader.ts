/** Reads from one connection to a member how its caller uses etcd. It never changes or delays a byte. */
import * as kv from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import * as lease from '../../../etcd/proto/etcdserverpb-lease.ts';
import { watchRequest, watchResponse } from '../../../etcd/proto/etcdserverpb-watch.ts';
import { campaignRequest, resignRequest } from '../../../etcd/proto/v3electionpb.ts';
import { lockRequest, unlockRequest } from '../../../etcd/proto/v3lockpb.ts';
import type { EtcdFeature } from '../../model/etcd-use.ts';
import type { Direction } from '../../model/link-backend.ts';
import { remember } from '../remember.ts';
import { type CallLog, enqueue, type WriteReader } from '../write-reader.ts';
import type { EtcdClientState, KeyRange, OpenWatch } from './etcd-client-state.ts';
import { grpcStream, jsonStream, type StreamDecoder } from './etcd-streams.ts';
import type { Exchange, Headers } from './exchange.ts';
import { isHttp1 } from './http1-messages.ts';
import { Http1Reader } from './http1-writes.ts';
import { isHttp2 } from './http2-decoder.ts';
import { Http2Reader } from './http2-writes.ts';

/** Captures a name that gRPC and the gateway share, such as `grant` of LeaseGrant and /v3/lease/grant. */
const methodPath = /^\/(?:etcdserverpb\.|v3)[^?]*\/(?:lease)?(\w+)(?:\?|$)/;
const methodFeatures: ReadonlyMap<string, EtcdFeature> = new Map([
  ['watch', 'watch'],
  ['observe', 'watch'],
  ['lock', 'lock'],
  ['campaign', 'election'],
  ['authenticate', 'login'],
]);
const tlsHandshake = 0x16;
const noLog: CallLog = { add() {}, retract() {}, awaitOutcome: () => () => {} };

export class EtcdUseReader {
  readonly #client: EtcdClientState;
  readonly #member: string;
  /** The watches of each open stream, by id. */
  readonly #streams = new Set<ReadonlyMap<bigint, OpenWatch>>();
  /** Undefined before the first byte, and null if the connection is unreadable. */
  #reader: WriteReader | null | undefined;

  constructor(client: EtcdClientState, member: string) {
    this.#client = client;
    this.#member = member;
  }

  get watches(): readonly OpenWatch[] {
    return [...this.#streams].flatMap((watches) => [...watches.values()]);
  }

  /** Never throws. */
  read(direction: Direction, chunk: Buffer): void {
    if (this.#reader === undefined) this.#recognize(direction, chunk);
    if (this.#reader === null && direction === 'down') this.#client.hasResponse = true;
    try {
      if (direction === 'up') this.#reader?.up(chunk, noLog);
      else this.#reader?.down(chunk);
    } catch {
      this.#giveUp('a message that is compressed, invalid or not HTTP');
    }
  }

  /** Call this when one side has closed the connection. `isCancel`: the caller has closed it on a working link. */
  end(isCancel: boolean): void {
    if (isCancel) for (const watch of this.watches) this.#client.cancelWatch(watch);
    this.#streams.clear();
  }

  /** Only an HTTP/2 server may send first. */
  #recognize(direction: Direction, chunk: Buffer): void {
    const open = (headers: Headers) => this.#open(headers);
    if (direction === 'down' || isHttp2(chunk)) this.#reader = new Http2Reader(open);
    else if (isHttp1(chunk)) this.#reader = new Http1Reader(open);
    else this.#giveUp(chunk[0] === tlsHandshake ? 'TLS' : 'an unsupported protocol');
  }

  #giveUp(reason: string): void {
    this.#reader = null;
    this.#client.unreadable ??= reason;
  }

  #open(headers: Headers): Exchange {
    const [, method = ''] = methodPath.exec(headers.get(':path')?.toLowerCase() ?? '') ?? [];
    const feature = methodFeatures.get(method);
    if (feature !== undefined) this.#client.features.add(feature);
    const isGrpc = headers.get('content-type')?.startsWith('application/grpc');
    const exchange = this.#exchangeOf(method, isGrpc ? grpcStream : jsonStream);
    let isOk = true;
    return {
      requestData() {},
      responseEnd() {},
      ...exchange,
      responseHeaders: (response) => {
        this.#client.hasResponse = true;
        isOk &&= (response.get(':status') ?? '200') === '200';
      },
      responseData(bytes) {
        if (isOk) exchange.responseData?.(bytes);
      },
    };
  }

  #exchangeOf(method: string, decode: StreamDecoder): Partial<Exchange> {
    const [client, member] = [this.#client, this.#member];
    switch (method) {
      case 'watch':
        return this.#watchExchange(decode);
      case 'range':
        client.addRead('Range');
        return { requestData: decode(kv.rangeRequest, (range) => client.addRange(range)) };
      case 'deleterange':
        return { requestData: decode(kv.deleteRangeRequest, (range) => this.#readDelete(range)) };
      case 'txn':
        return { requestData: decode(kv.txnRequest, (txn) => this.#readTxn(txn)) };
      case 'grant':
        return {
          responseData: decode(lease.leaseGrantResponse, (granted) => client.extendLease(granted, 'grant', member)),
        };
      case 'keepalive':
        return {
          responseData: decode(lease.leaseKeepAliveResponse, (kept) => client.extendLease(kept, 'renewal', member)),
        };
      case 'revoke':
        return { requestData: decode(lease.leaseRevokeRequest, ({ id }) => client.revokeLease(id)) };
      case 'lock':
        return { requestData: decode(lockRequest, (lock) => client.addLock(waiterKey(lock), lock.lease)) };
      case 'campaign':
        return { requestData: decode(campaignRequest, (bid) => client.addLock(waiterKey(bid), bid.lease)) };
      case 'unlock':
        return { requestData: decode(unlockRequest, ({ key }) => client.removeLock(key)) };
      case 'resign':
        return { requestData: decode(resignRequest, ({ leader }) => leader && client.removeLock(leader.key)) };
      default:
        return {};
    }
  }

  #readDelete(range: KeyRange): void {
    this.#client.addRange(range);
    this.#client.removeLock(range.key);
  }

  /** Client libraries take a lock with a conditional put under a lease. */
  #readTxn({ compare, success, failure }: kv.TxnRequestMessage): void {
    if (success.length > 0 && success.every(({ requestRange }) => requestRange)) this.#client.addRead('Txn');
    for (const { requestPut, requestRange, requestDeleteRange, requestTxn } of [...success, ...failure]) {
      if (requestRange) this.#client.addRange(requestRange);
      if (requestDeleteRange) this.#readDelete(requestDeleteRange);
      if (requestPut?.lease && compare.length > 0) {
        this.#client.features.add('lock');
        this.#client.addLock(requestPut.key, requestPut.lease);
      }
      if (requestTxn) this.#readTxn(requestTxn);
    }
  }

  #watchExchange(decode: StreamDecoder): Partial<Exchange> {
    const client = this.#client;
    const watches = new Map<bigint, OpenWatch>();
    // etcd responds to the create requests of a stream in their order.
    const requested: string[] = [];
    const cancel = (id: bigint) => {
      const watch = watches.get(id);
      if (watch !== undefined) client.cancelWatch(watch);
      watches.delete(id);
    };
    this.#streams.add(watches);
    return {
      requestData: decode(watchRequest, ({ createRequest, cancelRequest }) => {
        if (cancelRequest) cancel(cancelRequest.watchId);
        if (!createRequest) return;
        client.addRange(createRequest);
        enqueue(requested, `${createRequest.key.join()} ${createRequest.rangeEnd.join()}`);
      }),
      responseData: decode(watchResponse, ({ watchId, created, canceled, events }) => {
        if (created)
          remember(watches, watchId, { range: requested.shift() ?? '', sinceMs: client.now(), lastEventMs: -Infinity });
        if (canceled) watches.delete(watchId);
        const watch = watches.get(watchId);
        if (watch !== undefined && events.length > 0) watch.lastEventMs = client.now();
        client.addEvents(events.length);
      }),
      responseEnd: () => this.#streams.delete(watches),
      reset: (direction) => {
        if (direction === 'up') for (const id of watches.keys()) cancel(id);
        this.#streams.delete(watches);
      },
    };
  }
}

/** Returns the key that etcd's services for locks and elections put for a waiter. */
function waiterKey({ name, lease }: { readonly name: Uint8Array; readonly lease: bigint }): Uint8Array {
  return Buffer.concat([name, Buffer.from(`/${lease.toString(16)}`)]);
}
