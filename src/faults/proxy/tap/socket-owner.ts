/** Finds out from /proc which process of a run has a socket. It may read many processes, so callers remember the result. */
import { filesOf, parseStat, processIds, readProc } from '../../../base/system/proc.ts';

/** A test runner has about one worker for each core. */
const recentMax = 16;
/** The last holders below this process. A suite that opens a port for each request, as supertest does, then costs no scan for each. */
let recent: readonly number[] = [];

/**
 * Returns the name of the process that has the socket open, itself or in a descendant, or null if none has. `names` has the ids of the
 * running processes, and those of their launchers, which adopt orphans and daemons.
 */
export function ownerOfSocket(inode: number, names: ReadonlyMap<number, string>): string | null {
  const parents = new Map<number, number>();
  const parentOf = (pid: number): number => parseStat(readProc(`${pid}/stat`) ?? '')?.parentId ?? 0;
  /** Null for another descendant of this process, such as the command of a test. Undefined for a stranger. */
  const nameOf = (pid: number): string | null | undefined => {
    const parent = pid === 0 ? 0 : parents.getOrInsertComputed(pid, parentOf);
    return names.get(pid) ?? (parent === process.pid ? null : parent === 0 ? undefined : nameOf(parent));
  };
  const holds = (pid: number): boolean => nameOf(pid) !== undefined && filesOf(pid).includes(`socket:[${inode}]`);
  const scan = (): number | undefined => {
    parents.clear();
    const holders = processIds([...names.keys()]).filter(holds);
    return holders.find(nameOf) ?? holders[0];
  };
  // A server that becomes a daemon hands its socket to a new process, perhaps during the first scan.
  const holder = recent.find(holds) ?? scan() ?? scan();
  if (holder === undefined) return null;
  recent = [holder, ...recent.filter((pid) => pid !== holder)].slice(0, recentMax);
  return nameOf(holder) ?? null;
}
