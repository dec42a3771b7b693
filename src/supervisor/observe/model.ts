/**
 * A snapshot of a run: processes, cluster members, leader history, links and faults. The dashboard draws the snapshot;
 * `status --cluster --json` and NDJSON events report the snapshot. These types are plain values without behaviour.
 *
 * Timestamps named `…Ms` are Unix time in milliseconds, unless the name says monotonic. Ids are unpadded hex.
 */

import type { AdminLog, AdminMessage, AdminRefusal } from '../../etcd/admin-protocol.ts';
import type { Address } from '../participant.ts';
import type { Exit } from '../process/machine.ts';

export type Role = 'leader' | 'follower' | 'candidate' | 'pre-candidate' | 'learner';

/** The `clientError` of a member that responds but cannot serve reads, because its cluster has no leader. */
export const leaderless = 'it does not know a leader';

/**
 * What a member reports about itself. A field is null until its value is known, or if the member does not report the
 * field.
 */
export interface MemberFacts {
  /** In a declared cluster, these two ids are the names of the process and of the cluster. */
  readonly memberId: string | null;
  readonly clusterId: string | null;
  readonly version: string | null;
  readonly role: Role | null;
  readonly term: number | null;
  /** "0" if the member knows of no leader. */
  readonly leader: string | null;
  /**
   * The candidate that has the member's vote in this term, or "0". Only bundled members report `vote` and `refusal`.
   */
  readonly vote?: string | undefined;
  /** The last request for a vote that the member has refused in this term, since it started. */
  readonly refusal?: AdminRefusal | null | undefined;
  /** The committed index, as in `etcdctl endpoint status`. */
  readonly raftIndex: number | null;
  /** When `raftIndex` was requested. Absent if the member pushes the index, or has not been asked. */
  readonly indexAskedMs?: number | undefined;
  /** Present if a declared cluster has the setting `commit`, from which `raftIndex` then comes. */
  readonly hasCommit?: true;
  readonly appliedIndex: number | null;
  /** The member's lag behind the cluster's highest raft index, in entries: at most 60 samples, oldest first. */
  readonly lag: readonly number[];
  readonly commitsPerSecond: number | null;
  readonly dbBytes: number | null;
  readonly dbInUseBytes: number | null;
  readonly syncP99Ms: number | null;
  /** How long ago the member heard of a leader. Null unless the member would campaign if it heard nothing more. */
  readonly heardMs: number | null;
  /** How soon the member would campaign. */
  readonly campaignInMs: number | null;
  /** The cluster's active alarms, such as `NOSPACE`. Absent if the member has not reported its list of alarms. */
  readonly alarms?: readonly string[] | undefined;
  /**
   * The sorted ids of the voting members, as far as this member has applied the log. Absent or empty if the member does
   * not tell.
   */
  readonly voters?: readonly string[] | undefined;
  /** The ids among `voters` that have never run. */
  readonly unstartedVoters?: readonly string[] | undefined;
  /** Only bundled members report their Raft log, and only while a dashboard shows the log. */
  readonly log?: RaftLogFacts | undefined;
  /** Empty in a declared cluster. */
  readonly clientUrl: string;
  /** The latency of the last health check. Null if the check failed or none was made. */
  readonly healthMs: number | null;
  /** If the last health check failed, and the member already led when the check began: the term that the member led. */
  readonly unhealthyTerm?: number | null;
  /**
   * Why the last request to the client address failed. Null if the request succeeded, or none was made. An unresponsive
   * etcd is observed through its log (a bundled member through its admin socket), and has no health. In a declared
   * cluster, this is why the role, the term or the commit index is unknown.
   */
  readonly clientError: string | null;
  /** Bundled members push over their admin socket, and other etcds are polled. The rest serve declared clusters. */
  readonly source: 'admin' | 'poll' | 'exec' | 'http' | 'log';
  readonly updatedMs: number;
}

