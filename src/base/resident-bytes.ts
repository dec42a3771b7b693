/** Returns the RAM that this process occupies, or 0 if that is not known: on Linux, asking takes a descriptor. */
export function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return 0;
  }
}
