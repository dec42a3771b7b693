/**
 * etcdserverpb.KV. Reads are answered from the store; linearizable ones first wait until the member has applied a read index. Writes go
 * through the log with the client's original bytes. Hot path: one closure per call, and no promise.
 */

import { invariant, unreachable } from '../../../base/assert.ts';
import type { Work } from '../../../base/async/work.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import type { PutRequest, RangeRequest, RangeResponse, TxnRequest } from '../../../etcd/proto/etcdserverpb-kv.ts';
import {
  encodeCompactionResponse,
  encodeDeleteRangeResponse,
  encodePackedResponse,
  encodePutResponse,
  encodeRangeResponse,
  encodeTxnResponse,
} from '../../../etcd/proto/etcdserverpb-kv-responses.ts';
import {
  compactionRequest,
  deleteRangeRequest,
  putRequest,
  rangeRequest,
} from '../../../etcd/proto/etcdserverpb-kv-tables.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import { decodeTxnRequest } from '../../../etcd/proto/txn-request.ts';
import { checkDeleteRange, checkPut, checkRange, checkTxn, checkTxnInSteps } from '../../apply/check-request.ts';
import { isReadOnly, isSerializable, readTxn } from '../../apply/kv.ts';
import { readMany } from '../../apply/long-range.ts';
import { putCostBytes, txnCostBytes } from '../../apply/quota.ts';
import { readFew } from '../../apply/range.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import { refuseTxn } from '../../auth/check-request.ts';
import type { MemberApi } from '../../member/api.ts';
import type { KvStore } from '../../mvcc/store.ts';
import type { UnaryCall } from '../unary-call.ts';
import type { Admission } from './admission.ts';
import type { CallerRights } from './caller-rights.ts';
import { ResponseHeaders } from './headers.ts';
import type { RangeTimer } from './range-timer.ts';
import type { MethodRegistry } from './registry.ts';
import type { SlowReads } from './slow-reads.ts';
import { always, unary } from './unary.ts';

/** What measures reads. */
export interface ReadTimers {
  readonly ranges: RangeTimer;
  readonly slow: SlowReads;
}

export function registerKv(server: MethodRegistry, member: MemberApi, admission: Admission, timers: ReadTimers): void {
  const kv = new KvService(member, timers, admission.rights);
  server.addUnary(
    '/etcdserverpb.KV/Range',
    unary(admission, {
      // Most reads wait for a read index, but the bytes of a request are valid only while its handler runs. So they are copied.
      decode: (raw) => rangeRequest.decode(Buffer.from(raw)),
      learnerMayAnswer: (request) => request.serializable,
      answer: (request, call) => kv.range(request, call),
    }),
  );
  server.addUnary(
    '/etcdserverpb.KV/Put',
    unary(admission, {
      decode: putRequest.decode,
      answer: (request, call, raw) => kv.put(request, call, raw),
    }),
  );
  server.addUnary(
    '/etcdserverpb.KV/DeleteRange',
    unary(admission, {
      decode: deleteRangeRequest.decode,
      answer: (request, call, raw) => kv.write(checkDeleteRange(request), internalField.deleteRange, raw, call),
    }),
  );
  server.addUnary(
    '/etcdserverpb.KV/Txn',
    unary(admission, { decode: decodeTxnRequest, answer: (request, call, raw) => kv.txn(request, call, raw) }),
  );
  server.addUnary(
    '/etcdserverpb.KV/Compact',
    unary(admission, {
      decode: compactionRequest.decode,
      needsLatestUsers: always,
      answer: (request, call, raw) => kv.compact(request.physical, call, raw),
    }),
  );
}

/** Ends a call if there is an error. Returns whether there is. */
function fail(call: UnaryCall, error: RpcError | null): boolean {
  if (error !== null) call.fail(error);
  return error !== null;
}

function afterCommit(commit: Promise<void>, call: UnaryCall, read: () => void): void {
  commit.then(read, () => call.fail(rpcErrors.stopped));
}

/** A larger transaction is checked in slices, unless it has few operations. */
const checkedAtOnceBytesMax = 16 * 1024;
const fewOpsMax = 1024;

function isShortAndFlat(ops: TxnRequest['success']): boolean {
  return ops.length <= fewOpsMax && ops.every(({ type }) => type !== 'txn');
}

function* checkedTxn(raw: Uint8Array, maxOps: number): Work<Result<TxnRequest, RpcError>> {
  const request = decodeTxnRequest(raw);
  yield;
  const refusal = yield* checkTxnInSteps(request, maxOps);
  return refusal === null ? ok(request) : err(refusal);
}

