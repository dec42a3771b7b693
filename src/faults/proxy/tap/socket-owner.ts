/** Finds out from /proc which process of a run has a socket. It reads many processes, so callers remember the result. */
import { filesOf, parseStat, processIds, readProc } from '../../../base/system/proc.ts';

/**
 * Returns the name of the process that has the socket open, itself or in a descendant, or null if none has. `names` has the ids of the
 * running processes, and those of their launchers, which adopt orphans and daemons.
 */
export function ownerOfSocket(inode: number, names: ReadonlyMap<number, string>): string | null {
  const parents = new Map<number, number | undefined>();
  const nameOf = (pid: number | undefined): string | null =>
    pid === undefined || pid === 0 ? null : (names.get(pid) ?? nameOf(parents.get(pid)));
  // A server that becomes a daemon hands its socket to a new process, perhaps during the first round.
  for (let round = 0; round < 2; round++) {
    for (const pid of processIds([...names.keys()]))
      parents.set(pid, parseStat(readProc(`${pid}/stat`) ?? '')?.parentId);
    for (const pid of parents.keys()) {
      const name = nameOf(pid);
      if (name !== null && filesOf(pid).includes(`socket:[${inode}]`)) return name;
    }
  }
  return null;
}
