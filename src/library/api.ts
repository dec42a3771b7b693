/** The public API. This file imports nothing, because it is also the package's type declarations. */

/** Milliseconds, a string such as `500ms`, `5s` or `1m30s`, or a `Temporal.Duration`. */
export type Time = number | string | { total(unit: 'milliseconds'): number };

/**
 * The name of a process, or `leader`, `follower` or `random` for a member of the cluster. `used-by:NAME` is the member
 * that NAME uses. `all` makes a fault hit every member at once. With several clusters, `leader:NAME` is the leader of
 * that one.
 */
export type Target = string;

export interface ClusterOptions {
  /** The number of etcd members. The default is 3, unless `procfile` or a list in `etcd` is given. */
  readonly members?: number;
  /**
   * Runs the processes of this Procfile, with or without etcd among them. `members`, `flags` and `tls` apply to its
   * entry `etcd: etcd`, which `members` adds if there is no etcd.
   */
  readonly procfile?: string;
  /**
   * Which etcd to run: `bundled` (the default), `system` for the one on the PATH, or the path of a program. A list has
   * one for each member, so that releases can be mixed.
   */
  readonly etcd?: string | readonly string[];
  /** The version that bundled members behave like. The default is 3.6. */
  readonly etcdVersion?: '3.6' | '3.7';
  /** How bundled members recover from faults: `etcd` (the default) takes as long as real etcd, and `fast` recovers sooner. */
  readonly recovery?: 'etcd' | 'fast';
  /** etcd flags for all members, without dashes: `{ 'quota-backend-bytes': 8e9 }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Makes certificates for the cluster. Members then serve TLS only, and ask clients for a certificate. `cluster.tls`
   * has what clients need.
   */
  readonly tls?: boolean;
  /**
   * Puts a relay between the processes, so that faults can hit the links of any of them, and of clients from
   * `endpointsOf()`. `offline()` needs it.
   */
  readonly links?: boolean;
  /** Traces real members and the processes with a `data` folder, for `disk()` and `loseUnsynced`. Needs Linux. */
  readonly disks?: boolean;
  /**
   * False runs all members in one process beside this one, which starts sooner and takes less memory. `kill`, `pause`
   * and `starve` are refused then, and so are `procfile` and a real `etcd`.
   */
  readonly processes?: boolean;
  /**
   * False lets the members acknowledge writes without waiting for the disk. If the machine crashes, their data may be
   * lost or damaged.
   */
  readonly fsync?: boolean;
  /** The cluster begins with the keys in this file, which `etcdctl snapshot save` has written. */
  readonly snapshot?: string;
  /** Variables for all processes, in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /**
   * States that the test takes the addresses of databases from `cluster.env`. Without it, the start rejects if a variable of this process
   * names a database that the cluster replaces, because the test would then use your development database.
   */
  readonly usesClusterEnv?: boolean;
  /**
   * Keeps the data in this folder, where the next cluster continues with them. Without it, the data are deleted with
   * the cluster.
   */
  readonly stateDir?: string;
  /** How long it may take until everything is ready. The default is a minute. */
  readonly readyWithin?: Time;
  /**
   * After a warning, such as a fault without an effect, the next `check()`, `reset()` or `close()` does its work and
   * then rejects with the code `inconclusive`. With false, only a crash makes it reject. The default is true.
   */
  readonly failOnWarnings?: boolean;
  /** The codes of the warnings that do not fail the test, such as `crash`. They are still emitted. */
  readonly acceptWarnings?: readonly string[];
}

/** The paths of the files that a client needs, in PEM. They are named as the flags of etcdctl. */
export interface Certificates {
  /** The authority that has signed the certificates of the members. */
  readonly cacert: string;
  readonly cert: string;
  readonly key: string;
}

export interface Member {
  readonly name: string;
  /** The URL for clients. With `links: true`, it leads through the relay, and differs from that in the member list. */
  readonly endpoint: string;
  /** The folder of its data, or null if it is not known, as for an etcd that a script starts. */
  readonly dataDir: string | null;
}

export interface Leader extends Member {
  readonly term: number;
}

