/** Finds out from /proc which process of a run has a socket. It reads all processes, so callers remember the result. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/**
 * Returns the name of the process that has the socket open, itself or in a descendant, or null if none has. `pids` has the running
 * processes by name. A launcher adopts orphans, so everything below the same child of this process belongs together.
 */
export function ownerOfSocket(inode: number, pids: ReadonlyMap<string, number>): string | null {
  const parents = new Map<number, number>();
  const topOf = (pid: number): number | null => {
    const parent = parents.get(pid);
    return parent === undefined ? null : parent === process.pid ? pid : topOf(parent);
  };
  // A server that becomes a daemon hands its socket to a new process, perhaps during the first round.
  for (let round = 0; round < 2; round++) {
    const fresh = numbersIn('/proc').filter((pid) => !parents.has(pid));
    for (const pid of fresh) parents.set(pid, parentOf(pid));
    const names = new Map([...pids].map(([name, pid]) => [topOf(pid), name]));
    for (const pid of fresh) {
      const top = topOf(pid);
      const name = top === null ? undefined : names.get(top);
      if (name !== undefined && hasSocket(pid, inode)) return name;
    }
  }
  return null;
}

function parentOf(pid: number): number {
  // "pid (name) state ppid …"; the name may hold spaces and parentheses.
  const stat = unlessGone(() => readFileSync(`/proc/${pid}/stat`, 'latin1'), '');
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]);
}

function hasSocket(pid: number, inode: number): boolean {
  const folder = `/proc/${pid}/fd`;
  return numbersIn(folder).some((fd) => unlessGone(() => readlinkSync(`${folder}/${fd}`), '') === `socket:[${inode}]`);
}

function numbersIn(folder: string): number[] {
  return unlessGone(() => readdirSync(folder), [])
    .map(Number)
    .filter(Number.isInteger);
}

function unlessGone<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
