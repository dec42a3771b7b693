/** The signals that ask this process to end: Ctrl-C and SIGTERM. */

const signals = ['SIGINT', 'SIGTERM'] as const;
/**
 * How long signals count as one request, in milliseconds. `timeout` sends its signal twice, and npm passes on the Ctrl-C that the terminal
 * has sent to all processes already.
 */
export const sameRequestMs = 1000;

/** Returns a signal that aborts at the first request. A later one ends the process at once. */
export function firstRequest(): AbortSignal {
  const controller = new AbortController();
  const release = catchRequests(() => {
    if (controller.signal.aborted) return;
    setTimeout(release, sameRequestMs);
    controller.abort();
  });
  return controller.signal;
}

/** Calls the listener at each request, which does not end the process meanwhile. The returned function stops that. */
export function catchRequests(listener: () => void): () => void {
  for (const signal of signals) process.on(signal, listener);
  return () => {
    for (const signal of signals) process.off(signal, listener);
  };
}
