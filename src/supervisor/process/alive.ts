/** Sends signals to processes, and asks about them, although they may end at any moment. */
import { errnoCode } from '../../base/go/errno.ts';
import { system } from '../../base/system/system.ts';

/** Sends a signal to a process, or to a process group if the id is negative. Does nothing if it has ended in the meantime. */
export function trySignal(pid: number, signal: NodeJS.Signals): void {
  if (pid === 0) return; // that is the group of this process
  try {
    process.kill(pid, signal);
  } catch {
    // It has ended. Its watcher reports that.
  }
}

/** Tells whether a process with this id is alive, even if another user owns it. Zombies do not count. */
export function isAlive(pid: number): boolean {
  // In the other order, a zombie that is reaped between the two checks would pass both.
  if (system.isZombie(pid)) return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return errnoCode(error) === 'EPERM';
  }
}
