/** The part of the answer of Maintenance.Status that is needed to observe an etcd from outside. Ids are unpadded hex, as etcd logs them. */
export interface MemberStatus {
  readonly memberId: string;
  readonly clusterId: string;
  readonly version: string;
  readonly term: number;
  /** "0" if the member knows of no leader. */
  readonly leader: string;
  readonly isLearner: boolean;
  /** What is wrong, in the member's own words. Mostly these are alarms. */
  readonly errors: readonly string[];
  /** The committed index. */
  readonly raftIndex: number;
  readonly appliedIndex: number;
  readonly dbBytes: number;
  /** 0 if the etcd does not report it. */
  readonly dbInUseBytes: number;
}

/** Why an etcd has not answered a call. */
export interface MemberFailure {
  /**
   * `noUser`: it has authentication, and the call had no user. `oldToken`: the user must log in again. `denied`: the user lacks the rights.
   * `learner`: learners do not answer this call. `unreachable`: the network has refused or reset the connection, which silence does not prove.
   */
  readonly type: 'noUser' | 'oldToken' | 'denied' | 'learner' | 'unreachable' | 'other';
  /** The reason, for people. */
  readonly text: string;
}

/** Whether the call would need another user. */
export function needsRoot({ type }: MemberFailure): boolean {
  return type === 'noUser' || type === 'denied';
}
