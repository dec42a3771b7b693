/** What a trial consists of. Pure. */
import type { SequenceFile } from '../../search/search.ts';
import type { Terms } from '../../search/selection.ts';
import type { FaultChoice } from './choices.ts';

export type Trial = readonly Move[];
export type Move = SingleFault | Storm | ElectionSequence;

export interface SingleFault {
  readonly type: 'fault';
  readonly choice: FaultChoice;
  /** How long the fault is held, or half of the time that the fault takes back. Other faults ignore this field. */
  readonly ms: number;
  /** The fault comes while the previous fault lasts. Otherwise everything has recovered first. */
  readonly overlapsPrevious: boolean;
  /** The probes pause until this long after the fault. */
  readonly idleMs?: number;
  /** How often the fault is injected, each time after a recovery. Default: once. */
  readonly times?: number;
  /** The actions that run as soon as the fault has taken effect. */
  readonly actions?: readonly string[];
  /**
   * The same fault on further targets, each after a recovery. Shrinking keeps the targets: which target matters is
   * chance.
   */
  readonly later?: readonly FaultChoice[];
  /** What happens to etcd's data before the fault, and in the middle of the fault. */
  readonly before?: EtcdChange | undefined;
  readonly meanwhile?: EtcdChange;
  /** How long the application is watched once the members are back. */
  readonly afterMs?: number;
  /** The fault ends with the failover, but at the latest after this time. `ms` is then its minimum. */
  readonly failoverMaxMs?: number;
  /** Present if the fault is the kill of a leader whose replication was cut first. */
  readonly afterCut?: ReplicationCut | undefined;
  /** The fault is an essential trial of this cluster under test. Such trials share a stack, unless they have `needsFirstLeader`. */
  readonly cluster?: string;
  /** The fault must hit the member that led at the start, so no other trial may come first on its stack. */
  readonly needsFirstLeader?: boolean;
}

export interface ReplicationCut {
  /** The step `names` that the two faults need, or null. */
  readonly names: Readonly<Record<string, string>> | null;
  /** The words of the two faults. */
  readonly cut: string;
  readonly kill: string;
}

export interface EtcdChange {
  /** The key that is written and deleted. Null if every key would reach the application. */
  readonly key: string | null;
  readonly compacts: boolean;
}

/** Many faults on the members of one Raft. Such a move has a stack for itself. */
interface RaftMove {
  readonly cluster: string;
  /** The move's name in the output: `storm kv`. */
  readonly words: string;
  /** A clause for people. */
  readonly says: string;
  /** The terms of all faults that the move may inject, for `only` and `except`. */
  readonly terms: Terms;
  readonly restartsMembers: boolean;
  /** Whether an application may show late harm after the move. */
  readonly isCalled: boolean;
  /** The move's power failures have been replaced, because a member does not start after a power failure. */
  readonly hasPlainKills?: true;
  /** Absent unless each member's copy is read after the move. */
  readonly ending?: Ending | undefined;
  /** Returns how long the cluster takes to replace its leader. Must not change once a storm has begun. */
  failoverMs(): number;
}

/**
 * What a kill becomes: a stop if a kill would endanger data, a power failure where possible, and a cut if kills are
 * left out.
 */
export type Crash = 'kill' | 'stop' | 'power' | 'cut';

/**
 * All members restart, unless `crash` is a cut. Then each of `members` is read, and is elected before the read if
 * `elects`.
 */
export interface Ending {
  readonly crash: Crash;
  readonly members: readonly string[];
  readonly elects: boolean;
  readonly hasReads: boolean;
}

export interface Storm extends RaftMove {
  readonly type: 'storm';
  readonly parts: readonly StormPart[];
  /** The words that stand for the member that a cut or a restart hits. */
  readonly targets: readonly string[];
}

export interface StormPart {
  readonly verb: string;
  readonly noun: string;
  wordsOf(target: string): string;
}

export interface ElectionSequence extends RaftMove {
  readonly type: 'sequence';
  readonly file: SequenceFile;
  readonly crash: Crash;
  /** Whether the load can carry out the sequence's steps with `reads`. */
  readonly hasReads: boolean;
  /** Present if the sequence needs at least this many writes, so that the writes lead to a snapshot. */
  readonly writesMin?: number | undefined;
  /**
   * What the sequence's variations can use. Absent on a Raft that an application calls, which gets the steps of the
   * file.
   */
  readonly leeway?: Leeway | undefined;
  /** Present in a repetition. The seed chooses the timing and, with `leeway`, the variation. */
  readonly seed?: number;
}

export interface Leeway {
  /** Whether the load is a workload, whose writes have keys of their own. */
  readonly hasKeys: boolean;
  readonly hasPadding: boolean;
  readonly snapshotEvery: number | undefined;
}

export interface EssentialTrial {
  /** What a pass requires. */
  readonly essential: string;
  readonly fault: SingleFault;
}

export function singleFault(choice: FaultChoice, ms: number, variant: Partial<SingleFault> = {}): SingleFault {
  return { type: 'fault', choice, ms, overlapsPrevious: false, ...variant };
}

/** Returns the same fault if nothing is compacted during it. */
export function withoutCompaction(fault: SingleFault): SingleFault {
  return fault.meanwhile?.compacts ? { ...fault, meanwhile: { ...fault.meanwhile, compacts: false } } : fault;
}

export function faultsIn(trial: Trial): readonly SingleFault[] {
  return trial.filter((move) => move.type === 'fault');
}

export function sequencesIn(trial: Trial): readonly ElectionSequence[] {
  return trial.filter((move) => move.type === 'sequence');
}
