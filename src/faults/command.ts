/** The commands with which people break a run, and heal it. Which member `leader` means is decided when the fault is injected. Pure. */
import type { AdminClockRule, CutMode } from '../etcd/admin-protocol.ts';

/** The name of a process, or `leader`, `follower` or `random` for a member of the cluster. */
export type Target = string;

/** A link as people write it: `A>B` is one direction, `A=B` is both. */
export interface LinkSpec {
  readonly from: Target;
  readonly to: Target;
  readonly bothWays: boolean;
}

export type Partition =
  /** The target is cut off from all others. */
  | { readonly type: 'isolate'; readonly target: Target }
  /** Two groups do not hear each other. Null takes the first half of the members and the rest, in their order. */
  | { readonly type: 'halves'; readonly group: readonly Target[] | null }
  /** Two halves hear each other only through the target, which is in both. */
  | { readonly type: 'bridge'; readonly target: Target }
  /** Each member hears only its two neighbours. */
  | { readonly type: 'ring' }
  | { readonly type: 'links'; readonly links: readonly LinkSpec[] }
  /** The leader hears the others, but they do not hear it. */
  | { readonly type: 'leader-outbound' }
  /** The others hear the leader, but it hears nobody. */
  | { readonly type: 'leader-inbound' }
  /** The leader stays with the majority. */
  | { readonly type: 'majority' }
  /** The leader is left with a minority. */
  | { readonly type: 'minority' };

/** Which links a delay or a loss applies to. */
export type LinkChoice =
  /** All links of the cluster. */
  | { readonly type: 'all' }
  /** All links to and from a member. */
  | { readonly type: 'member'; readonly target: Target }
  | { readonly type: 'links'; readonly links: readonly LinkSpec[] };

export interface Timed {
  /** The fault heals by itself after this time. */
  readonly forMs?: number;
  /** The fault comes and goes: it is there for this time, then absent for as long, and so on. Only for links. */
  readonly flapMs?: number;
}

/** What can be wrong with the data of a member. */
export const damages = [
  /** A record in the middle of the log has changed. */
  'wal',
  /** The database cannot be opened, because its first pages have changed. */
  'database',
  /** The newest snapshot file is missing. */
  'snapshot',
  /** Everything is missing. */
  'wipe',
] as const;
export type Damage = (typeof damages)[number];

/** `nospace`: writes are refused, as with an exhausted quota. `corrupt`: everything is refused, as after a failed corruption check. */
export const alarmNames = ['nospace', 'corrupt'] as const;
export type AlarmName = (typeof alarmNames)[number];

/** How much more a process may take than it has already. */
export interface ResourceLimit {
  readonly resource: 'files' | 'memory';
  /** A number of files, or of bytes. */
  readonly more: number;
}

/** What is wrong with a disk. */
export interface DiskRule {
  readonly slowMs: number;
  /** The error with which syncs fail, or null. */
  readonly error: string | null;
  readonly isFull: boolean;
}

export type FaultCommand = Timed & UntimedCommand;

/** A command without its times. */
export type UntimedCommand =
  | {
      readonly type: 'kill';
      readonly target: Target;
      /** What the member has written but not synced is lost, as if the power had failed. */
      readonly losesUnsynced: boolean;
      /** The log ends with a part of a record, as if the power had failed in the middle of a write. */
      readonly tearsWal: boolean;
    }
  | { readonly type: 'stop' | 'restart' | 'pause'; readonly target: Target }
  | { readonly type: 'resume'; readonly target: Target }
  /** Null stands for any other voter. */
  | { readonly type: 'move-leader'; readonly to: Target | null }
  | {
      readonly type: 'partition';
      readonly partition: Partition;
      readonly mode: CutMode;
      readonly messages: readonly string[] | null;
    }
  | {
      readonly type: 'delay';
      readonly links: LinkChoice;
      readonly delayMs: number;
      readonly jitterMs: number;
      readonly messages: readonly string[] | null;
    }
  | {
      readonly type: 'loss';
      readonly links: LinkChoice;
      /** The share of lost messages, from 0 to 1. */
      readonly share: number;
      readonly messages: readonly string[] | null;
    }
  | { readonly type: 'disk'; readonly target: Target; readonly rule: DiskRule }
  | { readonly type: 'clock'; readonly target: Target; readonly rule: AdminClockRule }
  | { readonly type: 'damage'; readonly target: Target; readonly what: Damage; readonly isForced: boolean }
  /** The member is removed for good, and a new one without data takes its place. */
  | { readonly type: 'replace'; readonly target: Target; readonly isLearnerFirst: boolean; readonly isForced: boolean }
  /** The member is removed from its cluster. Healing adds a new one in its place. */
  | { readonly type: 'remove'; readonly target: Target; readonly isForced: boolean }
  /** Raises an alarm, for which all members refuse requests. */
  | { readonly type: 'alarm'; readonly target: Target; readonly alarm: AlarmName }
  /** Forgets all earlier revisions of the keys. */
  | { readonly type: 'compact' }
  | { readonly type: 'defrag'; readonly target: Target }
  | { readonly type: 'rolling-restart' }
  /** Leadership moves to another member after each interval. */
  | { readonly type: 'elections'; readonly everyMs: number }
  /** The process gets only this share of the time, from 0 to 1. */
  | { readonly type: 'throttle'; readonly target: Target; readonly share: number }
  | { readonly type: 'limit'; readonly target: Target; readonly limit: ResourceLimit }
  /** The member is down until the others have dropped the part of the log that it needs. */
  | { readonly type: 'outdate'; readonly target: Target }
  | { readonly type: 'heal'; readonly ids: readonly string[] | 'all' }
  | { readonly type: 'list' };

export const faultVerbs = [
  'kill',
  'stop',
  'restart',
  'pause',
  'resume',
  'move-leader',
  'partition',
  'delay',
  'loss',
  'disk',
  'clock',
  'damage',
  'replace',
  'outdate',
  'remove',
  'alarm',
  'compact',
  'defrag',
  'rolling-restart',
  'elections',
  'throttle',
  'limit',
  'heal',
  'list',
] as const;
export type FaultVerb = (typeof faultVerbs)[number];

/** Words that stand for a member. A process with such a name has priority. */
export const roleTargets = ['leader', 'follower', 'random'] as const;
