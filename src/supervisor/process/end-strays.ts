/** Ends the processes that a command has left behind. */
import { withDescendants } from '../../base/system/process-tree.ts';
import { system } from '../../base/system/system.ts';
import { isAlive, trySignal } from './alive.ts';
import { ProcessScan } from './scan.ts';

/** The delay between two polls. */
const pollMs = 20;
/** How long killed processes get to exit. One in an uninterruptible system call may never do so. */
const killTimeoutMs = 5_000;

/**
 * Ends all processes that carry the tag, and their descendants, including those that start meanwhile. The tap's launcher is the ancestor of
 * a daemon that has dropped the tag. They get SIGTERM first, and SIGKILL after the grace period or once `hurry` is aborted. Resolves to whether there were any.
 */
export async function endStrays(tag: string, graceMs: number, hurry: AbortSignal): Promise<boolean> {
  const scan = new ProcessScan();
  const told = new Set<number>();
  const endMs = performance.now() + graceMs;
  let killedMs = Number.POSITIVE_INFINITY;
  while (performance.now() < killedMs + killTimeoutMs) {
    const { strays } = await scan.leftovers({ groupId: 0, tag, outputs: [] });
    const left = strays.length === 0 ? [] : withDescendants(strays, system.processes()).filter(isAlive);
    if (left.length === 0) break;
    const late = hurry.aborted || performance.now() >= endMs;
    for (const pid of left) {
      if (late || !told.has(pid)) trySignal(pid, late ? 'SIGKILL' : 'SIGTERM');
      told.add(pid);
    }
    if (late) killedMs = Math.min(killedMs, performance.now());
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
  return told.size > 0;
}
