/** How long a caller waits for a call: until a deadline, and until it aborts its signal. One limit covers all attempts of a call. */
import { type Clock, type Timer, timerMsMax } from '../../base/ports.ts';
import { err, type Result } from '../../base/result.ts';
import { type CallFailure, cancelledFailure, deadlineFailure } from './call-failure.ts';
import { listenForAbort } from './stop-signal.ts';

export interface LimitOptions {
  /** Null waits for ever. A longer time than `timerMsMax` is cut to that. */
  readonly timeoutMs?: number | null;
  readonly signal?: AbortSignal | null;
}

export class CallLimit {
  readonly #clock: Clock;
  readonly #deadlineMs: number | null;
  readonly #timer: Timer | null;
  readonly #signal: AbortSignal | null;
  readonly #listeners = new Set<(failure: CallFailure) => void>();
  readonly #abort = () => this.#end(cancelledFailure());
  #ended: CallFailure | null = null;

  /** The owner must release the limit when the call has ended. */
  constructor(clock: Clock, { timeoutMs = null, signal = null }: LimitOptions) {
    const limitMs = timeoutMs === null ? null : Math.min(timeoutMs, timerMsMax);
    this.#clock = clock;
    this.#deadlineMs = limitMs === null ? null : clock.monotonicMs() + limitMs;
    this.#timer = limitMs === null ? null : clock.after(limitMs, () => this.#end(deadlineFailure()));
    this.#signal = signal;
    if (signal?.aborted === true) this.#abort();
    else if (signal !== null) listenForAbort(signal, this.#abort);
  }

  /** Why the caller has stopped waiting, or null while it waits. */
  get ended(): CallFailure | null {
    return this.#ended;
  }

  /** The time that is left, or null without a deadline. */
  get remainingMs(): number | null {
    return this.#deadlineMs === null ? null : Math.max(0, this.#deadlineMs - this.#clock.monotonicMs());
  }

  /** Calls back once when the caller stops waiting, but never during this call. The returned function removes the listener. */
  onEnd(listener: (failure: CallFailure) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves after this time, or as soon as the caller stops waiting. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#ended !== null || ms <= 0) return resolve();
      const timer = this.#clock.after(ms, () => {
        stop();
        resolve();
      });
      const stop = this.onEnd(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** Resolves to the result. If the caller stops waiting first, resolves to the reason, and the work continues. */
  within<T>(work: Promise<Result<T, CallFailure>>): Promise<Result<T, CallFailure>> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== null) return resolve(err(this.#ended));
      const stop = this.onEnd((failure) => resolve(err(failure)));
      work.then(resolve, reject).finally(stop);
    });
  }

  release(): void {
    this.#timer?.cancel();
    this.#signal?.removeEventListener('abort', this.#abort);
    this.#listeners.clear();
  }

  #end(failure: CallFailure): void {
    if (this.#ended !== null) return;
    this.#ended = failure;
    const listeners = [...this.#listeners];
    this.release();
    for (const listener of listeners) listener(failure);
  }
}