export interface RaftLogFacts extends AdminLog {
  /**
   * The first and last index of the uncommitted entries that the member was seen to discard, and the member's term
   * then.
   */
  readonly replaced?: { readonly from: number; readonly to: number; readonly inTerm: number } | undefined;
}

/** A process that is a member of a cluster. */
export type Member = ProcessFacts & { readonly member: MemberFacts };

export function isMember(process: ProcessFacts): process is Member {
  return process.member !== null;
}

/** Whether a process is a member that speaks etcd's API and reports its figures. */
export function isEtcd<T extends ProcessFacts>(process: T): process is T & { readonly member: EtcdFacts } {
  return process.member?.source === 'admin' || process.member?.source === 'poll';
}

/** Whether the process runs, or is an etcd that has yet to exit: it leads and votes until then, but takes no new clients. */
export function takesPartInRaft(process: ProcessFacts): boolean {
  return (
    process.state === 'running' || (process.state === 'stopping' && isEtcd(process) && process.member.role !== null)
  );
}

/** Whether a stopping etcd has closed its client port, and goes on. It waits for open requests then, such as watches. */
export function waitsForClients(process: ProcessFacts): boolean {
  return process.state === 'stopping' && takesPartInRaft(process) && process.member?.clientError != null;
}

type EtcdFacts = MemberFacts & { readonly source: 'admin' | 'poll' };

/** What the supervisor concludes about a cluster that `clusterctl.yaml` declares. */
export interface ClusterFacts {
  readonly name: string;
  /** Null if nobody leads. */
  readonly leader: string | null;
  /** The members that claim to lead at the same time. There are none, or at least two. */
  readonly rivals: readonly string[];
}

/** The leader that `new-leader` compares with: the run's first leader of a cluster, renewed at each fault. */
export interface LeaderBaseline {
  /** The id of the cluster. */
  readonly cluster: string;
  readonly name: string;
  /** The highest term that had a leader then. 0 if the members report no terms. */
  readonly term: number;
  /** Whether another member has led since. */
  readonly wasReplaced: boolean;
}

export interface ProcessFacts {
  readonly name: string;
  readonly colourIndex: number;
  readonly state: 'waiting' | 'running' | 'stopping' | 'stopped' | 'paused';
  /** How the process last exited. Null while the process runs or before it ran. */
  readonly exit: Exit | null;
  /** The same for people: "exited with code 1". */
  readonly ended: string | null;
  /** Why the process need not run: a successful task, `autostart: false`, or the user's stop. Absent in old recordings. */
  readonly idle?: 'done' | 'dormant' | 'stopped' | null | undefined;
  readonly ready: boolean;
  /** Whether the process runs on a pseudo-terminal. */
  readonly tty: boolean;
  readonly pid: number | null;
  readonly port: number | null;
  /**
   * Where the process listens, main address first. Hosts are as in a URL. Absent if unknown, or if the process does not
   * run.
   */
  readonly listening?: readonly Address[] | undefined;
  /** When this instance started, in Unix milliseconds. */
  readonly startedMs: number | null;
  readonly restarts: number;
  /** The CPU use between the last two samples as a share of one core, from 0 to n. Null if it cannot be read. */
  readonly cpu: number | null;
  readonly rssBytes: number | null;
  /** Null if the process is neither an etcd nor a member of a declared cluster. */
  readonly member: MemberFacts | null;
  /** Present if the process is `etcd gateway` or `etcd grpc-proxy`: the host and port on which it listens. */
  readonly proxy?: string | undefined;
  /** Present if the process has a data folder for disk faults. */
  readonly hasData?: true | undefined;
  /**
   * Present if the process's declared cluster has the commands `remove` and `add`, or `moveLeader`. Recordings omit
   * both.
   */
  readonly changesMembers?: true | undefined;
  readonly movesLeader?: true | undefined;
  /** Present for a member of a generated cluster, whose name is the name of its entry. Recordings omit this field. */
  readonly generated?: { readonly entry: string; readonly dataDir: string } | undefined;
  /** Present for a remote member. Such a member has no process, and counts as stopped while it does not respond. */
  readonly remote?: RemoteFacts | undefined;
}

