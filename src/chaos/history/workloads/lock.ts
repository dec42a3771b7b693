/** Checks a lock: it has one holder at a time, and each holder gets a higher fencing token than those before it. */

import type { Verdict } from '../verdict.ts';
import { failed, keyText, undecided } from './describe.ts';
import { hasChanged, type KeyHistory, type Objections, type Operation } from './history.ts';
import { Sweep, sortedBy } from './sweep.ts';

/** A client holds a lock from the response to its acquire until it first tries to release it. */
interface Holding {
  readonly acquire: Operation;
  readonly release: Operation | undefined;
  /** The lock was not passed on before this time. */
  readonly untilMs: number;
}

export function checkLock({ key, operations, allow }: KeyHistory): Objections {
  const holdings = holdingsOf(operations);
  const fenced = holdings.filter(({ acquire }) => acquire.answer !== true);
  if (allow.includes('expired')) {
    const moments = fenced.map(({ acquire }) => ({ acquire, release: undefined, untilMs: acquire.callMs }));
    const unfenced =
      fenced.length < holdings.length
        ? undecided('a lock that may expire needs fencing tokens: return one from acquire')
        : null;
    return { 'fencing tokens': wrongToken(key, moments) ?? unfenced };
  }
  return {
    'one holder': twoHolders(key, holdings),
    ...(fenced.length > 0 && { 'fencing tokens': wrongToken(key, fenced) }),
  };
}

/** Returns the acquires of the steps that were rightly refused. They show that the store is available. */
export function refusalsWhileHeld(operations: readonly Operation[]): readonly Operation[] {
  const holders = new Map<string, unknown>();
  return operations.filter((operation) => {
    const { type, key, value, answer, phase } = operation;
    if (type === 'acquire' && hasChanged(operation)) holders.set(key, value);
    if (type === 'release' && holders.get(key) === value) holders.delete(key);
    return phase === 'steps' && answer === false && holders.has(key);
  });
}

/** Returns them in the order in which they began. */
function holdingsOf(operations: readonly Operation[]): readonly Holding[] {
  const nextRelease = new Map<unknown, Operation>();
  const holdings: Holding[] = [];
  for (const operation of operations.toReversed()) {
    if (operation.type === 'release') nextRelease.set(operation.value, operation);
    const release = nextRelease.get(operation.value);
    if (hasChanged(operation)) holdings.push({ acquire: operation, release, untilMs: release?.callMs ?? Infinity });
  }
  return sortedBy(
    sortedBy(holdings, ({ untilMs }) => untilMs),
    ({ acquire }) => acquire.returnMs,
  );
}

function twoHolders(key: string, holdings: readonly Holding[]): Verdict | null {
  for (const [at, { acquire }] of holdings.entries()) {
    const before = holdings[at - 1];
    if (before === undefined || acquire.returnMs >= before.untilMs) continue;
    const heldSeconds = Math.floor((acquire.returnMs - before.acquire.returnMs) / 1_000);
    const hint =
      heldSeconds === 0 ? '' : ` (if the lock expires after about ${heldSeconds} s, set load.hold or allow: [expired])`;
    return failed('lock-shared', `${keyText(key)} had two holders${hint}`, [before.acquire, acquire, before.release]);
  }
  return null;
}

function wrongToken(key: string, holdings: readonly Holding[]): Verdict | null {
  const tokenOf = ({ acquire }: Holding) => BigInt(String(acquire.answer));
  for (const [token, [first, second]] of Map.groupBy(holdings, tokenOf))
    if (second !== undefined)
      return failed('lock-fencing', `two holders of ${keyText(key)} got token ${token}`, [
        first?.acquire,
        second.acquire,
      ]);
  const granted = new Sweep(holdings, ({ acquire }) => acquire.returnMs);
  let highest: Holding | undefined;
  for (const holding of sortedBy(holdings, ({ untilMs }) => untilMs)) {
    granted.before(holding.untilMs, (other) => {
      if (highest === undefined || tokenOf(other) > tokenOf(highest)) highest = other;
    });
    if (highest === undefined || tokenOf(highest) <= tokenOf(holding)) continue;
    const text = `${keyText(key)} was held with token ${tokenOf(holding)} after ${tokenOf(highest)} had been given out`;
    return failed('lock-fencing', text, [highest.acquire, holding.acquire, holding.release]);
  }
  return null;
}
