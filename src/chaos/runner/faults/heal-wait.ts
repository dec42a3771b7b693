/**
 * Keeps a fault without `for` until the checks have recovered under it, or have missed their limits. Otherwise the heal
 * would end their gaps, and a system that never fails over would pass. Pure.
 */

import type { FaultRecord } from './timeline.ts';
import { type GapJudge, isLasting, isMeantToStop } from './under-fault.ts';

/** A check's time without a leader, an acknowledged write or a good response, which may not have begun yet. */
export interface AwaitedGap {
  /** What the user's file calls the check, such as `writeGap` or `probe page`. */
  readonly name: string;
  /** Whether the check has recovered, or has missed its limit. Becomes true within a bounded time. */
  isOver(): boolean;
}

export interface PendingHeal {
  /** When the last of the active faults began, on the clock of the run. */
  readonly lastFaultMs: number;
  /** The ids of the faults in this heal that slow or drop traffic. They end before any wait: under them, nothing may be able to recover. */
  readonly slowing: readonly string[];
  /** Whether `judge` demands recovery while one of the faults in this heal is still active. */
  isNeedless(judge: GapJudge): boolean;
}

/** Is called before each heal. Returns the gaps for which the heal must wait. */
export type GapSource = (heal: PendingHeal) => readonly AwaitedGap[];

/** A gap is kept this much beyond its limit, because the wait and the check measure it from slightly different moments. */
export const beyondLimitMs = 250;

/** Returns null if the heal ends no fault without `for`, or if an active fault is meant to stop the cluster. */
export function pendingHeal(records: readonly FaultRecord[], ids: readonly string[] | 'all'): PendingHeal | null {
  const active = records.filter((record) => record.heal === null && isLasting(record));
  const faults = active.map(({ fault }) => fault);
  const held = faults.filter(({ id, healsMs }) => healsMs === null && (ids === 'all' || ids.includes(id)));
  if (held.length === 0 || active.some(isMeantToStop)) return null;
  // A fault that is healed alone is itself the one under test.
  const slowing = held.some(({ harm }) => harm !== 'slows') ? held.filter(({ harm }) => harm === 'slows') : [];
  return {
    lastFaultMs: Math.max(...active.map(({ fromMs }) => fromMs)),
    slowing: slowing.map(({ id }) => id),
    isNeedless: (judge) => held.some((fault) => !slowing.includes(fault) && judge(fault, faults)),
  };
}