/** A member that has left the run, or whose process is now another member. */
export interface FormerMember extends Pick<ProcessFacts, 'name' | 'colourIndex'> {
  readonly memberId: string;
  /** When the member's process left the run. Null if the process has stayed. */
  readonly leftMs: number | null;
}

export interface RemoteFacts {
  /** The kinds of faults for which there are commands. */
  readonly faults: readonly string[];
}

/** One direction of a link between two members, which are named by their processes. */
export interface LinkFacts {
  readonly from: string;
  readonly to: string;
  readonly up: boolean | null;
  readonly rttMs: number | null;
  /** Ids of the active faults that touch this direction. */
  readonly faults: readonly string[];
}

/** What a fault does to one direction of a link, whose ends are named by their processes. */
export interface FaultLink {
  readonly from: string;
  readonly to: string;
  readonly cut: boolean;
  /** The share of lost messages, from 0 to 1. */
  readonly loss: number;
  readonly delayMs: number;
  /** The types of Raft messages that all this applies to, or all if absent. */
  readonly messages?: readonly string[] | undefined;
}

/** A process or a named client that has connected to a process through the relay. */
export interface CallFacts {
  readonly caller: string;
  readonly server: string;
  /** How many connections are open now. */
  readonly connections: number;
  /** What the first bytes of the connections have shown. Absent until then. */
  readonly protocol?: LinkProtocol;
  /** Present if a connection has switched to TLS within PostgreSQL's or MySQL's protocol, which hides its writes. */
  readonly isEncrypted?: true;
  /**
   * Present if the caller has sent a write to PostgreSQL, Redis or MySQL, or has run stored code there. Writes are
   * observed only after `RelayCalls.watchForWrites`.
   */
  readonly hasWritten?: true;
  /** What the caller has sent since the steps began, if anything. Observed like `hasWritten`. TLS hides writes. */
  readonly inSteps?: 'requests' | 'writes';
  /** Present if the caller asks Sentinel or Redis Cluster for the primary, or has a URL with several hosts of this protocol. */
  readonly findsPrimary?: true;
  /** What has come of the last `stale-primary` on the link, also after its heal. */
  readonly readOnly?: ReadOnlyFacts | undefined;
  /** What the caller has on this etcd member now, in the order of `etcdHoldings`. Absent if nothing. TLS hides it. */
  readonly holds?: readonly EtcdHolding[] | undefined;
}

/**
 * What ties a client to one etcd member. A lease is on the member that has last renewed it. `lock` stands for a lease
 * with which the client holds or awaits a lock, or campaigns in an election.
 */
export const etcdHoldings = ['lock', 'lease', 'watch'] as const;
export type EtcdHolding = (typeof etcdHoldings)[number];

/** A client that had something on a member when a fault hit the member, or their link. */
export interface Holder extends Pick<CallFacts, 'caller' | 'server'> {
  readonly holds: readonly EtcdHolding[];
}

/** `encrypted` is TLS from the first byte on. */
export type LinkProtocol = 'postgres' | 'redis' | 'mysql' | 'other' | 'encrypted';

/** The connections that `stale-primary` has made read-only. */
export interface ReadOnlyFacts {
  readonly connections: number;
  /** How many of these connections are still open. */
  readonly open: number;
  /**
   * The first error that a caller has got for a write. The error contains nothing of the request but the name of its
   * command.
   */
  readonly error: string | null;
  /** Present if a write was refused on a connection that is still open. */
  readonly stuck?:
    | {
        readonly connections: number;
        /** The latest Unix time since which one of these connections has refused two writes. 0 if none has. */
        readonly twiceSinceMs: number;
      }
    | undefined;
  /** Why the fault has missed a connection, if any. `whyMissed` in src/faults puts the obstacle into words. */
  readonly obstacle?: ReadOnlyObstacle | undefined;
}

