/** Decides how long a run goes on after its last step, so that its last faults can do their harm. Pure. */

import { type Injection, isInjection, kindOf } from '../../faults/table.ts';
import type { Scenario, Step } from './scenario.ts';

/** A last fault without `for` is kept this much longer than a probe may be down, and at most for `holdMaxMs`. */
const beyondMs = 3_000;
const holdMaxMs = 60_000;
/**
 * No write succeeds during `stale-primary`, and the fault's harm shows after the heal. So the fault is kept only until
 * clients have connected again.
 */
export const staleWindowMs = 3_000;
/** Most clients try to connect again within the first of these times. */
export const settleMinMs = 5_000;
const settleMaxMs = 30_000;

export interface OpenFault {
  readonly line: number;
  readonly command: Injection;
}

/** Returns the faults that can be the last step, and have no time. */
export function openFaults(steps: readonly Step[]): readonly OpenFault[] {
  return steps.slice(-1).flatMap(({ action, line }) => {
    if (action.type === 'sequence') return [];
    if (action.type === 'repeat') return openFaults(action.steps);
    if ('steps' in action) return action.steps.flatMap((step) => openFaults([step]));
    if (action.type !== 'fault' || action.time !== null) return [];
    const { command } = action;
    // A cut-after has done its work with the first reset.
    return isInjection(command) && kindOf(command).lasts && command.type !== 'cut-after' ? [{ line, command }] : [];
  });
}

/**
 * Returns how long to wait before the heal, so that the probes can exceed their limits. `active` are the types of the active faults that have
 * no time. A fault that ends a process is not kept, because the new start tests something by itself.
 */
export function holdMs({ steps, probes }: Pick<Scenario, 'steps' | 'probes'>, active: readonly string[]): number {
  const isKept = ({ command }: OpenFault) => active.includes(command.type) && !kindOf(command).keepsDown?.(command);
  const kept = openFaults(steps).filter(isKept);
  if (kept.length === 0) return 0;
  if (kept.every(({ command }) => command.type === 'stale-primary')) return staleWindowMs;
  const times = probes.map((probe) =>
    probe.type === 'polled' ? (probe.limits.outageMs ?? probe.timeoutMs) + probe.everyMs + beyondMs : 0,
  );
  return Math.min(holdMaxMs, Math.max(0, ...times));
}

/**
 * Returns until when the application is watched after these faults. `settleMs` is what the scenario asks for. `backOffMs` is how long a
 * client may wait after a fault before it tries again, as far as that cannot be observed.
 */
export function settledAtMs(
  faults: readonly { readonly toMs: number; readonly backOffMs?: number }[],
  settleMs: number | null,
): number {
  const endsMs = faults.map(
    ({ toMs, backOffMs = 0 }) => toMs + (settleMs ?? Math.max(settleMinMs, Math.min(backOffMs, settleMaxMs))),
  );
  return endsMs.reduce((lastMs, endMs) => Math.max(lastMs, endMs), 0);
}
