/** What only some runs have. The number of a run decides, so that everything comes in its turn, alone and with other things. [pure] */
import type { ReleaseName } from '../../src/etcd/releases.ts';
import type { Mode } from './choices.ts';

/** `operators` change the members and the leader, and `tenants` hold leases. */
export type Visitors = 'operators' | 'tenants';

export type Trial = 'handovers' | 'crashes' | 'members' | 'logs';

export type EpisodeName =
  | 'lastingFaults'
  | 'renewals'
  | 'backlog'
  | 'divergentLogs'
  | 'replacedEntry'
  | 'reusedIds'
  | 'lastEntry'
  | 'lateCancellation';

export interface Extras {
  /** Whether the run has anything that takes as long as the rest of a quick one. */
  readonly isFull: boolean;
  /** The release of etcd that the members are. */
  readonly release: ReleaseName;
  /** Whether some operations of the disks overtake others. */
  readonly hasLateOperations: boolean;
  /** Whether small writes and syncs of the log block the process, as on a fast disk. Nothing else can happen meanwhile. */
  readonly hasQuickSyncs: boolean;
  /** Whether code takes time. */
  readonly hasSlowProcessors: boolean;
  /** How many keys members handle between two pauses. With many, requests take the paths of small requests, which never pause. */
  readonly keysAtOnce: number;
  /** The most bytes that may wait for the database before a member stops to apply entries. With few, it often waits for its disk. */
  readonly databaseBytesMax: number;
  /** Whether the machines lose power while the cluster is founded. */
  readonly fallsAtFounding: boolean;
  /** The least length of the clients' keys. A page of the database holds only a few long ones. */
  readonly keyBytes: number;
  /** Whether a leader that reaches nobody accepts many writes. */
  readonly hoards: boolean;
  /** Whether a follower gets so far behind that it needs a snapshot. */
  readonly strands: boolean;
  /**
   * Whether all machines lose power at the end, in the middle of everything. Data that was wrongly reported as being on disk is then lost.
   */
  readonly losesPower: boolean;
  /** Whether the run continues until all leases have ended. */
  readonly outlivesLeases: boolean;
  /** Whether an operator begins a downgrade, and cancels it later. */
  readonly downgrades: boolean;
  /** Whether members that join know the others by the names of their hosts. */
  readonly hasHostNames: boolean;
  /** Whether all machines but one are lost at the end, and that one goes on with --force-new-cluster. */
  readonly losesQuorum: boolean;
  /** Whether clients compete for a lock. */
  readonly hasLocks: boolean;
  /** The kind of tokens that users get, or null if authentication stays off. Trials need it off. */
  readonly logins: 'simple' | 'jwt' | null;
  /** Who uses the cluster when it has recovered from all faults, or null. */
  readonly visitors: Visitors | null;
  /** Whether the operators do more, while something else changes. */
  readonly operatorsReturn: boolean;
  /** Whether operators compact, save and defragment databases, and compare their hashes. */
  readonly hasMaintenance: boolean;
  /** Whether that is also tried after the other trial. It takes several times as long as a quick run. */
  readonly triesMaintenance: boolean;
  /** Whether the run ends with things that take effect late. That takes several times as long as a quick run. */
  readonly triesLateEffects: boolean;
  /** What is tried at the end, when the cluster has recovered from everything else. */
  readonly trial: Trial | null;
  /** What follows in a new cluster. */
  readonly episode: EpisodeName | null;
}

/** One quick run in this many has extras that take as long as the rest of it. */
const quickOneIn = 8;
/** One run in this many has a trial of each kind, of those that have such extras. */
const trialOneIn: Readonly<Record<Mode, number>> = { quick: 64, trials: 4, busy: 4 };
const trials: readonly Trial[] = ['members', 'logs', 'crashes', 'handovers'];

export function extrasOf(seed: number, mode: Mode): Extras {
  const isFull = mode !== 'quick' || seed % quickOneIn === 1;
  // These runs are counted by themselves, so that each gets what another one has not had.
  const number = isFull && mode === 'quick' ? Math.floor(seed / quickOneIn) : seed;
  const isOneOf = (period: number, ...rests: readonly number[]): boolean => rests.includes(number % period);
  return {
    isFull,
    release: !isFull && isOneOf(9, 2, 7) ? '3.7' : '3.6',
    hasLateOperations: isOneOf(8, 2, 4),
    hasQuickSyncs: isOneOf(13, 1, 4, 6, 9, 11),
    hasSlowProcessors: isOneOf(8, 3, 6),
    keysAtOnce: mode !== 'busy' && isOneOf(11, 8) ? 100 : 1,
    databaseBytesMax: isOneOf(5, 2) || isOneOf(8, 2) ? 2_000 : 64 * 1024 * 1024,
    fallsAtFounding: isOneOf(16, isFull ? 9 : 8),
    keyBytes: isFull && isOneOf(8, 3, 7) ? 280 : 0,
    hoards: isFull && isOneOf(4, 3),
    strands: isFull ? isOneOf(8, 2, 7) : isOneOf(7, 0, 3),
    losesPower: isFull && isOneOf(2, 0),
    outlivesLeases: isFull && isOneOf(4, 1),
    downgrades: !isFull && isOneOf(7, 1),
    hasHostNames: !isFull && isOneOf(4, 0, 3),
    losesQuorum: !isFull && isOneOf(11, 2),
    hasLocks: isOneOf(3, 0),
    logins: isFull || !isOneOf(5, 0) ? null : isOneOf(2, 0) ? 'jwt' : 'simple',
    visitors: isFull ? visitorsOf(number) : null,
    operatorsReturn: isFull && isOneOf(8, 2),
    hasMaintenance: isFull && isOneOf(32, 2),
    triesMaintenance: mode === 'trials' && isOneOf(2, 0),
    triesLateEffects: mode === 'trials' && isOneOf(2, 1),
    trial: isFull ? (trials[number % trialOneIn[mode]] ?? null) : null,
    episode: isFull ? null : episodeOf(seed),
  };
}

function episodeOf(seed: number): EpisodeName {
  if (seed % 16 === 10) return 'renewals';
  if (seed % 2 === 0) return 'lastingFaults';
  if (seed % 64 === 31) return 'reusedIds';
  if (seed % 64 === 63) return 'lastEntry';
  if (seed % 4 === 3) return 'divergentLogs';
  if (seed % 16 === 5) return 'backlog';
  return seed % 32 === 13 ? 'replacedEntry' : 'lateCancellation';
}

function visitorsOf(number: number): Visitors | null {
  if (number % 4 === 2) return 'operators';
  return number % 16 === 1 ? 'tenants' : null;
}