export const readOnlyObstacles = [
  // Only recordings of 0.12.0 and earlier have this.
  'mysql',
  'other',
  'encrypted',
  'caller-requires-tls',
  'server-requires-tls',
  'remote-tls',
  'parameter-not-taken',
  'statement-refused',
  'compressed',
  'made-writable',
  'unreadable',
] as const;
export type ReadOnlyObstacle = (typeof readOnlyObstacles)[number];

/** What a fault has left behind at its heal. Only `stale-primary` has an aftermath. */
export interface Aftermath {
  /** For people. If the fault has had no effect, this names the cause. */
  readonly summary: string;
  /** The connections that the fault has missed, although the fault has had an effect on other connections. */
  readonly gaps: readonly string[];
  /** The sum over all links of the fault. */
  readonly readOnly: ReadOnlyFacts;
}

/** A server outside the run that `clusterctl.yaml` declares. */
export interface ServiceFacts {
  readonly name: string;
  /** `HOST:PORT` or the path of a unix socket. Several have commas between them. */
  readonly address: string;
  /** Whether the service has accepted the supervisor's last connection, which no fault affects. */
  readonly isUp: boolean;
  /** Why the service is down, or null. */
  readonly error: string | null;
}

/**
 * An address outside the run that processes have connected to, and that no service has. Faults do not reach the
 * address.
 */
export interface UndeclaredAddress {
  /** `HOST:PORT`. */
  readonly address: string;
  readonly callers: readonly string[];
  /** The line under `services:` that would declare the address. */
  readonly declaration: string;
}

/** A fault that has been injected and not healed yet. */
export interface FaultFacts {
  /** A short and stable id such as "f1", for `fault heal ID`. */
  readonly id: string;
  /** The kind of the fault, which is the verb of its command: `partition`, `delay`, `kill`… */
  readonly type: string;
  /** The command that injects the same fault, such as "partition --isolate etcd1". */
  readonly command: string;
  /**
   * The same command as data; `injectionOf` in src/faults gives the command its type. Releases up to 0.2.0 omit this
   * field.
   */
  readonly injection?: object | undefined;
  /** How much later messages arrive because of the fault. Null if the fault delays none. */
  readonly delayMs: number | null;
  /** What the fault does, for people: "etcd1 is cut off from etcd2, etcd3". */
  readonly text: string;
  /** Names of processes. */
  readonly targets: readonly string[];
  /** Present if the command has named a share of a cluster instead of a process. */
  readonly share?: 'all' | 'majority' | 'minority' | undefined;
  /** The directions of links that the fault touches. */
  readonly links: readonly FaultLink[];
  /** Absent if there were none, or if the run has no relay. */
  readonly holders?: readonly Holder[];
  /** Present if the fault suspends and resumes its targets all the time. The targets are not shown as paused. */
  readonly isSuspending?: true;
  /** Present if the connections that the fault has hit stay under its effect after its end. */
  readonly staysInEffect?: true;
  /** Present if the fault is switched on and off all the time. */
  readonly isFlapping?: true;
  readonly injectedMs: number;
  /** When the effect of the fault was first observed. Null if no effect has been observed yet. */
  readonly effectiveMs: number | null;
  /** When the supervisor heals the fault. Null if the fault needs an explicit heal. */
  readonly healsMs: number | null;
  /** Present only once the fault is healed. */
  readonly aftermath?: Aftermath;
}

/**
 * An event in the dashboard's timeline and in the NDJSON stream.
 *
 * `cluster` is the id of a cluster. `from`, `to` and `member` are names of processes, or the id of a member that does
 * not belong to this run. A declared cluster uses its name as its id, and its `term` is null if its members report
 * none.
 */
