/**
 * Checks that no lease ended before its time, and that leases ended soon after it. For the second, the first line of the history must name the
 * election time-out, and there must be a line for each change of leader, because a new leader gives all leases their full time again.
 */

import { counted } from '../../../base/text/english.ts';
import type { Failed, Verdict } from '../verdict.ts';
import { witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { type LeaseLife, type LeaseRecord, leaseRecords } from './lease-records.ts';
import type { RevisionLedger } from './ledger.ts';
import { noOperation } from './revision-order.ts';
import { type Operations, operationFlag, stepType } from './tables.ts';

type LeaseRecords = ReadonlyMap<number, LeaseRecord>;

/** An answer or a message that shows that a lease had ended by `endedMs`. It is about one of `lives`. */
interface SeenEnd {
  readonly lease: number;
  readonly lives: readonly LeaseLife[];
  readonly endedMs: number;
  readonly operation: number;
  readonly message: number;
}

/** Returns null if the history has no leases. */
export function checkLeases(history: History, ledger: RevisionLedger): Verdict | null {
  const records = leaseRecords(history);
  if (records.size === 0) return null;
  const { electionTimeoutMs } = history.setting;
  // A leader refuses to renew a lease as soon as its time is over, which is before its keys go.
  const refusals = answersOf(history.operations, records, ({ refusal }) => refusal);
  const ends = endsOf(history, ledger, records);
  const failure = findEarly(history, [...refusals, ...ends]) ?? findPutAfterEnd(history, records, ends);
  if (failure !== null) return failure;
  const late = findLate(history, ledger, records, electionTimeoutMs ?? 0);
  if (late === null) return { type: 'passed', text: counted(records.size, 'lease') };
  if (electionTimeoutMs !== null) return late;
  const text =
    'a lease outlived its TTL, which an election may explain: add electionTimeoutMs to the first line, and a "leader" line for each new leader';
  return { type: 'undecided', text, isIncomplete: true };
}

/** Returns the acknowledged revocations, and the keys that went with their leases. */
function endsOf(
  { operations, messages }: History,
  { leaseEnds }: RevisionLedger,
  records: LeaseRecords,
): readonly SeenEnd[] {
  const revocations = answersOf(operations, records, ({ revocation }) => revocation);
  const deletions = leaseEnds.map(({ lease, writer, operation, message }) => {
    // Clients may have used the lease for the key at any time until the answer.
    const lives = records.get(lease)?.livesBetween(operations.callOf(writer), operations.returnOf(writer)) ?? [];
    const endedMs = operation === noOperation ? messages.timeOf(message) : operations.returnOf(operation);
    return { lease, lives, endedMs, operation, message };
  });
  return [...revocations, ...deletions];
}

/** Returns the ends that an operation shows, which `operationOf` picks from each life. */
function answersOf(operations: Operations, records: LeaseRecords, operationOf: (life: LeaseLife) => number): SeenEnd[] {
  return [...records].flatMap(([lease, { lives }]) =>
    lives.flatMap((life) => {
      const operation = operationOf(life);
      return operation === noOperation
        ? []
        : [{ lease, lives: [life], endedMs: operations.returnOf(operation), operation, message: noOperation }];
    }),
  );
}

function findEarly(history: History, ends: readonly SeenEnd[]): Failed | null {
  const { leases } = history;
  for (const { lease, lives, endedMs, operation, message } of ends) {
    const [life] = lives.toSorted((a, b) => a.untilMs - b.untilMs);
    if (life === undefined || endedMs >= life.untilMs) continue;
    const text = `lease ${leases.textOf(lease)} ended at least ${(life.untilMs - endedMs).toFixed(0)} ms before its TTL expired`;
    const witness = witnessOf(history, [life.lastRenewal, operation], [message]);
    return { type: 'failed', code: 'lease-ended-early', text, witness };
  }
  return null;
}

/** Finds a put that succeeded with a lease whose end a client had seen before. */
function findPutAfterEnd(history: History, records: LeaseRecords, ends: readonly SeenEnd[]): Failed | null {
  const { operations, steps, leases, unknownGrantMs } = history;
  const firstEnds = new Map<LeaseLife | undefined, SeenEnd>();
  for (const end of ends) {
    const [life, other] = end.lives;
    // If the history lacks this grant, it may lack a later one too.
    if (life === undefined || other !== undefined || life.callMs < 0) continue;
    if (end.endedMs < (firstEnds.get(life)?.endedMs ?? Number.POSITIVE_INFINITY)) firstEnds.set(life, end);
  }
  for (let operation = 0; operation < operations.count; operation++) {
    const [callMs, returnMs] = [operations.callOf(operation), operations.returnOf(operation)];
    // This also leaves out puts without an answer, which never return.
    if (returnMs >= unknownGrantMs) continue;
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
      if (steps.typeOf(step) !== stepType.put) continue;
      const lease = steps.amountOf(step);
      const [life, other] = records.get(lease)?.livesBetween(callMs, returnMs) ?? [];
      const end = other === undefined ? firstEnds.get(life) : undefined;
      if (end === undefined || end.endedMs >= callMs) continue;
      const text = `lease ${leases.textOf(lease)} got a key after it had ended`;
      const witness = witnessOf(history, [end.operation, operation], [end.message]);
      return { type: 'failed', code: 'lease-ended-late', text, witness };
    }
  }
  return null;
}

