import type { Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { ClusterHint } from '../../supervisor/etcd/members.ts';
import type { Address } from '../../supervisor/participant.ts';

/** A handle with which a fault observes and signals the process of a participant. */
export interface ProcessHandle {
  readonly name: string;
  readonly state: 'running' | 'stopped' | 'changing';
  /** Whether its ready check has succeeded since the last start. For an etcd that means that it knows a leader. */
  readonly ready: boolean;
  readonly paused: boolean;
  /** Whether the process should be running: it was not stopped, and is not a finished task. */
  readonly isWanted: boolean;
  /** Whether a fault has killed or stopped it since its last start. */
  readonly wasEndedByFault: boolean;
  /** Whether all processes last found by a pause or by `pids` are suspended. Null if the system cannot tell. */
  isSuspended(): boolean | null;
  /** Returns whether any process of its group is suspended, which the supervisor shows as paused. */
  isPartlySuspended(): boolean;
  /** Signals its group and the processes last found by `pids`. The supervisor does not show it as paused. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
  /**
   * Returns the ids of all its processes, also of daemons and of children in other sessions. The results of one call of
   * `all` share one scan of the process table, which takes some milliseconds.
   */
  pids(): readonly number[];
  /** Returns the names of the processes that it waits for when it is started, directly or indirectly. */
  needs(): ReadonlySet<string>;
  /** Absent unless a container client of its newest instance has connected to an engine. */
  readonly containers?: ContainerHandle;
  /** Whether its command or its variables show that it would refuse a PostgreSQL server without TLS. */
  requiresTls?(): boolean;
  /** How often it has been started. */
  readonly starts: number;
  /** How clients reach it, if it is an etcd. */
  readonly endpoint: MemberEndpoint | null;
  /** Returns its cluster configuration, if it is an etcd. */
  cluster(): ClusterHint;
  /** The path of the admin socket, if it is a bundled member. */
  readonly adminSocket: string | null;
  /** Null unless it is a member of a generated cluster. Faults never touch the data of other processes. */
  readonly generated: GeneratedMember | null;
}

export interface ContainerHandle {
  /** The states of its live containers, as the engine has last reported them. */
  states(): readonly ('running' | 'paused')[];
  /** The ports of the host that lead to them. */
  addresses(): readonly Address[];
  /** Resolves when the engine has carried out the pauses, resumes and kills so far, or has refused the last one. */
  settled(): Promise<Result<void, string>>;
}

export interface GeneratedMember {
  readonly dataDir: string;
  /** The URL by which the other members know it. */
  readonly peerUrl: string;
}

export interface FaultProcesses {
  all(): readonly ProcessHandle[];
  /** Sends SIGKILL to the process and its children, and waits for their exit. The restart policy is ignored. */
  kill(name: string): Promise<void>;
  /** Does the same as `clusterctl run`: only `start` also starts what the process needs. Resolves when that is done. */
  control(command: 'start' | 'stop' | 'restart', name: string): Promise<Result<void, string>>;
  /** Starts a member that has no data yet, so that it joins its running cluster instead of founding it again. */
  startNewMember(name: string): Promise<Result<void, string>>;
  /**
   * Restarts these processes one after the other, as `clusterctl run restart --rolling` does. `signal` ends only the wait:
   * the restarts go on until the run stops.
   */
  rollingRestart(names: readonly string[], signal: AbortSignal): Promise<Result<void, string>>;
  /** Adds variables to the environment of the process from its next start on. Returns the function that takes them back. */
  setVariables(name: string, variables: Readonly<Record<string, string>>): () => void;
  pause(name: string): void;
  resume(name: string): void;
  /** Keeps the run from ending while nothing runs, until the returned function is called. */
  hold(): () => void;
  /** Writes a line about the process into its log. */
  note(name: string, text: string): void;
}