class KvService {
  readonly #member: MemberApi;
  readonly #headers: ResponseHeaders;
  readonly #ranges: RangeTimer;
  readonly #slow: SlowReads;
  readonly #rights: CallerRights;

  constructor(member: MemberApi, { ranges, slow }: ReadTimers, rights: CallerRights) {
    this.#rights = rights;
    this.#member = member;
    this.#headers = new ResponseHeaders(member);
    this.#ranges = ranges;
    this.#slow = slow;
  }

  range(request: RangeRequest, call: UnaryCall): void {
    const refusal = checkRange(request);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    const begunMs = this.#slow.begin();
    if (request.serializable) {
      this.#answerRange(request, call, begunMs);
      return;
    }
    this.#member.linearizableRead((error) => {
      if (error === null) this.#answerRange(request, call, begunMs);
      else {
        this.#slow.end('range', begunMs, error);
        call.fail(error);
      }
    });
  }

  #answerRange(request: RangeRequest, call: UnaryCall, begunMs: number): void {
    const commit = this.#member.blockingCommit();
    if (commit === null) this.#readRange(request, call, begunMs);
    else afterCommit(commit, call, () => this.#readRange(request, call, begunMs));
  }

  #readRange(request: RangeRequest, call: UnaryCall, begunMs: number): void {
    if (fail(call, this.#rights.refuseRead(call, request.key, request.rangeEnd))) return;
    this.#ranges.beginShort();
    const few = readFew(this.#member.store, request, this.#member.release);
    if (few !== null) {
      this.#ranges.endShort(few.ok);
      this.#slow.end('range', begunMs, few.ok ? null : few.error);
      this.#answerRead(few, call);
      return;
    }
    const end = this.#ranges.beginLong();
    const { revision } = this.#member.auth;
    this.#member.read(
      (store) => readMany(store, request, this.#member.release),
      call,
      (result) => {
        end(result.ok);
        this.#slow.end('range', begunMs, result.ok ? null : result.error);
        if (this.#member.auth.revision !== revision) {
          // The user may have lost the permission meanwhile.
          if (fail(call, this.#rights.refuseRead(call, request.key, request.rangeEnd))) return;
        }
        this.#answerRead(result, call);
      },
    );
  }

  #answerRead(result: Result<RangeResponse, RpcError>, call: UnaryCall): void {
    if (result.ok) this.#respond({ type: 'range', response: result.value }, call);
    else call.fail(result.error);
  }

  put(request: PutRequest, call: UnaryCall, raw: Uint8Array): void {
    // As in etcd, this is checked first.
    if (this.#member.refuseForSpace(putCostBytes(request), (error) => call.fail(error))) return;
    this.write(checkPut(request), internalField.put, raw, call);
  }

  /** Proposes a write, unless it was refused by its check. */
  write(refusal: RpcError | null, field: number, raw: Uint8Array, call: UnaryCall): void {
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    this.#rights.propose(call, field, raw, (outcome) => this.#answerWrite(outcome, call));
  }

  txn(request: TxnRequest, call: UnaryCall, raw: Uint8Array): void {
    if (this.#member.refuseForSpace(txnCostBytes(request), (error) => call.fail(error))) return;
    if (raw.length <= checkedAtOnceBytesMax || [request.success, request.failure].every(isShortAndFlat)) {
      if (!fail(call, checkTxn(request, this.#member.maxTxnOps))) this.#carryOutTxn(request, call, raw);
      return;
    }
    const kept = Buffer.from(raw);
    this.#member.read(
      () => checkedTxn(kept, this.#member.maxTxnOps),
      call,
      (checked) => (checked.ok ? this.#carryOutTxn(checked.value, call, kept) : call.fail(checked.error)),
    );
  }

  #carryOutTxn(request: TxnRequest, call: UnaryCall, raw: Uint8Array): void {
    if (!isReadOnly(request)) this.#proposeTxn(request, call, raw);
    else if (isSerializable(request) && this.#member.blockingCommit() === null) this.#readTxn(request, call);
    else if (isSerializable(request)) this.#answerReadOnlyTxn(decodeTxnRequest(Buffer.from(raw)), call);
    else {
      const kept = decodeTxnRequest(Buffer.from(raw));
      this.#member.linearizableRead((error) => {
        if (error === null) this.#answerReadOnlyTxn(kept, call);
        else call.fail(error);
      });
    }
  }

  /**
   * Proposes a transaction, unless its user may not do all of it. Real members before 3.6.11 do not check everything in a transaction. They
   * would carry out what the others refuse, and the members would differ. So such a transaction must not get into the log.
   */
  #proposeTxn(request: TxnRequest, call: UnaryCall, raw: Uint8Array): void {
    if (!this.#rights.count || this.#refusalOfTxn(request, call) === null) {
      this.write(null, internalField.txn, raw, call);
      return;
    }
    // The user may have a permission that this member has not applied yet.
    const kept = Buffer.from(raw);
    this.#member.linearizableRead((error) =>
      this.write(error ?? this.#refusalOfTxn(decodeTxnRequest(kept), call), internalField.txn, kept, call),
    );
  }

  #refusalOfTxn(request: TxnRequest, call: UnaryCall): RpcError | null {
    const { keys } = this.#member.leases;
    return this.#rights.refuse(call, (permissions, requester) => refuseTxn(permissions, keys, requester, request));
  }

  /** `request` must not be a view of the call's bytes. */
  #answerReadOnlyTxn(request: TxnRequest, call: UnaryCall): void {
    const commit = this.#member.blockingCommit();
    if (commit === null) this.#readTxn(request, call);
    else afterCommit(commit, call, () => this.#readTxn(request, call));
  }

  #readTxn(request: TxnRequest, call: UnaryCall): void {
    if (fail(call, this.#refusalOfTxn(request, call))) return;
    const { revision } = this.#member.auth;
    const begin = (store: KvStore) => readTxn(store, request, this.#member.release);
    // As in etcd, the wait for a quorum does not count here.
    const begunMs = this.#slow.begin();
    this.#member.read(begin, call, (result) => {
      this.#slow.end('txn', begunMs, result.ok ? null : result.error);
      if (this.#member.auth.revision !== revision && fail(call, this.#refusalOfTxn(request, call))) return;
      if (result.ok) this.#respond({ type: 'txn', response: result.value }, call);
      else call.fail(result.error);
    });
  }

  compact(physical: boolean, call: UnaryCall, raw: Uint8Array): void {
    if (fail(call, this.#rights.refuseAllButRoot(call))) return;
    const answer = (outcome: Result<ApplyResponse, RpcError>): void => {
      if (!physical || !outcome.ok || outcome.value.type !== 'compaction') this.#answerWrite(outcome, call);
      else {
        const applied = outcome.value;
        // Deleting the old revisions fails only if the member stops. Like etcd, this answers with the revision at the end of that.
        applied.physical.then(
          () =>
            this.#respond(
              { ...applied, response: { header: this.#headers.header(this.#member.store.revision) } },
              call,
            ),
          () => call.fail(rpcErrors.stopped),
        );
      }
    };
    this.#rights.propose(call, internalField.compaction, raw, answer);
  }

  #answerWrite(outcome: Result<ApplyResponse, RpcError>, call: UnaryCall): void {
    if (outcome.ok) this.#respond(outcome.value, call);
    else call.fail(outcome.error);
  }

  #respond(applied: ApplyResponse, call: UnaryCall): void {
    let message: Uint8Array | readonly Uint8Array[];
    try {
      message = this.#encode(applied);
    } catch (error) {
      if (!(error instanceof ProtoError)) throw error;
      call.fail({ code: statusCode.resourceExhausted, message: `grpc: ${error.message}` });
      return;
    }
    call.respond(message);
  }

  #encode(applied: ApplyResponse): Uint8Array | readonly Uint8Array[] {
    const origin = this.#headers.origin();
    switch (applied.type) {
      case 'put':
        return encodePutResponse(applied.response, origin);
      case 'range':
        return encodePackedResponse(applied, origin) ?? encodeRangeResponse(applied.response, origin);
      case 'deleteRange':
        return encodePackedResponse(applied, origin) ?? encodeDeleteRangeResponse(applied.response, origin);
      case 'txn':
        return encodePackedResponse(applied, origin) ?? encodeTxnResponse(applied.response, origin);
      case 'compaction':
        return encodeCompactionResponse(applied.response, origin);
      case 'alarm':
      case 'leaseGrant':
      case 'leaseRevoke':
      case 'auth':
      case 'empty':
        invariant(false, `a KV request is not answered with ${applied.type}`);
        break;
      default:
        return unreachable(applied);
    }
  }
}
