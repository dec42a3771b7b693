import type { Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { ClusterHint } from '../../supervisor/etcd/members.ts';
import type { Address } from '../../supervisor/participant.ts';

/** A handle with which a fault observes and signals the process of a participant. */
export interface ProcessHandle {
  readonly name: string;
  readonly state: 'running' | 'stopped' | 'changing';
  /**
   * Whether the process's ready check has succeeded since the last start. For an etcd, success means that the etcd
   * knows a leader.
   */
  readonly ready: boolean;
  readonly paused: boolean;
  /** Whether the process should be running: it was not stopped, and is not a finished task. */
  readonly isWanted: boolean;
  /** Whether a fault has killed or stopped the process since its last start. */
  readonly wasEndedByFault: boolean;
  /** Whether all processes last found by a pause or by `pids` are suspended. Null if the system cannot tell. */
  isSuspended(): boolean | null;
  /** Returns whether any process of this process's group is suspended, which the supervisor shows as paused. */
  isPartlySuspended(): boolean;
  /**
   * Signals the process's group and the processes last found by `pids`. The supervisor does not show the process as
   * paused.
   */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
  /**
   * Returns the ids of all system processes that belong to this process, also of daemons and of children in other
   * sessions. The results of one call of `all` share one scan of the process table, which takes some milliseconds.
   */
  pids(): readonly number[];
  /** Returns the names of the processes that this process waits for when it is started, directly or indirectly. */
  needs(): ReadonlySet<string>;
  /** Absent unless a container client of the process's newest instance has connected to an engine. */
  readonly containers?: ContainerHandle;
  /** Whether the process's command or variables show that the process would refuse a PostgreSQL server without TLS. */
  requiresTls?(): boolean;
  /** How often the process has been started. */
  readonly starts: number;
  /** How clients reach the process. Null unless the process is an etcd. */
  readonly endpoint: MemberEndpoint | null;
  /** Returns the process's cluster configuration, if the process is an etcd. */
  cluster(): ClusterHint;
  /** The path of the admin socket, if the process is a bundled member. */
  readonly adminSocket: string | null;
  /** Null unless the process is a member of a generated cluster. Faults never touch the data of other processes. */
  readonly generated: GeneratedMember | null;
}

export interface ContainerHandle {
  /** The states of the process's live containers, as the engine has last reported them. */
  states(): readonly ('running' | 'paused')[];
  /** The ports of the host that lead to the containers. */
  addresses(): readonly Address[];
  /** Resolves when the engine has carried out the pauses, resumes and kills so far, or has refused the last request. */
  settled(): Promise<Result<void, string>>;
}

export interface GeneratedMember {
  readonly dataDir: string;
  /** The URL by which the other members know this member. */
  readonly peerUrl: string;
}

export interface FaultProcesses {
  all(): readonly ProcessHandle[];
  /** Sends SIGKILL to the process and its children, and waits for their exit. The restart policy is ignored. */
  kill(name: string): Promise<void>;
  /**
   * Does the same as `clusterctl run`: only `start` also starts what the process needs. Resolves when the command is
   * done.
   */
  control(command: 'start' | 'stop' | 'restart', name: string): Promise<Result<void, string>>;
  /**
   * Starts a member that has no data yet, so that the member joins its running cluster instead of founding the cluster
   * again.
   */
  startNewMember(name: string): Promise<Result<void, string>>;
  /**
   * Restarts these processes one after the other, as `clusterctl run restart --rolling` does. `signal` ends only the wait:
   * the restarts go on until the run stops.
   */
  rollingRestart(names: readonly string[], signal: AbortSignal): Promise<Result<void, string>>;
  /**
   * Adds variables to the environment of the process from its next start on. Returns the function that takes the
   * variables back.
   */
  setVariables(name: string, variables: Readonly<Record<string, string>>): () => void;
  pause(name: string): void;
  resume(name: string): void;
  /** Keeps the run from ending while nothing runs, until the returned function is called. */
  hold(): () => void;
  /** Writes a line about the process into the process's log. */
  note(name: string, text: string): void;
}
