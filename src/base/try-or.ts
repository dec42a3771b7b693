/** Returns the result of `work`, or `fallback` if it throws. Use it only where the reason for a failure makes no difference. */
export function tryOr<T, Fallback>(work: () => T, fallback: Fallback): T | Fallback {
  try {
    return work();
  } catch {
    return fallback;
  }
}