/** A fault that lasts until it is healed. */
export interface Fault extends AsyncDisposable {
  readonly id: string;
  /** The names of the affected processes, even if the target was given as `leader`. */
  readonly targets: readonly string[];
  /** What a power failure (`loseUnsynced`) has discarded. Absent for other faults. */
  readonly lostWrites?: readonly LostWrites[];
  /** Undoes the fault, and resolves when its end has been observed. Does nothing if the fault is already healed. */
  heal(): Promise<void>;
}

/** The unsynced bytes that one file has lost. */
export interface LostWrites {
  readonly process: string;
  /** Relative to the data folder. Null for a bundled member, which reports one total for all its files. */
  readonly file: string | null;
  readonly bytes: number;
}

export interface FaultOptions {
  /** The fault heals by itself after this time, whatever the program does meanwhile. */
  readonly for?: Time;
}

export interface RestartOptions {
  /**
   * Starts the member with this etcd, on the same data: `bundled`, `system` or a path. It remains the member's program,
   * also when a fault is healed.
   */
  readonly etcd?: string;
  /** Starts a bundled member as this version of etcd, on the same data. It keeps the version. */
  readonly etcdVersion?: '3.6' | '3.7';
}

export interface KillOptions extends FaultOptions {
  /** Unsynced writes are lost, as in a power failure. Needs a bundled member, or `disks: true`. */
  readonly loseUnsynced?: boolean;
  /** The log ends with a part of a record, as if a write had been interrupted. Generated clusters only. */
  readonly tearWal?: boolean;
  /** With `loseUnsynced`: files that were replaced without a sync end up empty. Needs `disks: true`. */
  readonly strict?: boolean;
  /** With `loseUnsynced`: each file keeps only its first unsynced page, or only the later ones. Needs `disks: true`. */
  readonly keep?: 'first' | 'later';
  /**
   * Resolves at once, and kills the process before this file call. `for` counts from the kill, and the fault has no
   * `lostWrites`. Needs `disks: true`.
   */
  readonly before?: {
    readonly call: 'write' | 'sync' | 'rename' | 'truncate' | 'delete' | 'any';
    /** A path below the data folder, or a base name. `*` stands for any text. */
    readonly file?: string;
    /** Default: 1. */
    readonly nth?: number;
    /** `start` waits for the next start. `stop` stops the process, and `recovery` kills and starts it. */
    readonly during?: 'start' | 'stop' | 'recovery';
  };
}

/** `short`: the first write that needs space is short, instead of failing. Needs `disks: true`. */
export type DiskTrouble =
  { readonly slow: Time } | { readonly fail: string } | { readonly full: true; readonly short?: boolean };

/**
 * `jump`: how far ahead, or behind if negative. `strobe`: the clock jumps back and forth by this time. `drift`: 0.1 is
 * 10 % too fast.
 */
export type ClockTrouble = { readonly jump: Time } | { readonly strobe: Time } | { readonly drift: number };

/**
 * `cpu`: the share of the time that is left, from 0 to 1. `files` and `memory` (such as `100M`): how much more the
 * process may take.
 */
export type Shortage = { readonly cpu: number } | { readonly files: number } | { readonly memory: string };

export interface Forceable {
  /** Injects the fault even if the other members are not a quorum. */
  readonly force?: boolean;
}

export type ClusterChange =
  /**
   * Removes the member for good, and puts a new one without data in its place. With `newAddress`, `members`,
   * `endpoints` and `env` change.
   */
  | ({ readonly replace: Target; readonly learner?: boolean; readonly newAddress?: boolean } & Forceable)
  /** Healing adds a new member in its place. */
  | ({ readonly remove: Target } & Forceable)
  /** Keeps the member down until it can catch up only by a snapshot. */
  | { readonly outdate: Target }
  | { readonly alarm: 'nospace' | 'corrupt'; readonly of: Target }
  /** Moves leadership on, again and again. */
  | { readonly elections: Time }
  | { readonly defrag: Target }
  /** Saves the state that `restore` goes back to. */
  | 'snapshot'
  /** Restores all members from that snapshot, so that revisions go back. */
  | 'restore'
  /** `bumpRevision` raises the revision instead. `force` restores even if nothing was written since the snapshot. */
  | { readonly restore: { readonly bumpRevision?: number; readonly force?: boolean } }
  /** Replaces the authority and all certificates in the files of `tls`. The old ones are refused afterwards. */
  | 'rotate-certificates'
  | 'compact'
  | 'rolling-restart';

