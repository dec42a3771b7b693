/** The operating system services that differ between Linux and macOS. `system.ts` selects the implementation. */

export interface System {
  /** For features that only one kernel has, such as the tap. */
  readonly name: 'Linux' | 'macOS';

  /** Returns null if the process has exited, is a zombie, or cannot be seen. On macOS this blocks while `ps` runs. */
  status(pid: number): ProcessStatus | null;
  /** Whether a process has exited and will not be reaped soon. Cheap enough for polling. */
  isZombie(pid: number): boolean;
  /** Returns how a process has ended that its parent has not reaped, as `waitpid` would. Null on macOS. */
  waitStatus(pid: number): number | null;
  /** Returns what a process runs. On macOS this blocks while `ps` runs. */
  program(pid: number): RunningProgram;
  /** Returns a snapshot of the process table. On macOS its first use blocks while `ps` runs. */
  processes(): ProcessTable;
  /** Returns a snapshot of all processes with what they run. On macOS this blocks while `ps` runs. */
  programs(): ProgramTable;
  /** Like `processes`, but with their environments, and without waiting for a program in the event loop. */
  environments(): Promise<EnvironmentTable>;
  /** The same for callers that cannot wait. On macOS this blocks while `ps` runs. */
  environmentsNow(): EnvironmentTable;
  /** Returns the target of a descriptor, such as `socket:[42]`. Empty if it is closed or unknown. */
  openFile(pid: number, descriptor: number): string;
  /** Like `openFile` for these processes, but also on macOS, where it blocks while `lsof` runs. */
  openFiles(pids: readonly number[]): OpenFiles;
  /**
   * Opens a pipe of another process for writing, so that its reader sees no end of file. Returns the function that closes
   * it, or null if that is impossible, as it always is on macOS.
   */
  holdPipe(pid: number, descriptor: number): (() => void) | null;
  /** Whether a process, or a child that it has reaped, has ever written to any descriptor. Null if the system does not tell. */
  hasWritten(pid: number): boolean | null;
  /** Returns the paths that these processes have open for writing. On macOS this blocks while `lsof` runs. */
  writableFiles(pids: readonly number[]): readonly string[];
  /** Kills a process and its descendants, including those in other sessions. Never rejects. */
  killTree(pid: number): Promise<void>;
  /**
   * Shell commands that print the pids of the processes whose `variable` contains `$1`, one per line. They also print
   * those whose `descriptors` refer to a line of `$outputs`, if the system exposes descriptors.
   */
  searchScript(variable: string, descriptors: readonly number[]): string;

  /**
   * Locks a file or a directory as flock(2) does, without waiting. The lock is released when the process exits, even
   * after kill -9. Resolves to null if another lock conflicts, and rejects if the path cannot be opened or locked.
   */
  lock(path: string, mode: LockMode): Promise<Release | null>;

  /** Reserves a TCP port among the machine's supervisors until this process exits. Null if it is taken. */
  claimPort(port: number): Promise<Release | null>;
  /** Resolves to the error code of an exclusive bind, such as `EADDRINUSE`, or to null if the address is free. */
  listenError(host: string, port: number): Promise<string | null>;
  /** Resolves to the ports that have a listener. */
  listening(ports: readonly number[]): Promise<readonly number[]>;
  /**
   * Resolves to the listening TCP sockets, or to null if the system does not tell. On macOS these are only the sockets
   * of this user. It costs tens of milliseconds of CPU time, outside the event loop. With `pids`, it may leave out the sockets of
   * other processes, and costs less.
   */
  listeners(pids?: readonly number[]): Promise<ListenerTable | null>;
  /** Returns the sockets of the last `listeners` that a process still has open. Cheap, and so always empty on macOS. */
  knownListeners(pid: number): readonly Listener[];
  /** Returns the process that listens on a port, or null. Scans all processes, so call it only for ports in use. */
  portHolder(port: number): PortHolder | null;
  /** Returns the established TCP connections of these processes. */
  connections(pids: readonly number[]): readonly Connection[];
  /** Like `connections`, but includes those whose handshake is unanswered. Resolves to null if the listing fails. */
  connectionsAndAttempts(pids: readonly number[]): Promise<readonly Connection[] | null>;
  /** Returns the real paths at which these processes have bound unix sockets. On macOS this blocks while `lsof` runs. */
  unixPaths(pids: readonly number[]): ReadonlySet<string>;
  /** Returns those of the processes that have a UDP socket with a port. */
  udpUsers(pids: readonly number[]): readonly number[];

