/** Completes the plan of a load with default values. Pure. */
import type { LoadPlan } from './api.ts';

/** What clients do by default. It is enough to find lost writes, stale reads and missing events. */
export const defaultLoad: Partial<LoadPlan> = { puts: 50, gets: 50, txns: 10, watchers: 2 };

/** A plan without any of these does nothing. */
export const operations = ['puts', 'gets', 'deletes', 'swaps', 'txns', 'leases', 'locks', 'watchers'] as const;

const nothing: LoadPlan = {
  puts: 0,
  gets: 0,
  deletes: 0,
  swaps: 0,
  txns: 0,
  leases: 0,
  locks: 0,
  compactions: 0,
  watchers: 0,
  clients: 8,
  keys: 20,
  valueBytes: 16,
  timeoutMs: 2_000,
};

/** Returns the plan without the operations that are not named. Fields that are undefined count as not there. */
export function loadPlan(rates: { readonly [Field in keyof LoadPlan]?: number | undefined }): LoadPlan {
  const given = Object.entries(rates).filter(([, value]) => value !== undefined);
  return { ...nothing, ...Object.fromEntries(given) };
}
