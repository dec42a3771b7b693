/**
 * The admin socket of a bundled member. It speaks newline-delimited JSON over a unix socket (mode 0600), on which the member listens if
 * `CLUSTERCTL_ADMIN_SOCKET` names a path. The socket pushes what the member knows about itself and takes fault orders. Nothing of this
 * comes from etcd.
 *
 * Each request gets one answer with its id. Answers may come in any order, with pushes between them. Member ids are unpadded hex, as etcd
 * logs them. Times are in milliseconds; `atMs` is the wall clock (Unix time).
 */

export const adminSocketVariable = 'CLUSTERCTL_ADMIN_SOCKET';

/**
 * Names a file. While it exists, a member's stop ends streams and lock requests at once, whatever its `recovery`. Unlike a socket, it
 * also serves any number of members that a script starts.
 */
export const stopEarlyVariable = 'CLUSTERCTL_STOP_EARLY_FILE';

/**
 * Added to the path of the socket, this names a file with `AdminCommands`. A member reads it once it listens and before it talks to its
 * peers, so the faults of a run also apply to a member that starts in the middle of it.
 */
export const adminOrdersSuffix = '.orders';

export interface AdminCommands {
  readonly links: readonly AdminLinkRule[];
  readonly disk: AdminDiskRule | null;
  /** Absent, as null, means that the clock is right. */
  readonly clock?: AdminClockRule | null;
}

/** The most bytes in a line. A longer one is refused, and its connection closed. */
export const adminLineBytesMax = 256 * 1024;

/**
 * What a cut does to the messages of a link.
 * - `hold` acts like a pulled cable or a firewall that drops packets. Messages wait in order and arrive late when the link is healed. As
 *   many wait as a stream holds; the rest is lost.
 * - `drop` loses them silently.
 * - `reset` acts like a firewall that refuses. Messages are lost, and their sender knows at once.
 */
export const cutModes = ['hold', 'drop', 'reset'] as const;
export type CutMode = (typeof cutModes)[number];

/**
 * What happens to Raft messages in one direction of one link. `out` is from this member to the peer. Several rules may match a message. Of
 * their cuts, the last one in the order of `cutModes` applies. The message is lost if any rule loses it, and its delays add up.
 */
export interface AdminLinkRule {
  readonly peer: string;
  readonly direction: 'in' | 'out';
  /** What becomes of messages while nothing passes. They are always whole ones, never a part of one. Null: the link is not cut. */
  readonly cut: CutMode | null;
  /** How late each message is, plus or minus up to the jitter. */
  readonly delayMs: number;
  readonly jitterMs: number;
  /** For `in`: a delay of HTTP responses only. The peer delays its Raft messages itself, but cannot tell who sent a request. */
  readonly responseDelayMs?: number | undefined;
  /** The share of lost messages, from 0 to 1. */
  readonly loss: number;
  /** The types of Raft messages (`MsgApp`, `MsgHeartbeat`…) that the rule applies to. Null means all. */
  readonly messages: readonly string[] | null;
}

/** What happens to syncs of the WAL and the database. */
export interface AdminDiskRule {
  /** How much longer each sync takes. */
  readonly syncDelayMs: number;
  /** The error with which all syncs fail from now on, such as `EIO` or `ENOSPC`. Null if they work. */
  readonly syncError: string | null;
  /** True if there is no space left: every write fails with ENOSPC. Absent means false. */
  readonly isFull?: boolean;
}

/** How the clock of a member differs from the real one. Its log lines keep the real time. */
export interface AdminClockRule {
  /** How far ahead the time of day is. Negative if it is behind. */
  readonly jumpMs: number;
  /** A further jump, which is taken and taken back several times a second. */
  readonly strobeMs: number;
  /** How fast the clock and all timers run: 1.1 is 10 % too fast. */
  readonly rate: number;
}

export type AdminRequest =
  | { readonly id: number; readonly op: 'set-links'; readonly rules: readonly AdminLinkRule[] }
  | { readonly id: number; readonly op: 'set-disk'; readonly rule: AdminDiskRule | null }
  | { readonly id: number; readonly op: 'set-clock'; readonly rule: AdminClockRule | null }
  /**
   * Loses what was written but not synced, and never reports a write or a sync as done again. The answer says how much was lost. Then the
   * process has to be killed.
   */
  | { readonly id: number; readonly op: 'lose-power' }
  /**
   * Answered with the current state, or with an error while the member is still reading its log. `everyMs` also requests pushes at this
   * interval, with 0 for none. If it is not 0, there is also a push on each change of leader, term or role, and as soon as there is a
   * state. With `log`, each status on this connection includes the Raft log.
   */
  | { readonly id: number; readonly op: 'status'; readonly everyMs: number; readonly log?: boolean | undefined }
  /** Answered when the other member leads. It is an error if this member does not lead, or if the other one does not take over in time. */
  | { readonly id: number; readonly op: 'move-leader'; readonly to: string }
  /** Begins or ends reports of Raft messages (`AdminMessage`) over this connection. They cost nothing while nobody asks for them. */
  | { readonly id: number; readonly op: 'messages'; readonly on: boolean }
  /** Sends each of these peers a message that their transport counts and removes. This shows the effect of rules on an idle link. */
  | { readonly id: number; readonly op: 'probe'; readonly peers: readonly string[] };

export type AdminAnswer =
  | { readonly id: number; readonly ok: true; readonly status?: AdminStatus; readonly lostBytes?: number }
  | { readonly id: number; readonly ok: false; readonly error: string };