  /** Returns a path that opens the terminal of a descriptor anew, with flags of its own, or null if there is none. */
  terminalPath(descriptor: number): string | null;
  /** Returns false if native modules from npm do not fit this system's C library, as on Alpine. */
  hasUsualLibc(): boolean;
}

export interface ProcessStatus {
  readonly parentId: number;
  readonly groupId: number;
  /** The group that has the terminal of the process. Not positive if it has no terminal. */
  readonly foregroundGroupId: number;
  /** True if a signal has stopped it. */
  readonly isSuspended: boolean;
  /** Distinguishes the process from a later one with the same pid. */
  readonly startedAt: string;
  readonly cpuSeconds: number;
}

export interface RunningProgram {
  /** The arguments, joined by spaces. Empty if the process has exited. */
  readonly command: string;
  /** Whether it has a handler for the signal with this number. Null if the system does not tell. */
  catches(signal: number): boolean | null;
  /** Whether it ignores that signal. Null if the system does not tell. */
  ignores(signal: number): boolean | null;
}

export interface ProgramTable {
  /** All processes but zombies, by their pids. */
  readonly all: ReadonlyMap<number, ProcessStatus>;
  program(pid: number): RunningProgram;
}

export interface OpenFiles {
  /** Returns the target of a descriptor, or '' if it is unknown. */
  target(pid: number, descriptor: number): string;
  /** Returns the descriptors that refer to pipes, named or not. */
  pipes(pid: number): readonly PipeEnd[];
}

export interface PipeEnd {
  readonly descriptor: number;
  /** `pipe:[ID]`, which is the same for both ends. */
  readonly pipe: string;
  /** Null if it is open for both, or the system does not tell. */
  readonly access: 'read' | 'write' | null;
}

export interface ProcessTable {
  /**
   * Empty only if the system does not tell, as in a sandbox.
   * With `since`, it may omit those that are older than the calling process and all of these, and so descend from none.
   */
  ids(since?: readonly number[]): readonly number[];
  /** Null as for `System.status`. */
  status(pid: number): ProcessStatus | null;
  children(pid: number): readonly number[];
  residentBytes(pid: number): number;
}

export interface EnvironmentTable extends Pick<ProcessTable, 'ids' | 'status'> {
  /** Returns the variables as `NAME=VALUE`, separated by NUL. Null if the process has exited, or access is denied. */
  environment(pid: number): string | null;
}

export type LockMode = 'shared' | 'exclusive';

/** Gives up a lock or a claim, and resolves when others can have it. Call it once. */
export type Release = () => Promise<void>;

/** A listening TCP socket. */
export interface Listener {
  /** Distinguishes the socket from a later one at the same address. */
  readonly id: string;
  /** An IP address without brackets, or `*` for all addresses. */
  readonly host: string;
  readonly port: number;
}

export interface ListenerTable {
  readonly all: readonly Listener[];
  /** Returns the sockets that a process has open. */
  of(pid: number): readonly Listener[];
}

export interface PortHolder {
  /** Null if the process belongs to another user. */
  readonly pid: number | null;
  /** Arguments are separated by spaces or NUL, and may contain any character. */
  readonly command: string;
}

/** One end of a TCP connection. */
export interface Connection {
  readonly pid: number;
  readonly localPort: number;
  /** An IP address without brackets. */
  readonly remoteHost: string;
  readonly remotePort: number;
}
