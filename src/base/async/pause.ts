import type { Clock } from '../ports.ts';

/** Resolves after this time, or as soon as `signal` aborts. Without a `clock`, it uses Node's timers. */
export function pause(ms: number, signal: AbortSignal, clock: Pick<Clock, 'after'> = timers): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted || ms <= 0) return resolve();
    const finish = () => {
      timer.cancel();
      signal.removeEventListener('abort', finish);
      resolve();
    };
    const timer = clock.after(ms, finish);
    signal.addEventListener('abort', finish);
  });
}

/** `nodeClock` would make every command load `node:crypto`. */
export const timers: Pick<Clock, 'after'> = {
  after(ms, callback) {
    const handle = setTimeout(callback, ms);
    return { cancel: () => clearTimeout(handle) };
  },
};
