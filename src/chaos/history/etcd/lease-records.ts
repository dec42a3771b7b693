/** What clients did with each lease, and how long it must therefore have lived. */

import { bisect } from '../../../base/algorithms/bisect.ts';
import { sortedPlaces } from '../sort-numbers.ts';
import type { History } from './history.ts';
import { noOperation } from './revision-order.ts';
import { stepType } from './tables.ts';

/** Returns the records by the numbers of their leases. */
export function leaseRecords(history: History): ReadonlyMap<number, LeaseRecord> {
  const { operations, steps } = history;
  const records = new Map<number, LeaseRecord>();
  const sorted = leaseOperations(history);
  for (const operation of sorted) {
    const step = operations.firstStepOf(operation);
    const record = records.get(steps.subjectOf(step)) ?? new LeaseRecord();
    records.set(steps.subjectOf(step), record);
    if (steps.typeOf(step) === stepType.grant) record.grant(renewalOf(history, operation));
  }
  for (const operation of sorted) {
    const step = operations.firstStepOf(operation);
    const record = records.get(steps.subjectOf(step));
    const renewal = renewalOf(history, operation);
    if (steps.typeOf(step) === stepType.revoke) record?.revoke(renewal);
    else if (steps.typeOf(step) === stepType.keepAlive) record?.renew(renewal);
  }
  return records;
}

/** A grant, a renewal or a revocation. */
interface Renewal {
  readonly operation: number;
  readonly callMs: number;
  /** Infinity without an answer. */
  readonly returnMs: number;
  /** 0 if the lease had ended, or is revoked. */
  readonly ttlMs: number;
}

function renewalOf({ operations, steps }: History, operation: number): Renewal {
  const ttlMs = steps.amountOf(operations.firstStepOf(operation)) * 1000;
  return { operation, callMs: operations.callOf(operation), returnMs: operations.returnOf(operation), ttlMs };
}

/** Returns the operations on leases in the order of their calls. */
function leaseOperations({ operations, steps }: History): readonly number[] {
  const found: number[] = [];
  for (let operation = 0; operation < operations.count; operation++) {
    const type = steps.typeOf(operations.firstStepOf(operation));
    if (type === stepType.grant || type === stepType.keepAlive || type === stepType.revoke) found.push(operation);
  }
  const places = sortedPlaces(Float64Array.from(found, (operation) => operations.callOf(operation)));
  return Array.from(places, (place) => found[place] ?? noOperation);
}

/** A lease from its grant until the next one with the same id. Clients may choose ids, and use one again when its lease has ended. */
export class LeaseLife {
  /** When the grant began and was answered. Both are -Infinity if the history lacks the grant. */
  readonly callMs: number;
  readonly returnMs: number;
  /** The last renewal, or the grant. `noOperation` if it is not known how long the lease lived. */
  lastRenewal = noOperation;
  /** The first renewal that was refused, because the lease had ended. `noOperation` if there was none. */
  refusal = noOperation;
  /** When a client first asked to revoke the lease. */
  revokedMs = Number.POSITIVE_INFINITY;
  /** The first revocation that succeeded and cannot have been about another life. `noOperation` if there was none. */
  revocation = noOperation;
  #endMs = 0;

  constructor(callMs: number, returnMs: number) {
    this.callMs = callMs;
    this.returnMs = returnMs;
  }

  /** The lease lived at least until then. */
  get untilMs(): number {
    return Math.min(this.#endMs, this.revokedMs);
  }

  /** Must be called in the order of the renewals' calls. */
  renew({ operation, callMs, ttlMs }: Renewal): void {
    // If a lease that had ended lives again, somebody has granted it again without getting an answer.
    if (this.refusal !== noOperation) return;
    if (ttlMs === 0) this.refusal = operation;
    // The leader counted the time from some moment between the request and the answer. So it counts from the request here.
    else if (callMs + ttlMs > this.#endMs) {
      this.#endMs = callMs + ttlMs;
      this.lastRenewal = operation;
    }
  }
}

export class LeaseRecord {
  /** In the order of time. */
  readonly lives: LeaseLife[] = [];
  /** Grants and renewals, also those without an answer. */
  readonly renewals: number[] = [];
  /** The longest time to live that a client was told, in milliseconds. */
  ttlMs = 0;

  /** Must be called for all grants, in the order of their calls, before anything else. */
  grant(renewal: Renewal): void {
    const life = new LeaseLife(renewal.callMs, renewal.returnMs);
    this.lives.push(life);
    this.#note(renewal);
    life.renew(renewal);
  }

  renew(renewal: Renewal): void {
    const isUnknown = renewal.returnMs === Number.POSITIVE_INFINITY;
    if (isUnknown || renewal.ttlMs > 0) this.#note(renewal);
    if (isUnknown) return;
    const [life, other] = this.#livesDuring(renewal);
    if (other === undefined) life?.renew(renewal);
  }

  revoke(revocation: Renewal): void {
    const lives = this.#livesDuring(revocation);
    for (const life of lives) {
      life.revokedMs = Math.min(life.revokedMs, revocation.callMs);
      const isCertain = lives.length === 1 && revocation.returnMs < Number.POSITIVE_INFINITY;
      if (isCertain && life.revocation === noOperation) life.revocation = revocation.operation;
    }
  }

  /** Returns the lives in which a client may have used the lease between two times. */
  livesBetween(fromMs: number, toMs: number): readonly LeaseLife[] {
    const end = bisect(0, this.lives.length, (at) => (this.lives[at] as LeaseLife).callMs <= toMs);
    let first = end;
    // A life ends at the latest when the next one has begun.
    while (first > 0 && (this.lives[first]?.returnMs ?? Number.POSITIVE_INFINITY) > fromMs) first--;
    return this.lives.slice(first, end);
  }

  /** Returns the lives that an operation may have been about. There was one before the first grant if somebody used it. */
  #livesDuring({ callMs, returnMs }: Renewal): readonly LeaseLife[] {
    if (callMs < (this.lives[0]?.callMs ?? Number.POSITIVE_INFINITY))
      this.lives.unshift(new LeaseLife(Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY));
    return this.livesBetween(callMs, returnMs);
  }

  #note({ operation, ttlMs }: Renewal): void {
    this.renewals.push(operation);
    this.ttlMs = Math.max(this.ttlMs, ttlMs);
  }
}
