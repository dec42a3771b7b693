/**
 * Checks that no lease ended before its time, and that leases ended soon after it. For the second, the first line of the history must name the
 * election time-out, and there must be a line for each change of leader, because a new leader gives all leases their full time again.
 */
import { counted, witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { type LeaseRecord, leaseRecords } from './lease-records.ts';
import type { Ledger } from './ledger.ts';
import { nobody } from './revision-order.ts';
import { operationFlag } from './tables.ts';
import type { Failed, Verdict } from './verdict.ts';

type LeaseRecords = ReadonlyMap<number, LeaseRecord>;

/** Returns null if the history has no leases. */
export function checkLeases(history: History, ledger: Ledger): Verdict | null {
  const records = leaseRecords(history);
  if (records.size === 0) return null;
  const failure = findEarly(history, ledger, records) ?? findLate(history, ledger, records);
  if (failure !== null) return failure;
  const text = counted(records.size, 'lease');
  if (history.setting.electionTimeoutMs !== null) return { type: 'passed', text };
  const missing = 'to check that leases end in time, add electionTimeoutMs to the first line';
  return { type: 'passed', text: `${text} (${missing})`, isIncomplete: true };
}

function findEarly(history: History, { leaseEnds }: Ledger, records: LeaseRecords): Failed | null {
  const { operations, messages, leases } = history;
  const ends = [
    ...refusalsOf(records),
    ...leaseEnds.map(({ lease, writer, ...end }) => {
      // Clients may have used the lease for the key at any time until the answer.
      const [fromMs, toMs] = [operations.callOf(writer), operations.returnOf(writer)];
      return { ...end, lease, lives: records.get(lease)?.livesBetween(fromMs, toMs) ?? [] };
    }),
  ];
  for (const { lease, lives, operation, message } of ends) {
    const endedMs = operation === nobody ? messages.timeOf(message) : operations.returnOf(operation);
    const [life] = lives.toSorted((a, b) => a.untilMs - b.untilMs);
    if (life === undefined || endedMs >= life.untilMs) continue;
    const text = `lease ${leases.textOf(lease)} ended at least ${(life.untilMs - endedMs).toFixed(0)} ms before its time`;
    const witness = witnessOf(history, [life.lastRenewal, operation], [message]);
    return { type: 'failed', code: 'lease-ended-early', text, witness };
  }
  return null;
}

/** Returns the renewals that were refused because their lease had ended. */
function refusalsOf(records: LeaseRecords) {
  return [...records].flatMap(([lease, { lives }]) =>
    lives.flatMap((life) =>
      life.refusal === nobody ? [] : [{ lease, lives: [life], operation: life.refusal, message: nobody }],
    ),
  );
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

function findLate(history: History, { leaseSightings }: Ledger, records: LeaseRecords): Failed | null {
  const { operations, leases, leaderMs, setting } = history;
  if (setting.electionTimeoutMs === null) return null;
  const timeoutMs = setting.electionTimeoutMs + revocationMs + records.size / revocationsPerMs;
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
    const retriedMs = lastRefusalMs(history, seenMs) + retryMs + 2 * setting.electionTimeoutMs;
    const endMs = Math.max(renewedMs + record.ttlMs, retriedMs) + timeoutMs;
    const lateMs = seenMs - endMs;
    if (lateMs <= 0 || !hasWritten(history, endMs, seenMs)) continue;
    const text = `lease ${leases.textOf(lease)} still lived ${lateMs.toFixed(0)} ms after it should have ended at the latest`;
    return {
      type: 'failed',
      code: 'lease-ended-late',
      text,
      witness: witnessOf(history, [record.lives.at(-1)?.lastRenewal ?? nobody, sighting]),
    };
  }
  return null;
}
