/** Limits how long a caller waits for a piece of work. */

import type { Clock } from '../ports.ts';
import { timerMsMax } from '../ports.ts';
import { err, type Result } from '../result.ts';
import { messageOf } from '../thrown.ts';
import { timers } from './pause.ts';

/**
 * Resolves to the result of `work`, or to the reason why there is none: it has thrown, the time is up, or `signal` has aborted. In the last
 * two cases `limit` aborts, and the work should stop. Never rejects.
 *
 * This avoids AbortSignal.any, which leaves something behind on a `signal` that lives long.
 */
export function withDeadline<T>(
  timeoutMs: number,
  signal: AbortSignal | null,
  work: (limit: AbortSignal) => Promise<Result<T, string>>,
  clock: Pick<Clock, 'after'> = timers,
): Promise<Result<T, string>> {
  return new Promise((resolve) => {
    const limit = new AbortController();
    const finish = (result: Result<T, string>) => {
      timer.cancel();
      signal?.removeEventListener('abort', cancel);
      resolve(result);
    };
    const giveUp = (reason: string) => {
      finish(err(reason));
      limit.abort();
    };
    const cancel = () => giveUp('called off');
    const late = `no answer within ${Math.round(timeoutMs) / 1000} s`;
    const timer = clock.after(Math.max(0, Math.min(timeoutMs, timerMsMax)), () => giveUp(late));
    if (signal?.aborted === true) return cancel();
    signal?.addEventListener('abort', cancel);
    const start = async () => work(limit.signal);
    start().then(finish, (error) => finish(err(messageOf(error))));
  });
}