export type RunEvent =
  /**
   * `to` leads in `term`. Reported once for each term with an observed leader, and again if a leader that was presumed
   * lost still leads.
   */
  | {
      readonly type: 'leader-changed';
      readonly atMs: number;
      readonly cluster: string;
      readonly from: string | null;
      readonly to: string;
      readonly term: number | null;
      /** Time since the old leader's observed loss, or the fault. Null for the first leader, 0 if no gap was seen. */
      readonly downtimeMs: number | null;
      /** Present if the gap may have begun before it was noticed. */
      readonly isLowerBound?: true;
    }
  /** The cluster has lost its leader: `from` has exited, stepped down, or lost its majority. */
  | {
      readonly type: 'leader-lost';
      readonly atMs: number;
      readonly cluster: string;
      readonly from: string;
      readonly term: number | null;
    }
  /** Several members of a declared cluster claim to lead. Reported again when the number of rivals changes. */
  | {
      readonly type: 'two-leaders';
      readonly atMs: number;
      readonly cluster: string;
      readonly members: readonly string[];
    }
  | { readonly type: 'two-leaders-ended'; readonly atMs: number; readonly cluster: string; readonly afterMs: number }
  | {
      readonly type: 'election';
      readonly atMs: number;
      readonly cluster: string;
      /** The member that campaigns, or asks whether it may (pre-vote). */
      readonly member: string;
      /** The term in which the member wants to lead. */
      readonly term: number;
    }
  | { readonly type: 'fault-injected'; readonly atMs: number; readonly fault: FaultFacts }
  | { readonly type: 'fault-effective'; readonly atMs: number; readonly id: string; readonly afterMs: number }
  | {
      readonly type: 'fault-healed';
      readonly atMs: number;
      readonly id: string;
      readonly command: string;
      readonly aftermath?: Aftermath | undefined;
    }
  /** A member has started. */
  | { readonly type: 'member-started'; readonly atMs: number; readonly name: string; readonly pid: number }
  | {
      readonly type: 'member-exited';
      readonly atMs: number;
      readonly name: string;
      readonly code: number | null;
      readonly signal: string | null;
    };

/** A Raft message as one of its two ends saw it. `from` and `to` are ids of members. Real etcds report none. */
export interface MessageFacts extends Omit<AdminMessage, 'at'> {
  readonly atMs: number;
}

/** The most messages that are kept: the messages of some fifty elections among three members. */
export const messagesMax = 2_000;

/** The maximum number of retained events. Only a crash loop that lasts for days exceeds this limit. */
export const eventsMax = 10_000;

export interface Observation {
  readonly atMs: number;
  readonly startedMs: number;
  readonly processes: readonly ProcessFacts[];
  /** The oldest first. Absent if there are none. */
  readonly formerMembers?: readonly FormerMember[];
  /** The declared clusters. Absent if the run has none. */
  readonly clusters?: readonly ClusterFacts[];
  readonly links: readonly LinkFacts[];
  /** Who has connected to whom through the relay. Absent if the run has no relay. */
  readonly calls?: readonly CallFacts[];
  /** Absent if none is declared. */
  readonly services?: readonly ServiceFacts[];
  /** Why output does not reach the log history. Absent while the output is stored. */
  readonly historyError?: string | undefined;
  /** How many warnings the run's own log history has. 0 if it has only hints, and absent if the run has written none. */
  readonly warnings?: number | undefined;
  /** What has happened to the folders of the run, and how to save its data. Absent if nothing has. */
  readonly lostFolder?: string | undefined;
  readonly faults: readonly FaultFacts[];
  /** Absent in recordings. */
  readonly leaderBaselines?: readonly LeaderBaseline[] | undefined;
  /** The last `eventsMax` events of the run, oldest first. New events are appended, and `atMs` never decreases. */
  readonly events: readonly RunEvent[];
  /**
   * The last `messagesMax` election messages, oldest first. The messages are collected only while there is a
   * subscriber.
   */
  readonly messages: readonly MessageFacts[];
}
