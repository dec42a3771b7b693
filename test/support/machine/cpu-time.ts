/**
 * Returns the milliseconds of CPU time that this process uses during `work`. A busy machine hardly changes that, so it can tell a linear
 * algorithm from a quadratic one. Use a limit that is far from both.
 */
export function cpuMsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}