/** Which members to cut off from which. Links are `A>B` for one direction, `A=B` for both. */
export type PartitionShape =
  | { readonly isolate: Target }
  /** Cuts these members off from the rest; `true` takes the first half. */
  | { readonly halves: readonly Target[] | true }
  /** Cuts the cluster into two halves that are connected only through this member. */
  | { readonly bridge: Target }
  /** Leaves each member only the links to two neighbours. */
  | { readonly ring: true }
  | { readonly links: readonly string[] }
  /**
   * `outbound`: the others do not hear the leader. `inbound`: the leader hears nobody. `majority`, `minority`: the part
   * of the cluster that the leader stays with.
   */
  | { readonly leader: 'outbound' | 'inbound' | 'majority' | 'minority' };

export interface MessageOptions extends FaultOptions {
  /** Limits the fault to these Raft messages: `['MsgApp', 'MsgVote']`. */
  readonly messages?: readonly string[];
  /** The fault comes and goes: it is there for this time, then absent for as long, and so on. */
  readonly flap?: Time;
}

export interface PartitionOptions extends MessageOptions {
  /**
   * Without a mode, the cut is like a firewall that drops packets. `hold` accepts everything and delivers it after the
   * heal, `drop` loses messages between members and packets elsewhere, and `reset` resets the connection. `refuse` also
   * refuses new connections, and is not for links between members.
   */
  readonly mode?: 'hold' | 'drop' | 'reset' | 'refuse';
}

/** Which links a delay or a loss affects: all of them, unless `member` or `links` is given. */
export interface LinkOptions extends MessageOptions {
  /** All links of this member. */
  readonly member?: Target;
  readonly links?: readonly string[];
}

export interface WaitOptions {
  /** The default is ten seconds. */
  readonly within?: Time;
}

/**
 * The rate of each operation, per second across all clients. Without any rate, clients write, read and watch at a low
 * rate.
 */
export interface LoadOptions {
  readonly puts?: number;
  readonly gets?: number;
  readonly deletes?: number;
  /** Writes only if no other client has written meanwhile. */
  readonly swaps?: number;
  /** Transactions on several keys. */
  readonly txns?: number;
  /** Leases that are granted, renewed for a while, and revoked or left to expire. */
  readonly leases?: number;
  /** Locks that are taken, held and released. */
  readonly locks?: number;
  /** How many clients watch all the time. */
  readonly watchers?: number;
  /** How many connections share the operations. The default is 8. */
  readonly clients?: number;
  /** How many keys they share. The default is 20. */
  readonly keys?: number;
  /** The request timeout. The default is two seconds. */
  readonly timeout?: Time;
  /** Decides keys, values and the order of operations. */
  readonly seed?: number;
  /**
   * The file that gets the history, for `clusterctl chaos check`. Without it, the history is deleted with the cluster.
   */
  readonly history?: string;
}

/** Clients that read and write until `cluster.check()`. */
export interface Load {
  /** How many operations succeeded so far, failed, or had no response. */
  readonly tally: { readonly ok: number; readonly failed: number; readonly unknown: number };
}

export interface CheckOptions {
  /** The longest time that may pass without an acknowledged write. There is no limit by default. */
  readonly writeGap?: Time;
  /** How long the members may take to catch up. The default is 30 seconds. */
  readonly within?: Time;
}

export interface ResetOptions {
  /**
   * The password of the user root. It is needed if authentication is on, unless the cluster was started with
   * ETCDCTL_USER.
   */
  readonly rootPassword?: string;
  /** The default is 30 seconds. */
  readonly within?: Time;
}

