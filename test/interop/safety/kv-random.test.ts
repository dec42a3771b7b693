/**
 * Sends random KV requests to real etcd and to our store. Every answer, error and checksum must be equal, and so must be the records in the
 * databases at the end.
 */

import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import type { Random } from '../../../src/base/ports.ts';
import type { Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import type {
  Compare,
  CompareOperand,
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { putRequest, rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { checkDeleteRange, checkPut, checkRange, checkTxn } from '../../../src/server/apply/check-request.ts';
import { applyCompaction, applyPut } from '../../../src/server/apply/kv.ts';
import { revisionErrors } from '../../../src/server/apply/range.ts';
import type { Outcome } from '../../support/clients/client.ts';
import { clientOf } from '../../support/clusters/clusters.ts';
import { databaseOf } from '../../support/member/database.ts';
import { applyDeleteRange, applyRange, applyTxn } from '../../support/member/kv-at-once.ts';
import { TestMember } from '../../support/member/member.ts';
import { finishCompactions, memoryStore } from '../../support/member/memory-store.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const skipped = realEtcd === null ? ' (skipped: REAL_ETCD_DIR names no folder with etcd)' : '';
const requestsPerRun = 1500;
const maxTxnOps = 128;
const leases = [7n, -3n];

type Request =
  | { readonly type: 'range'; readonly request: RangeRequest }
  | { readonly type: 'put'; readonly request: PutRequest }
  | { readonly type: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly type: 'txn'; readonly request: TxnRequest }
  | { readonly type: 'compact'; readonly revision: number }
  | { readonly type: 'hashKv'; readonly revision: number };

/** There are few keys, so that requests affect each other. With more than 12, etcd would shuffle keys that sort equally. */
const keyTexts = ['a', 'b', 'ba', 'bb', 'c', 'c\0', 'd', 'e', 'f', 'g', 'h', 'z'];

class Generator {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  next(revision: number): Request {
    const kind = this.#below(100);
    if (kind < 30) return { type: 'range', request: this.#range(revision) };
    if (kind < 55) return { type: 'put', request: this.#put() };
    if (kind < 65) return { type: 'deleteRange', request: this.#deleteRange() };
    if (kind < 90) return { type: 'txn', request: this.#txn(revision, 2) };
    // Revision 0 is left out: etcd keeps the hash of that compaction, and returns it for the current revision from then on.
    if (kind < 95) return { type: 'compact', revision: revision - this.#below(12) + 1 || -1 };
    return { type: 'hashKv', revision: this.#oneIn(2) ? 0 : Math.max(0, revision - this.#below(12) + 1) };
  }

  #range(revision: number): RangeRequest {
    return rangeRequest.create({
      key: this.#key(),
      rangeEnd: this.#rangeEnd(),
      limit: this.#oneIn(3) ? this.#below(5) - 1 : 0,
      revision: this.#oneIn(4) ? revision - this.#below(20) + 1 : 0,
      sortOrder: this.#oneIn(3) ? this.#below(4) : 0,
      sortTarget: this.#oneIn(3) ? this.#below(6) : 0,
      serializable: this.#oneIn(2),
      keysOnly: this.#oneIn(5),
      countOnly: this.#oneIn(6),
      minModRevision: this.#bound(revision),
      maxModRevision: this.#bound(revision),
      minCreateRevision: this.#bound(revision),
      maxCreateRevision: this.#bound(revision),
    });
  }

  #put(): PutRequest {
    const ignoreValue = this.#oneIn(8);
    const ignoreLease = this.#oneIn(8);
    return putRequest.create({
      key: this.#key(),
      value: ignoreValue && !this.#oneIn(8) ? bytes('') : bytes('v'.repeat(this.#below(4)) + this.#below(4)),
      lease: this.#oneIn(4) ? ([...leases, 99n][this.#below(3)] ?? 0n) : 0n,
      prevKv: this.#oneIn(3),
      ignoreValue,
      ignoreLease,
    });
  }

  #deleteRange(): DeleteRangeRequest {
    return { key: this.#key(), rangeEnd: this.#rangeEnd(), prevKv: this.#oneIn(2) };
  }

  #txn(revision: number, depth: number): TxnRequest {
    return {
      compare: this.#list(2, () => this.#compare(revision)),
      success: this.#list(3, () => this.#op(revision, depth)),
      failure: this.#list(2, () => this.#op(revision, depth)),
    };
  }

  #op(revision: number, depth: number): RequestOp {
    const kind = this.#below(depth === 0 ? 9 : 12);
    if (kind < 3) return { type: 'range', request: this.#range(revision) };
    if (kind < 7) return { type: 'put', request: this.#put() };
    if (kind === 7 && this.#oneIn(10)) return { type: 'none' };
    if (kind < 9) {
      // Open ends in transactions are left out, because etcd loses records in later compactions if such a transaction puts deleted keys.
      const request = this.#deleteRange();
      return { type: 'deleteRange', request: isOpen(request.rangeEnd) ? { ...request, rangeEnd: bytes('') } : request };
    }
    return { type: 'txn', request: this.#txn(revision, depth - 1) };
  }

  #compare(revision: number): Compare {
    const values: CompareOperand[] = [
      { type: 'none' },
      { type: 'version', value: this.#below(3) },
      { type: 'createRevision', value: this.#oneIn(2) ? 0 : revision - this.#below(10) },
      { type: 'modRevision', value: this.#oneIn(2) ? 0 : revision - this.#below(10) },
      { type: 'value', value: bytes('v'.repeat(this.#below(3))) },
      { type: 'lease', value: this.#oneIn(2) ? 0n : 7n },
    ];
    const target = this.#below(5);
    const operand = this.#oneIn(6) ? values[this.#below(values.length)] : values[target + 1];
    const rangeEnd = this.#oneIn(3) ? this.#rangeEnd() : bytes('');
    return { result: this.#below(4), target, key: this.#key(), operand: operand ?? { type: 'none' }, rangeEnd };
  }

  #key(): Uint8Array {
    return bytes(this.#oneIn(60) ? '' : (keyTexts[this.#below(keyTexts.length)] ?? ''));
  }

  #rangeEnd(): Uint8Array {
    if (this.#oneIn(2)) return bytes('');
    return this.#oneIn(4) ? bytes('\0') : this.#key();
  }

  #bound(revision: number): number {
    return this.#oneIn(12) ? revision - this.#below(10) : 0;
  }

  #list<T>(lengthMax: number, make: () => T): T[] {
    return Array.from({ length: this.#below(lengthMax + 1) }, make);
  }

  #oneIn(n: number): boolean {
    return this.#below(n) === 0;
  }

  #below(bound: number): number {
    return this.#random.below(bound);
  }
}

/** Gives the answers of our own store: it checks the request, and then applies it. */
class OwnKv {
  readonly #memory = memoryStore();
  readonly store = this.#memory.store;

  answer(request: Request): unknown {
    const { store } = this;
    switch (request.type) {
      case 'range':
        return this.#checked(checkRange(request.request), () => applyRange(store, request.request), plainRange);
      case 'put':
        return this.#checked(checkPut(request.request), () => applyPut(store, request.request, exists), plainPut);
      case 'deleteRange':
        return this.#checked(
          checkDeleteRange(request.request),
          () => applyDeleteRange(store, request.request),
          plainDeleteRange,
        );
      case 'txn':
        return this.#checked(
          checkTxn(request.request, maxTxnOps),
          () => applyTxn(store, request.request, exists),
          plainTxn,
        );
      case 'compact': {
        const result = applyCompaction(store, { revision: request.revision, physical: true });
        finishCompactions(this.#memory);
        return result.ok ? { revision: String(result.value.header?.revision) } : plainError(result.error);
      }
      case 'hashKv': {
        const result = store.hashKv(request.revision);
        if (!result.ok) return plainError(revisionErrors[result.error]);
        const { hash, compactRevision, hashRevision } = result.value;
        return {
          revision: String(store.revision),
          hash,
          compact_revision: String(compactRevision),
          hash_revision: String(hashRevision),
        };
      }
    }
  }

  /** Returns the records of the bucket `key`, after everything is committed. */
  records(): Record<string, string> {
    finishCompactions(this.#memory);
    return Object.fromEntries(this.#memory.backend.dump('key'));
  }

  #checked<T>(refusal: RpcError | null, apply: () => Result<T, RpcError>, plain: (response: T) => unknown): unknown {
    if (refusal !== null) return plainError(refusal);
    const result = apply();
    return result.ok ? plain(result.value) : plainError(result.error);
  }
}

function exists(lease: bigint): boolean {
  return leases.includes(lease);
}

function bytes(text: string): Uint8Array {
  return Buffer.from(text, 'latin1');
}

function isOpen(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function plainError({ code, message }: RpcError): unknown {
  return { code, message };
}

function plainKv(encoded: Uint8Array): unknown {
  const kv = keyValue.decode(encoded);
  return {
    key: Buffer.from(kv.key).toString('latin1'),
    create_revision: String(kv.createRevision),
    mod_revision: String(kv.modRevision),
    version: String(kv.version),
    value: Buffer.from(kv.value).toString('latin1'),
    lease: String(kv.lease),
  };
}

function plainRange({ header, kvs, more, count }: RangeResponse): unknown {
  return { revision: String(header?.revision), kvs: kvs.map(plainKv), more, count: String(count) };
}

function plainPut({ header, prevKv }: PutResponse): unknown {
  return { revision: String(header?.revision), prev_kv: prevKv === null ? null : plainKv(prevKv) };
}

function plainDeleteRange({ header, deleted, prevKvs }: DeleteRangeResponse): unknown {
  return { revision: String(header?.revision), deleted: String(deleted), prev_kvs: prevKvs.map(plainKv) };
}

function plainTxn({ header, succeeded, responses }: TxnResponse): unknown {
  return { revision: String(header?.revision), succeeded, responses: responses.map(plainOp) };
}

function plainOp(op: ResponseOp): unknown {
  switch (op.type) {
    case 'range':
      return { response_range: plainRange(op.response) };
    case 'put':
      return { response_put: plainPut(op.response) };
    case 'deleteRange':
      return { response_delete_range: plainDeleteRange(op.response) };
    case 'txn':
      return { response_txn: plainTxn(op.response) };
  }
}

/** Converts an answer of grpc-js to the same form: the header becomes its revision, and bytes become texts. */
function plainAnswer(outcome: Outcome): unknown {
  return outcome.ok ? plainValue(outcome.answer) : { code: outcome.code, message: outcome.message };
}

function plainValue(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString('latin1');
  if (Array.isArray(value)) return value.map(plainValue);
  if (typeof value !== 'object' || value === null) return value;
  const { header, ...fields } = value as Record<string, unknown>;
  const plain = Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, plainValue(field)]));
  return header === undefined ? plain : { revision: (header as { revision: string }).revision, ...plain };
}

/** Converts a request to the form that grpc-js expects. */
function wireRequest(request: Request): { method: string; message: object } {
  switch (request.type) {
    case 'range':
      return { method: 'etcdserverpb.KV/Range', message: wireRange(request.request) };
    case 'put':
      return { method: 'etcdserverpb.KV/Put', message: wirePut(request.request) };
    case 'deleteRange':
      return { method: 'etcdserverpb.KV/DeleteRange', message: wireDelete(request.request) };
    case 'txn':
      return { method: 'etcdserverpb.KV/Txn', message: wireTxn(request.request) };
    case 'compact':
      return { method: 'etcdserverpb.KV/Compact', message: { revision: request.revision, physical: true } };
    case 'hashKv':
      return { method: 'etcdserverpb.Maintenance/HashKV', message: { revision: request.revision } };
  }
}

/** Leaves an empty range end out. For requests that do not go through the log, etcd takes a range end that is present but empty as open. */
function wireRangeEnd(rangeEnd: Uint8Array): object {
  return rangeEnd.length === 0 ? {} : { range_end: rangeEnd };
}

function wireRange(request: RangeRequest): object {
  return {
    key: request.key,
    ...wireRangeEnd(request.rangeEnd),
    limit: request.limit,
    revision: request.revision,
    sort_order: request.sortOrder,
    sort_target: request.sortTarget,
    serializable: request.serializable,
    keys_only: request.keysOnly,
    count_only: request.countOnly,
    min_mod_revision: request.minModRevision,
    max_mod_revision: request.maxModRevision,
    min_create_revision: request.minCreateRevision,
    max_create_revision: request.maxCreateRevision,
  };
}

function wirePut({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): object {
  return {
    key,
    value,
    lease: String(lease),
    prev_kv: prevKv,
    ignore_value: ignoreValue,
    ignore_lease: ignoreLease,
  };
}

function wireDelete({ key, rangeEnd, prevKv }: DeleteRangeRequest): object {
  return { key, ...wireRangeEnd(rangeEnd), prev_kv: prevKv };
}

function wireTxn({ compare, success, failure }: TxnRequest): object {
  return { compare: compare.map(wireCompare), success: success.map(wireOp), failure: failure.map(wireOp) };
}

function wireOp(op: RequestOp): object {
  switch (op.type) {
    case 'none':
      return {};
    case 'range':
      return { request_range: wireRange(op.request) };
    case 'put':
      return { request_put: wirePut(op.request) };
    case 'deleteRange':
      return { request_delete_range: wireDelete(op.request) };
    case 'txn':
      return { request_txn: wireTxn(op.request) };
  }
}

const operandNames = {
  version: 'version',
  createRevision: 'create_revision',
  modRevision: 'mod_revision',
  value: 'value',
  lease: 'lease',
} as const;

function wireCompare({ result, target, key, operand, rangeEnd }: Compare): object {
  const message = { result, target, key, ...wireRangeEnd(rangeEnd) };
  if (operand.type === 'none') return message;
  const value = operand.type === 'value' ? operand.value : String(operand.value);
  return { ...message, [operandNames[operand.type]]: value };
}

function show(value: unknown): string {
  return JSON.stringify(value, (_, field) => (typeof field === 'bigint' ? String(field) : field));
}

describe.skipIf(realEtcd === null)(`random KV requests${skipped}`, () => {
  it.each([1, 2, 3, 4])('get the answers of real etcd, seed %i', async (seed) => {
    await using member = await TestMember.create({ binary: realEtcd ?? '' });
    await member.start().ready;
    const client = clientOf(member);
    for (const id of leases) {
      const granted = await client.call('etcdserverpb.Lease/LeaseGrant', { ID: String(id), TTL: 3600 });
      expect(granted.ok).toBe(true);
    }
    const own = new OwnKv();
    const generator = new Generator(seed);
    for (let n = 0; n < requestsPerRun; n++) {
      const request = generator.next(own.store.revision);
      const { method, message } = wireRequest(request);
      const expected = plainAnswer(await client.call(method, message));
      expect(own.answer(request), `request ${n}: ${show(request)}`).toEqual(expected);
    }
    await member.kill('SIGTERM');
    expect(own.records()).toEqual((await databaseOf(member)).key);
  });
});
