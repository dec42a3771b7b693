/** Linux tells nearly everything through /proc, so this works in an image without `ps`. */
import type {
  Connection,
  EnvironmentTable,
  Listener,
  PortHolder,
  ProcessTable,
  ProgramTable,
  RunningProgram,
  System,
} from './api.ts';
import { bindError } from './bind.ts';
import { claimName, lock } from './linux-locks.ts';
import {
  filesOf,
  holdPipe,
  liveTaskOf,
  openFile,
  pipesOf,
  processIds,
  readProc,
  readStatus,
  writableFilesOf,
} from './proc.ts';
import { listeningAmong, parseHost, tcpListeners, tcpSockets, udpSockets, unixPathsOf } from './proc-net.ts';

/** Each call reads the kernel's present state, so one object serves every poll. */
const table: ProcessTable & EnvironmentTable = {
  ids: processIds,
  status: readStatus,
  children: (pid) => readProc(`${pid}/task/${pid}/children`)?.match(/\d+/g)?.map(Number) ?? [],
  residentBytes: (pid) => Number(/^VmRSS:\s+(\d+) kB$/m.exec(readProc(`${pid}/status`) ?? '')?.[1] ?? 0) * 1024,
  environment: (pid) => readProc(`${pid}/environ`) || readProc(`${liveTaskOf(pid)}/environ`),
};

/** The listeners of the last listing, by id. */
let lastListed: ReadonlyMap<string, Listener> = new Map();

export const linux: System = {
  name: 'Linux',
  status: readStatus,
  // In a container whose first process does not reap its children, every orphan stays as a zombie.
  isZombie: (pid) => /\) Z [^)]*$/.test(readProc(`${pid}/stat`) ?? '') && readStatus(pid) === null,
  waitStatus(pid) {
    // This is the last field.
    const [, status] = /\) Z [^)]* (\d+)\n$/.exec(readProc(`${pid}/stat`) ?? '') ?? [];
    return status === undefined ? null : Number(status);
  },
  program,
  programs,
  processes: () => table,
  environments: async () => table,
  environmentsNow: () => table,
  openFile,
  openFiles: () => ({ target: openFile, pipes: pipesOf }),
  holdPipe,
  hasWritten(pid) {
    const [, bytes] = /^wchar: (\d+)$/m.exec(readProc(`${pid}/io`) ?? '') ?? [];
    return bytes === undefined ? null : bytes !== '0';
  },
  writableFiles: (pids) => pids.flatMap(writableFilesOf),
  killTree,
  searchScript,
  unixPaths: unixPathsOf,
  lock,
  // Where there is no such namespace, nothing can be claimed.
  claimPort: (port) => claimName(`clusterctl-port-${port}`).catch(() => async () => {}),
  listenError: bindError,
  listening: async (ports) => listeningAmong(ports),
  async listeners() {
    const all = await tcpListeners();
    const byFile = new Map(all?.map((listener) => [listener.id, listener]));
    lastListed = byFile;
    return all && { all, of: (pid) => filesOf(pid).flatMap((file) => byFile.get(file) ?? []) };
  },
  knownListeners: (pid) => filesOf(pid).flatMap((file) => lastListed.get(file) ?? []),
  portHolder,
  connections,
  connectionsAndAttempts: async (pids) =>
    connections(pids, [...tcpSockets('connecting'), ...tcpSockets('established')]),
  udpUsers(pids) {
    const sockets = new Set(udpSockets().map(({ file }) => file));
    return pids.filter((pid) => filesOf(pid).some((file) => sockets.has(file)));
  },
  terminalPath: (descriptor) => `/dev/fd/${descriptor}`,
  hasUsualLibc: () => /^$|\/libc(?:\.so\.6|-2\.\d+\.so)\b/.test(readProc('self/maps') ?? ''),
};

function program(pid: number): RunningProgram {
  const isIn = (field: RegExp) => (signal: number) => {
    const [, mask] = field.exec(readProc(`${pid}/status`) ?? '') ?? [];
    return mask === undefined ? null : ((BigInt(`0x${mask}`) >> BigInt(signal - 1)) & 1n) === 1n;
  };
  return {
    command: (readProc(`${pid}/cmdline`) ?? '').replaceAll('\0', ' '),
    catches: isIn(/^SigCgt:\s+([\da-f]+)$/m),
    ignores: isIn(/^SigIgn:\s+([\da-f]+)$/m),
  };
}

function programs(): ProgramTable {
  const all = table.ids().flatMap((pid) => {
    const status = readStatus(pid);
    return status === null ? [] : [[pid, status] as const];
  });
  return { all: new Map(all), program };
}

async function killTree(root: number): Promise<void> {
  // `children` would miss those that other threads have started.
  const parents = table.ids().map((pid) => [pid, readStatus(pid)?.parentId] as const);
  const tree = new Set([root]);
  for (const ancestor of tree) for (const [pid, parent] of parents) if (parent === ancestor) tree.add(pid);
  for (const pid of tree) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It has exited in the meantime.
    }
  }
}

/** With -F, busybox's grep stops at the first NUL. So the text becomes a pattern, in which the dots are escaped. */
function searchScript(variable: string, descriptors: readonly number[]): string {
  const links = descriptors.map((descriptor) => `/proc/[0-9]*/fd/${descriptor}`).join(' ');
  return `{
  grep -ls "${variable}=.*$(echo "$1" | sed 's/[.]/[.]/g')" /proc/[0-9]*/environ
  [ -z "$outputs" ] || ls -ln ${links} 2>/dev/null | grep -F "$outputs" | sed 's/ -> .*//; s/.* //'
} | sed 's|^/proc/||; s|/.*||'`;
}

function portHolder(port: number): PortHolder | null {
  const sockets = new Set(tcpSockets('listening').flatMap(({ localPort, file }) => (localPort === port ? file : [])));
  if (sockets.size === 0) return null;
  const pid = table.ids().find((candidate) => filesOf(candidate).some((file) => sockets.has(file)));
  if (pid === undefined) return { pid: null, command: '' };
  return { pid, command: Buffer.from(readProc(`${pid}/cmdline`) ?? '', 'latin1').toString() };
}

function connections(pids: readonly number[], candidates = tcpSockets('established')): Connection[] {
  const sockets = new Map(candidates.map((socket) => [socket.file, socket]));
  return pids.flatMap((pid) =>
    filesOf(pid).flatMap((file) => {
      const socket = sockets.get(file);
      if (socket === undefined) return [];
      return { pid, localPort: socket.localPort, remoteHost: parseHost(socket.remote), remotePort: socket.remotePort };
    }),
  );
}
