/** Finds TCP connections between two processes that do not pass the relay. Only Linux shows them; elsewhere none are found. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Link } from './links.ts';
import type { FaultProcess } from './processes.ts';

/** One end of an open connection. Ports are in hexadecimal, as the kernel shows them. */
interface End {
  readonly localPort: string;
  readonly remotePort: string;
}

/** The kernel's TCP_ESTABLISHED, as /proc/net/tcp shows it. */
const established = '01';

/** Returns the first of these links whose processes have the two ends of one connection now, or null. Takes some milliseconds. */
export function directlyConnected(
  links: readonly Link[],
  processes: readonly Pick<FaultProcess, 'name' | 'pids'>[],
): Link | null {
  const all = openEnds();
  if (all.size === 0) return null;
  const meant = processes.filter(({ name }) => links.some(({ from, to }) => name === from || name === to));
  const owned = new Map(
    meant.map(({ name, pids }) => [
      name,
      pids()
        .flatMap(filesOf)
        .flatMap((file) => all.get(file) ?? []),
    ]),
  );
  const isDirect = ({ from, to }: Link) => {
    const theirs = new Set(owned.get(to)?.map(({ localPort, remotePort }) => `${remotePort} ${localPort}`));
    return owned.get(from)?.some(({ localPort, remotePort }) => theirs.has(`${localPort} ${remotePort}`)) === true;
  };
  return links.find(isDirect) ?? null;
}

/** Returns the ends of all connections of this machine, by the names that their descriptors have in /proc/PID/fd. */
function openEnds(): ReadonlyMap<string, End> {
  const lines = ['tcp', 'tcp6'].flatMap((table) =>
    orElse(() => readFileSync(`/proc/net/${table}`, 'latin1'), '').split('\n'),
  );
  return new Map(
    lines.flatMap((line) => {
      const [, local = '', remote = '', state, , , , , , inode] = line.trim().split(/\s+/);
      const end = { localPort: local.slice(-4), remotePort: remote.slice(-4) };
      return state === established ? [[`socket:[${inode}]`, end] as const] : [];
    }),
  );
}

function filesOf(pid: number): readonly string[] {
  const folder = `/proc/${pid}/fd`;
  return orElse(() => readdirSync(folder), []).map((fd) => orElse(() => readlinkSync(`${folder}/${fd}`), ''));
}

/** Processes and descriptors may be gone at any moment. */
function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