/** What cuts have done to the messages of a link since the member started. */
export interface HeldCounters {
  /** Messages that a cut is holding back now. */
  readonly outHeld: number;
  readonly inHeld: number;
  /** Messages that a cut had held back, and that went on after it was healed. */
  readonly outLate: number;
  readonly inLate: number;
  /** Messages that were lost because too many were being held back already. */
  readonly outOverflowed: number;
  readonly inOverflowed: number;
}

/** How a link looks from this member. */
export interface AdminLink extends HeldCounters {
  readonly peer: string;
  /** True if the streams are up. */
  readonly active: boolean;
  /** The round trip time that the prober measured. Null before its first answer. */
  readonly rttMs: number | null;
  /** Messages that passed, and messages that a rule has held, dropped or delayed, since the member started. */
  readonly outPassed: number;
  readonly outHit: number;
  readonly inPassed: number;
  readonly inHit: number;
  /** Probes from the peer that have passed all rules. They are included in `inPassed`, or in `inHit` if they were delayed. */
  readonly inProbes: number;
}

/** The terms of the last entries of a Raft log. */
export interface AdminLog {
  readonly lastIndex: number;
  /** The first known entry of each of the last terms, oldest first. Nothing is reported about earlier entries. */
  readonly terms: readonly { readonly index: number; readonly term: number }[];
}

/** Why a member has refused a candidate: it has `voted` for another, the candidate has an older `log`, or the member knows a `leader`. */
export const refusalReasons = ['voted', 'log', 'leader'] as const;
export type RefusalReason = (typeof refusalReasons)[number];

export interface AdminRefusal {
  readonly candidate: string;
  readonly isPreVote: boolean;
  readonly reason: RefusalReason;
}

export interface AdminStatus {
  readonly name: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly atMs: number;
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  readonly isLearner: boolean;
  readonly term: number;
  /** "0" if no leader is known. */
  readonly leader: string;
  /** The candidate that has its vote in this term, or "0". Absent from older members, like `refusal`. */
  readonly vote?: string;
  /** The last request for a vote that it has refused in this term, since it started. */
  readonly refusal?: AdminRefusal | null;
  /** The first index that is still in memory. A member that needs an earlier one is sent a snapshot. */
  readonly firstIndex: number;
  /** The last index of the log. */
  readonly lastIndex: number;
  readonly committed: number;
  readonly applied: number;
  readonly revision: number;
  readonly dbBytes: number;
  readonly dbInUseBytes: number;
  /** Since when it has not heard of a leader, and how soon it campaigns. Null if it leads or will not campaign, and absent from older members. */
  readonly election?: { readonly heardMs: number; readonly campaignInMs: number } | null;
  /** The 99th percentile of the WAL syncs in the last seconds. Null if there were none. */
  readonly syncP99Ms: number | null;
  /** Syncs and writes that a disk rule has slowed down or failed, since the member started. */
  readonly syncsHit: number;
  /** The time of day by the member's own clock. `atMs` is the real one. */
  readonly clockMs: number;
  readonly links: readonly AdminLink[];
  /** The cluster's active alarms, such as `NOSPACE`. Absent from older members. */
  readonly alarms?: readonly string[];
  /** The sorted ids of the voting members. Absent from older members. */
  readonly voters?: readonly string[];
  /** Those of `voters` that have never published their client URLs. Absent from older members. */
  readonly unstartedVoters?: readonly string[];
  /** Present only on request. */
  readonly log?: AdminLog;
}

/**
 * A Raft message between two members, without the data of users. All those are reported that decide who leads. Of the others, only the first
 * few on each link in each term are, which show how a leader takes over.
 */
export interface AdminMessage {
  /** In milliseconds of `performance.timeOrigin + performance.now()`. Faults that change the member's clock do not change this one. */
  readonly at: number;
  /** `received`: Raft has received it. */
  readonly seen: 'sent' | 'received';
  /** What a fault did to a message that was sent. Null if no fault affected it. */
  readonly fate: 'lost' | 'held' | 'delayed' | null;
  /** As in etcd's logs: `MsgVote`, for example. */
  readonly type: string;
  readonly from: string;
  readonly to: string;
  readonly term: number;
  readonly logTerm: number;
  readonly index: number;
  readonly commit: number;
  readonly reject: boolean;
  /** The number of entries. */
  readonly entries: number;
  /** The size of the context. A request for votes has one if its sender was told to take over. */
  readonly contextBytes: number;
  /** With a request for votes that is sent: for how long nothing had come from a leader. Null if nothing ever has, or with other messages. */
  readonly silentMs: number | null;
}

export type AdminPush =
  | { readonly event: 'status'; readonly status: AdminStatus }
  /** `missed` is the number of messages before these that were too many to report. */
  | { readonly event: 'messages'; readonly messages: readonly AdminMessage[]; readonly missed: number };

export interface ListedMember {
  readonly id: string;
  readonly isLearner: boolean;
  readonly clientUrls: readonly string[];
}

/** Returns the ids of the members that vote, sorted, so that the lists of all members of a cluster are equal. */
export function voterIds(members: readonly ListedMember[]): Required<Pick<AdminStatus, 'voters' | 'unstartedVoters'>> {
  const idsOf = (some: readonly ListedMember[]) => some.flatMap(({ id, isLearner }) => (isLearner ? [] : id)).sort();
  return {
    voters: idsOf(members),
    unstartedVoters: idsOf(members.filter(({ clientUrls }) => clientUrls.length === 0)),
  };
}
