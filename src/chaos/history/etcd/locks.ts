/**
 * Checks locks. A lock belongs to a client until it unlocks, or until its lease ends; those who wait get it in the order in which they came. Each
 * holder is known by the create revision of its key, which must grow from one to the next, so that it can fence off earlier holders.
 */

import { counted } from '../../../base/text/english.ts';
import type { Failed, FailureCode, Verdict } from '../verdict.ts';
import { witnessOf } from './describe.ts';
import type { History } from './history.ts';
import { leaseRecords } from './lease-records.ts';
import { noOperation } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';

interface Holder {
  readonly operation: number;
  readonly createRevision: number;
  /** 0 if the history does not name it. */
  readonly lease: number;
  readonly callMs: number;
  readonly returnMs: number;
  /** Until when no other client may have had the lock. */
  readonly untilMs: number;
  /** Until when the client had the lock, if its lease did not end before. 0 if the history tells how long the lease lived. */
  readonly doubtfulMs: number;
  /** When a client had been told that the lock is free again. */
  readonly freedMs: number;
}

/** An unlock that did not happen. */
const never = { callMs: Number.POSITIVE_INFINITY, returnMs: Number.POSITIVE_INFINITY };

/** Returns null if nobody took a lock. */
export function checkLocks(history: History): Verdict | null {
  const locks = holdersOf(history);
  let holders = 0;
  for (const [lock, ofLock] of locks) {
    const failure = checkHolders(history, history.locks.textOf(lock), ofLock);
    if (failure !== null) return failure;
    holders += ofLock.length;
  }
  if (holders === 0) return null;
  for (const [lock, ofLock] of locks) {
    const doubtful = findDoubtful(ofLock);
    if (doubtful !== null) return unchecked(history, lock, doubtful);
  }
  return { type: 'passed', text: `${counted(holders, 'holder')} of ${counted(locks.size, 'lock')}` };
}

/** `holders` are in the order of their create revisions, which is that of their places in the queue. */
function checkHolders(history: History, lock: string, holders: readonly Holder[]): Failed | null {
  const fail = (code: FailureCode, text: string, first: Holder, other: Holder): Failed => {
    const witness = witnessOf(history, [first.operation, other.operation]);
    return { type: 'failed', code, text: `lock ${lock} ${text}`, witness };
  };
  let first: Holder | null = null;
  for (const holder of holders.toReversed()) {
    if (first !== null && first.returnMs < holder.callMs)
      return fail(
        'lock-fencing',
        'was given to a client with a lower create revision than an earlier holder',
        first,
        holder,
      );
    if (first === null || holder.returnMs < first.returnMs) first = holder;
  }
  let longest: Holder | null = null;
  let last: Holder | null = null;
  for (const holder of holders) {
    const isSameKey = last?.createRevision === holder.createRevision;
    // A client that asks again for the lock that it has gets it at once.
    if (isSameKey && last?.lease === holder.lease && holder.lease !== 0 && holder.callMs <= holder.freedMs) continue;
    if (last !== null && isSameKey)
      return fail('lock-fencing', `had two holders with create revision ${holder.createRevision}`, last, holder);
    last = holder;
    if (longest !== null && holder.returnMs < longest.untilMs) {
      return longest.returnMs > holder.returnMs
        ? fail('lock-order', 'was given to a client before another one that came first', longest, holder)
        : fail('lock-shared', 'was given to a client while another one held it', longest, holder);
    }
    if (longest === null || holder.untilMs > longest.untilMs) longest = holder;
  }
  return null;
}

/** Returns a holder that may still have had the lock when another client got it. */
function findDoubtful(holders: readonly Holder[]): Holder | null {
  let longest: Holder | null = null;
  for (const holder of holders) {
    const isOther = longest?.createRevision !== holder.createRevision;
    if (longest !== null && isOther && holder.returnMs < longest.doubtfulMs) return longest;
    if (longest === null || holder.doubtfulMs > longest.doubtfulMs) longest = holder;
  }
  return null;
}

/** Nothing is wrong with what is known, but the history does not tell how long the holder had the lock. */
function unchecked({ locks, leases, operations }: History, lock: number, { lease, operation }: Holder): Verdict {
  const missing =
    lease === 0
      ? `the "lease" in line ${operations.lineOf(operation)}, and a "grant" line for it`
      : `a "grant" line for each lease, such as ${leases.textOf(lease)}`;
  const text = `could not check whether lock ${locks.textOf(lock)} had two holders at a time: add ${missing}`;
  return { type: 'undecided', text, isIncomplete: true };
}

function holdersOf(history: History): ReadonlyMap<number, readonly Holder[]> {
  const { operations, steps } = history;
  const records = leaseRecords(history);
  const unlocks = new Map<string, { readonly callMs: number; readonly returnMs: number }>();
  const holders = new Map<number, Holder[]>();
  for (let operation = 0; operation < operations.count; operation++) {
    const step = operations.firstStepOf(operation);
    if (steps.typeOf(step) !== stepType.unlock) continue;
    const name = `${steps.subjectOf(step)} ${steps.amountOf(step)}`;
    const { callMs, returnMs } = unlocks.get(name) ?? never;
    unlocks.set(name, {
      callMs: Math.min(callMs, operations.callOf(operation)),
      returnMs: Math.min(returnMs, operations.returnOf(operation)),
    });
  }
  for (let operation = 0; operation < operations.count; operation++) {
    const step = operations.firstStepOf(operation);
    if (steps.typeOf(step) !== stepType.lock || operations.has(operation, operationFlag.unknown)) continue;
    const lock = steps.subjectOf(step);
    const createRevision = steps.amountOf(step);
    const [callMs, returnMs] = [operations.callOf(operation), operations.returnOf(operation)];
    const lives = records.get(steps.valueOf(step))?.livesBetween(callMs, returnMs) ?? [];
    const isKnown = lives.length > 0 && lives.every(({ lastRenewal }) => lastRenewal !== noOperation);
    const unlock = unlocks.get(`${lock} ${createRevision}`) ?? never;
    const ofLock = holders.get(lock) ?? [];
    holders.set(lock, ofLock);
    ofLock.push({
      operation,
      createRevision,
      lease: steps.valueOf(step),
      callMs,
      returnMs,
      untilMs: isKnown ? Math.min(unlock.callMs, ...lives.map(({ untilMs }) => untilMs)) : 0,
      doubtfulMs: isKnown ? 0 : Math.min(unlock.callMs, ...lives.map(({ revokedMs }) => revokedMs)),
      freedMs: unlock.returnMs,
    });
  }
  for (const ofLock of holders.values())
    ofLock.sort((a, b) => a.createRevision - b.createRevision || a.callMs - b.callMs);
  return holders;
}