/** A promise of etcd that was kept. */
export interface PassedCheck {
  /** `serializability`, `lost writes`, `watches`, `leases`, `locks`, `hashes`… */
  readonly name: string;
  /** What was checked. */
  readonly detail: string;
}

/** A running cluster. All methods reject with a ClusterError. */
export interface Cluster extends AsyncDisposable {
  readonly members: readonly Member[];
  /** Client URLs of all members. */
  readonly endpoints: readonly string[];
  /** The certificates for clients, or null if the cluster was started without `tls`. */
  readonly tls: Certificates | null;
  /**
   * Variables for other programs: CLUSTERCTL_ENDPOINTS, CLUSTERCTL_PORT_…, and CLUSTERCTL_RUN, which makes clusterctl's
   * commands act on this cluster. With `tls` also ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY. If this program has
   * inherited ETCDCTL_ENDPOINTS, that variable is included with the endpoints of this cluster. While another server
   * listens on port 2379, it also has a PATH on which a plain `etcdctl` reaches this cluster.
   */
  readonly env: Readonly<Record<string, string>>;

  /**
   * Resolves to client URLs of all members for a client of this program. Faults on links can then name it, as in
   * `partition({ isolate: 'client-a' })`. The same name gives the same URLs. Needs `links: true`.
   */
  endpointsOf(name: string): Promise<readonly string[]>;

  /** Resolves with the leader when it is running and a quorum follows it. */
  leader(options?: WaitOptions): Promise<Leader>;
  /** The same, but the leader's term must be later than at the last fault or, without a fault, than the first leader's. */
  newLeader(options?: WaitOptions): Promise<Leader>;
  /** Resolves when every running member has applied what was committed when this was called. */
  caughtUp(options?: WaitOptions): Promise<void>;

  /**
   * Resolves to everything that the process has written since the cluster was started, over all its restarts, whether
   * it runs or not. Lines of the last few milliseconds may be missing. Of a process that writes more than 16 MiB, the
   * oldest lines may be gone.
   */
  log(target: Target): Promise<string>;
  /**
   * Resolves to about 30 lines for a failed test: the latest faults, exits and leaders, and then the last lines of your
   * own processes and of members that exited unexpectedly. Also works after `reset()` and `close()`, and never rejects.
   */
  summary(): Promise<string>;

