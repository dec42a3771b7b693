/**
 * The effects and answers of requests for keys, as etcd's documentation defines them. This code is written to be read. It shares nothing
 * with members except the messages.
 */

import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import {
  type Compare,
  compareResult,
  compareTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  sortOrder,
  sortTarget,
  type TxnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { answerText, versionText } from './answers.ts';
import { type KeyHistory, type KeyVersion, type NamedVersion, textOf } from './key-history.ts';

export interface Revisions {
  readonly revision: number;
  /** Reads below this revision are refused. -1 if there was no compaction. */
  readonly compactRevision: number;
  /** As in `Release`. */
  readonly keysOnlyHasLeases: boolean;
}

export function readAnswer(history: KeyHistory, request: RangeRequest, now: Revisions): string {
  if (request.revision > now.revision) return answerText.error(rpcErrors.futureRevision.message);
  const revision = request.revision > 0 ? request.revision : now.revision;
  if (revision < now.compactRevision) return answerText.error(rpcErrors.compacted.message);
  const found = history.range(textOf(request.key), textOf(request.rangeEnd), revision);
  if (request.countOnly) return answerText.range(now.revision, found.length, false, []);
  const wanted = sorted(
    found.filter(({ version }) => isWithin(version, request)),
    request,
  );
  const isCut = request.limit > 0 && wanted.length > request.limit;
  const hasLeases = now.keysOnlyHasLeases || request.sortTarget === sortTarget.value;
  const kvs = (isCut ? wanted.slice(0, request.limit) : wanted).map(({ key, version }) =>
    versionText(key, request.keysOnly ? { ...version, value: '', lease: hasLeases ? version.lease : 0n } : version),
  );
  return answerText.range(now.revision, found.length, isCut, kvs);
}

function isWithin({ modRevision, createRevision }: KeyVersion, request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (
    modRevision >= minModRevision &&
    (maxModRevision === 0 || modRevision <= maxModRevision) &&
    createRevision >= minCreateRevision &&
    (maxCreateRevision === 0 || createRevision <= maxCreateRevision)
  );
}

function sorted(found: readonly NamedVersion[], request: RangeRequest): readonly NamedVersion[] {
  const sign = request.sortOrder === sortOrder.descend ? -1 : 1;
  if (request.sortTarget === sortTarget.key) return sign === 1 ? found : found.toReversed();
  const rank = ({ version }: NamedVersion): number | string => {
    if (request.sortTarget === sortTarget.version) return version.version;
    if (request.sortTarget === sortTarget.create) return version.createRevision;
    return request.sortTarget === sortTarget.mod ? version.modRevision : version.value;
  };
  const compare = (a: NamedVersion, b: NamedVersion) => (rank(a) === rank(b) ? 0 : rank(a) < rank(b) ? -sign : sign);
  return found.toSorted(compare);
}

/** Returns the answer to a transaction that only reads. */
export function readTxnAnswer(history: KeyHistory, request: TxnRequest, now: Revisions): string {
  return new WriteModel(history, now, () => false).txn(request);
}

/** The changes that one entry of the log makes. All of them have the next revision. */
export class WriteModel {
  readonly #history: KeyHistory;
  readonly #before: Revisions;
  readonly #hasLease: (id: bigint) => boolean;
  #hasWritten = false;

  constructor(history: KeyHistory, before: Revisions, hasLease: (id: bigint) => boolean) {
    this.#history = history;
    this.#before = before;
    this.#hasLease = hasLease;
  }

  /** The revision that reads see from now on. */
  get revision(): number {
    return this.#before.revision + Number(this.#hasWritten);
  }

  put(request: PutRequest): string {
    // In a transaction, a missing key is noticed before a missing lease.
    if (request.lease !== 0n && !this.#hasLease(request.lease))
      return answerText.error(rpcErrors.leaseNotFound.message);
    return this.#refusal([{ type: 'put', request }]) ?? this.#putNow(request);
  }

  delete({ key, rangeEnd, prevKv }: DeleteRangeRequest): string {
    const found = this.#history.range(textOf(key), textOf(rangeEnd), this.revision);
    for (const one of found) this.#change(one.key, null);
    const previous = prevKv ? found.map((one) => versionText(one.key, one.version)) : [];
    return answerText.delete(this.revision, found.length, previous);
  }

  txn(request: TxnRequest): string {
    return this.#refusal(this.#chosen(request)) ?? this.#runTxn(request, () => this.revision);
  }

  #putNow(request: PutRequest): string {
    const key = textOf(request.key);
    const previous = this.#history.at(key, this.revision);
    const revision = this.#before.revision + 1;
    this.#change(key, {
      value: request.ignoreValue ? (previous?.value ?? '') : textOf(request.value),
      createRevision: previous?.createRevision ?? revision,
      modRevision: revision,
      version: (previous?.version ?? 0) + 1,
      lease: request.ignoreLease ? (previous?.lease ?? 0n) : request.lease,
    });
    return answerText.put(revision, request.prevKv && previous !== null ? versionText(key, previous) : '');
  }

  #change(key: string, version: KeyVersion | null): void {
    this.#hasWritten = true;
    this.#history.change(this.#before.revision + 1, key, version);
  }

  /** Returns the branch of a transaction. All comparisons, including nested ones, are made before anything is changed. */
  #branch({ compare, success, failure }: TxnRequest): readonly RequestOp[] {
    return compare.every((one) => this.#holds(one)) ? success : failure;
  }

  /** Adds the operations that a transaction carries out to `chosen`, and returns that. */
  #chosen(request: TxnRequest, chosen: RequestOp[] = []): RequestOp[] {
    for (const op of this.#branch(request)) {
      if (op.type === 'txn') this.#chosen(op.request, chosen);
      else chosen.push(op);
    }
    return chosen;
  }

  #runTxn(request: TxnRequest, revision: () => number): string {
    const ops = this.#branch(request);
    const responses = ops.map((op) => this.#run(op));
    return answerText.txn(revision(), ops === request.success, responses);
  }

  #run(op: RequestOp): string {
    switch (op.type) {
      case 'put':
        return this.#putNow(op.request);
      case 'deleteRange':
        return this.delete(op.request);
      case 'range':
        return readAnswer(this.#history, op.request, {
          revision: this.revision,
          compactRevision: this.#before.compactRevision,
          keysOnlyHasLeases: this.#before.keysOnlyHasLeases,
        });
      case 'txn':
        return this.#runTxn(op.request, () => 0);
      case 'none':
        throw new Error('clients send no empty operation');
    }
  }

  /** Returns the error of the first operation that cannot be carried out. It refuses the whole transaction. */
  #refusal(ops: readonly RequestOp[]): string | null {
    const { revision, compactRevision } = this.#before;
    for (const op of ops) {
      if (op.type === 'range') {
        if (op.request.revision > revision) return answerText.error(rpcErrors.futureRevision.message);
        if (op.request.revision !== 0 && op.request.revision < compactRevision)
          return answerText.error(rpcErrors.compacted.message);
      } else if (op.type === 'put') {
        const { key, lease, ignoreValue, ignoreLease } = op.request;
        if ((ignoreValue || ignoreLease) && this.#history.at(textOf(key), revision) === null)
          return answerText.error(rpcErrors.keyNotFound.message);
        if (lease !== 0n && !this.#hasLease(lease)) return answerText.error(rpcErrors.leaseNotFound.message);
      }
    }
    return null;
  }

  /** Returns whether a comparison holds. A missing key has zeros as numbers, but no value with which anything could be compared. */
  #holds(compare: Compare): boolean {
    const found = this.#history.range(textOf(compare.key), textOf(compare.rangeEnd), this.#before.revision);
    if (found.length > 0) return found.every(({ version }) => passes(compare, version));
    return compare.target !== compareTarget.value && passes(compare, noVersion);
  }
}

const noVersion: KeyVersion = { value: '', createRevision: 0, modRevision: 0, version: 0, lease: 0n };

const comparedPart: Readonly<Record<number, (version: KeyVersion) => number | string | bigint>> = {
  [compareTarget.version]: ({ version }) => version,
  [compareTarget.create]: ({ createRevision }) => createRevision,
  [compareTarget.mod]: ({ modRevision }) => modRevision,
  [compareTarget.value]: ({ value }) => value,
  [compareTarget.lease]: ({ lease }) => lease,
};

function passes({ result, target, operand }: Compare, version: KeyVersion): boolean {
  const expected = operand.type === 'none' ? 0 : operand.type === 'value' ? textOf(operand.value) : operand.value;
  const found = comparedPart[target]?.(version);
  if (found === undefined) return false;
  if (result === compareResult.equal) return found === expected;
  if (result === compareResult.notEqual) return found !== expected;
  return result === compareResult.greater ? found > expected : found < expected;
}
