/** The loop of everybody who waits for a state that nothing announces. */

import type { Clock } from '../ports.ts';
import { pause as sleep } from './pause.ts';

export interface Polling {
  readonly timeoutMs: number;
  /** Ends the wait early, like a timeout. */
  readonly signal?: AbortSignal;
  /** Resolves when it is time for the next poll. The default waits for `pollMs`. */
  readonly pause?: () => Promise<unknown>;
  /** Replaces Node's clock and timers. */
  readonly clock?: Clock;
  /** The time that the timeout is measured in. The default is that of the clock. */
  readonly nowMs?: () => number;
}

const pollMs = 20;

/** Calls `poll` at least once, and until it returns true or a Result that is ok. Resolves to what it has returned last. */
export async function pollUntil<T extends boolean | { readonly ok: boolean }>(
  poll: () => T | Promise<T>,
  {
    timeoutMs,
    signal = new AbortController().signal,
    clock,
    pause = () => sleep(pollMs, signal, clock),
    nowMs = () => clock?.monotonicMs() ?? performance.now(),
  }: Polling,
): Promise<T> {
  const endMs = nowMs() + timeoutMs;
  for (;;) {
    const polled = await poll();
    if ((typeof polled === 'boolean' ? polled : polled.ok) || nowMs() >= endMs || signal.aborted) return polled;
    await pause();
  }
}