/** How long a lease may live after its time, in addition to an election time-out. Leaders look for ended leases twice a second. */
const revocationMs = 2000;
/** Leaders end 1000 leases a second, and new ones let those that they have found end at this rate. */
const revocationsPerMs = 0.75;

/**
 * How long a leader waits until it tries again to end a lease, in addition to two election time-outs. An alarm can make the cluster refuse this,
 * as it refuses writes (etcd server/config/config.go, ReqTimeout).
 */
const retryMs = 5000;

/** Returns when a client was last told before `ms` that a write had failed, or -Infinity. */
function lastRefusalMs({ refusalMs }: History, ms: number): number {
  return refusalMs.reduce((last, one) => (one < ms ? Math.max(last, one) : last), Number.NEGATIVE_INFINITY);
}

/**
 * Whether a write was asked for and acknowledged between these times. While there is no quorum, or a disk hangs, leases cannot end. But what
 * comes after their end in the log is not acknowledged before it.
 */
function hasWritten({ operations }: History, fromMs: number, toMs: number): boolean {
  for (let operation = 0; operation < operations.count; operation++) {
    const isAcknowledged =
      operations.has(operation, operationFlag.write) && !operations.has(operation, operationFlag.unknown);
    if (isAcknowledged && operations.callOf(operation) >= fromMs && operations.returnOf(operation) <= toMs) return true;
  }
  return false;
}

function findLate(
  history: History,
  { leaseSightings }: RevisionLedger,
  records: LeaseRecords,
  electionTimeoutMs: number,
): Failed | null {
  const { operations, leases, leaderMs } = history;
  const timeoutMs = electionTimeoutMs + revocationMs + records.size / revocationsPerMs;
  for (const [lease, sighting] of leaseSightings) {
    const record = records.get(lease);
    if (record === undefined) continue;
    const seenMs = operations.callOf(sighting);
    let renewedMs = Number.NEGATIVE_INFINITY;
    for (const renewal of record.renewals)
      if (operations.callOf(renewal) < seenMs) renewedMs = Math.max(renewedMs, operations.returnOf(renewal));
    if (renewedMs === Number.NEGATIVE_INFINITY) continue;
    for (const ms of leaderMs) if (ms < seenMs) renewedMs = Math.max(renewedMs, ms);
    if (seenMs <= renewedMs + record.ttlMs + timeoutMs) continue;
    const retriedMs = lastRefusalMs(history, seenMs) + retryMs + 2 * electionTimeoutMs;
    const endMs = Math.max(renewedMs + record.ttlMs, retriedMs) + timeoutMs;
    const lateMs = seenMs - endMs;
    if (lateMs <= 0 || !hasWritten(history, endMs, seenMs)) continue;
    const text = `lease ${leases.textOf(lease)} still lived ${lateMs.toFixed(0)} ms after its latest possible expiry`;
    return {
      type: 'failed',
      code: 'lease-ended-late',
      text,
      witness: witnessOf(history, [record.lives.at(-1)?.lastRenewal ?? noOperation, sighting]),
    };
  }
  return null;
}