  /** Kills the process with SIGKILL. Healing starts it again. */
  kill(target: Target, options?: KillOptions): Promise<Fault>;
  /** Stops the process with its stop signal. Healing starts it again. */
  stop(target: Target, options?: FaultOptions): Promise<Fault>;
  /** Suspends the process with SIGSTOP until the fault is healed. */
  pause(target: Target, options?: FaultOptions): Promise<Fault>;
  /**
   * Stops the process, and resolves when it has been started again and, if it is a member, accepts connections. With
   * another etcd, it resolves when the member is ready, or after 10 s if it still runs, because its cluster may have no
   * quorum. It then rejects if the member has exited.
   */
  restart(target: Target, options?: RestartOptions): Promise<void>;
  /** Hands leadership over to this member, unless it leads already, or to any other if none is given. */
  moveLeader(to?: Target): Promise<void>;
  /**
   * Gives this member the first chance to win an election, through cuts and pauses alone. Resolves to whether the voters
   * have elected it. Also works on a declared Raft, with `links: true`.
   */
  elect(target: Target): Promise<boolean>;
  partition(shape: PartitionShape, options?: PartitionOptions): Promise<Fault>;
  /**
   * Makes these members and processes silent for all others, as if their machine were gone. That includes the clients
   * of `endpoints`. Needs `links: true`.
   */
  offline(targets: Target | readonly Target[], options?: FaultOptions & Pick<MessageOptions, 'flap'>): Promise<Fault>;
  /** Delays messages by this time. */
  delay(by: Time, options?: LinkOptions & { readonly jitter?: Time }): Promise<Fault>;
  /** Loses this share of the messages, from 0 to 1. */
  loss(share: number, options?: LinkOptions): Promise<Fault>;
  /** Limits each connection to this many bytes a second. Needs `links: true`; not for links between members. */
  rate(bytesPerSecond: number, options: LinkOptions): Promise<Fault>;
  /** Resets each connection when it would carry more than this many bytes from now on. Needs the same as `rate`. */
  cutAfter(bytes: number, options: LinkOptions): Promise<Fault>;
  /**
   * Makes syncs take longer or fail with an error such as `EIO`, or the disk full. Needs a bundled member, or
   * `disks: true`.
   */
  disk(target: Target, trouble: DiskTrouble, options?: FaultOptions): Promise<Fault>;
  /** Makes the clock of a bundled member wrong. */
  clock(target: Target, trouble: ClockTrouble, options?: FaultOptions): Promise<Fault>;
  /** Takes CPU time, files or memory away from a process. */
  starve(target: Target, of: Shortage, options?: FaultOptions): Promise<Fault>;
  /** Restarts a member of a generated cluster with damaged or missing data. Healing puts them back. */
  damage(
    target: Target,
    what: 'wal' | 'database' | 'snapshot' | 'wipe',
    options?: FaultOptions & Forceable,
  ): Promise<Fault>;
  /** Changes the cluster as operators do. After some changes, such as `compact`, there is nothing to heal. */
  change(change: ClusterChange, options?: FaultOptions): Promise<Fault>;
  /**
   * Injects any fault in the syntax of `clusterctl fault`, such as `throttle web 20%`. Rejects with a TypeError if the
   * line is invalid. `heal` and `list` inject nothing, so their result has an empty id.
   */
  fault(line: string): Promise<Fault>;
  /** Heals all faults. Like every heal, it waits up to 10 s until the running members accept connections. */
  heal(): Promise<void>;
  /**
   * Waits until the fault has taken effect, runs the block, and heals the fault, even if the block throws. Rejects if
   * the fault had no effect, because the block has proved nothing then.
   */
  during<T>(fault: Fault | Promise<Fault>, block: (fault: Fault) => T | Promise<T>): Promise<T>;

  /** Starts clients that read and write, and note what they see. There can be one load at a time. */
  load(options?: LoadOptions): Promise<Load>;
  /**
   * Heals all faults, ends the load, and checks whether the cluster has kept its promises to the clients. Rejects with
   * `broken-promise` if not; the message shows the few operations that contradict each other.
   */
  check(options?: CheckOptions): Promise<readonly PassedCheck[]>;

  /** Like the option `acceptWarnings`, but only for the current test: until the next `reset()`. */
  acceptWarnings(...codes: readonly string[]): void;
  /**
   * Makes the cluster empty and healthy for the next test. It stops the load without a check, heals all faults,
   * including those that are still being injected, starts members that are down, turns authentication off, and removes
   * all users, roles, alarms, leases, keys and their history. It reverts a downgrade, changed peer URLs and scaling.
   * The revision does not go back, and clients stay connected: their watches see the keys being deleted.
   */
  reset(options?: ResetOptions): Promise<void>;

  /** Stops all processes of the cluster, and resolves when they have exited. */
  close(): Promise<void>;
}

/** A cluster that was started with `tls: true`. */
export interface SecuredCluster extends Cluster {
  readonly tls: Certificates;
}

export type ClusterErrorCode =
  /** The cluster did not start, or was not ready in time. */
  | 'not-ready'
  /** The file in `snapshot` cannot be restored. */
  | 'bad-snapshot'
  /** A wait timed out. */
  | 'timed-out'
  /** The fault cannot be injected as requested. */
  | 'refused'
  /** A fault had no effect, or a check could not decide whether a promise was kept. */
  | 'inconclusive'
  /** A process has exited and stayed down, or keeps crashing. */
  | 'crashed'
  /** The cluster has lost a write, or broken another promise. */
  | 'broken-promise'
  /** The cluster is closed, or its supervisor has exited. */
  | 'closed';

/** Its message says what is wrong and, if known, what to do about it. */
export class ClusterError extends Error {
  override readonly name = 'ClusterError';
  readonly code: ClusterErrorCode;

  constructor(code: ClusterErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
