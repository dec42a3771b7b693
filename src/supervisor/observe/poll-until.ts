/** The loop of everybody who waits for a run to reach some state. */
import type { Result } from '../../base/result.ts';

export interface Polling {
  readonly timeoutMs: number;
  /** Resolves when it is time for the next poll. */
  pause(): Promise<unknown>;
  /** Ends the wait early, like a timeout. */
  readonly signal?: AbortSignal;
  /** The clock of the timeout. The default is `performance.now`. */
  readonly nowMs?: () => number;
}

/** Calls `poll` until it succeeds, and at least once. Resolves to its last error when the time is up. */
export async function pollUntil<T, E>(
  poll: () => Promise<Result<T, E>>,
  { timeoutMs, pause, signal, nowMs = () => performance.now() }: Polling,
): Promise<Result<T, E>> {
  const endMs = nowMs() + timeoutMs;
  for (;;) {
    const polled = await poll();
    if (polled.ok || nowMs() >= endMs || signal?.aborted === true) return polled;
    await pause();
  }
}
