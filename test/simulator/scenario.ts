/**
 * Derives a scenario from a seed: a cluster, the quality of its disks and links, the requests of its clients, and the faults with their
 * times. [pure]
 */

import { seededRandom } from '../../src/base/algorithms/prng.ts';
import type { Random } from '../../src/base/ports.ts';
import type { Recovery } from '../../src/etcd/recovery.ts';
import type { RaftLimits } from '../../src/server/raft/state.ts';
import {
  burstsOf,
  type ClientHabits,
  choicesOf,
  endlessBursts,
  keysOf,
  type Mode,
  type RequestPlan,
  type Some,
} from './choices.ts';
import { type Extras, extrasOf } from './extras.ts';
import { txnOpsMax } from './model/request-flaws.ts';
import type { DiskSpeed } from './world/machine.ts';
import type { LinkQuality } from './world/network.ts';

/** The target of a fault: the member that has this role when the fault happens, or the machine with this number. */
export type Target = 'leader' | 'follower' | number;

/**
 * Moments at which a member has just promised something. It has sent a vote for itself or for another member, or has acknowledged entries.
 * As a leader, it has sent entries, or has just transferred its leadership.
 */
export type PromiseMoment = 'candidate' | 'vote' | 'acknowledgement' | 'append' | 'handover';

/** How a member drops out of its cluster for a while. */
export type Fall = 'kill' | 'losePower' | 'stop' | 'pause' | 'isolate';

/** A fault. `forMs` is the time after which it is undone. */
export type Fault =
  /**
   * The process ends after `steps` steps, in the middle of what it does. With `power`, unsynced data is lost or torn. `again` ends the next
   * process, too, after this many steps of its start; null means that it does not.
   */
  | {
      readonly type: 'kill';
      readonly target: Target;
      readonly power: boolean;
      readonly steps: number;
      readonly again: number | null;
      readonly forMs: number;
    }
  /** The process gets SIGTERM. `forMs` counts from its end. */
  | { readonly type: 'stop'; readonly target: Target; readonly forMs: number }
  /**
   * The machine is down for so long that it needs a snapshot. `steps` steps after that has arrived, it is ended or stopped, or its disk fails.
   * The others write this many values shortly before it returns.
   */
  | {
      readonly type: 'killInstalling';
      readonly target: Target;
      readonly by: 'kill' | 'losePower' | 'stop' | 'failDisk';
      readonly steps: number;
      readonly writes: number;
      readonly forMs: number;
    }
  /** The next member that reaches this moment falls. */
  | { readonly type: 'fallWhen'; readonly moment: PromiseMoment; readonly by: Fall; readonly forMs: number }
  /** For a while, each leader falls `reignMs` after it has sent its first entries. */
  | {
      readonly type: 'unrest';
      readonly by: Fall;
      readonly reignMs: number;
      readonly downMs: number;
      readonly forMs: number;
    }
  /** The leader reaches nobody and accepts this many writes, so that its log is longer than the others for a while. */
  | { readonly type: 'hoard'; readonly writes: number; readonly forMs: number }
  /**
   * A follower reaches nobody, and its disk is slow, while its process goes on. That begins `headStartMs` after many writes. The others write
   * so much then that it needs a snapshot when it returns, and clients read there at that moment.
   */
  | {
      readonly type: 'strand';
      readonly writes: number;
      readonly headStartMs: number;
      readonly syncMs: number;
      /** Whether the follower's log is on another disk, which is fast. */
      readonly sparesLog: boolean;
      /** Whether a learner is added meanwhile. */
      readonly adds: boolean;
      readonly forMs: number;
    }
  /** All machines lose power at once, and return one after the other. */
  | { readonly type: 'blackout'; readonly forMs: number }
  | { readonly type: 'pause'; readonly target: Target; readonly forMs: number }
  /** Nobody hears the machine, or it hears nobody, or both. */
  | { readonly type: 'isolate'; readonly target: Target; readonly ways: 'both' | 'in' | 'out'; readonly forMs: number }
  /** The leader and `others` other members reach nobody else. */
  | { readonly type: 'split'; readonly others: number; readonly forMs: number }
  | { readonly type: 'cut'; readonly from: Target; readonly to: Target; readonly forMs: number }
  | {
      readonly type: 'slowLink';
      readonly from: Target;
      readonly to: Target;
      readonly extraMs: number;
      readonly forMs: number;
    }
  | { readonly type: 'slowDisk'; readonly target: Target; readonly syncMs: number; readonly forMs: number }
  /** The next change of the disk fails, which ends the member. It is started again. With `again` it then loses power, see `kill`. */
  | {
      readonly type: 'failDisk';
      readonly target: Target;
      readonly code: 'EIO' | 'ENOSPC';
      readonly steps: number;
      readonly again: number | null;
    }
  | { readonly type: 'jumpClock'; readonly target: Target; readonly byMs: number }
  | { readonly type: 'transfer'; readonly to: Target }
  /** With `again`, the machine loses power during the defragmentation or soon after it, see `kill`. */
  | { readonly type: 'defragment'; readonly target: Target; readonly again: number | null }
  | { readonly type: 'downgrade'; readonly target: Target; readonly forMs: number }
  | { readonly type: 'addMember'; readonly isLearner: boolean }
  | { readonly type: 'promoteMember' }
  | { readonly type: 'removeMember'; readonly target: Target };

export interface PlannedFault {
  readonly atMs: number;
  readonly fault: Fault;
}

export interface ElectionSettings {
  readonly heartbeatMs: number;
  readonly timeoutMs: number;
  readonly preVote: boolean;
}

export interface Scenario extends Extras {
  readonly seed: number;
  readonly members: number;
  readonly recovery: Recovery;
  /** How long clients and faults continue. */
  readonly durationMs: number;
  /** Flags for the members' command lines. */
  readonly flags: readonly string[];
  readonly elections: ElectionSettings;
  /** The limits on messages between members. Undefined means etcd's, which no run reaches. */
  readonly raftLimits: RaftLimits | undefined;
  readonly links: LinkQuality;
  readonly disks: DiskSpeed;
  /** Of the pauses during long work, one in this many takes time. The others end at once. */
  readonly longRestOneIn: number;
  /** The size of the segments of the WAL. */
  readonly segmentBytes: number;
  /** The keys that clients use, with a character for each byte. */
  readonly keys: readonly string[];
  readonly requests: RequestPlan;
  readonly habits: ClientHabits;
  readonly faults: readonly PlannedFault[];
  /** The longest delay of a message that neither `links` nor `faults` accounts for. */
  readonly unplannedDelayMs?: number;
}

/** With these flags, members give up their log soon after a follower has stopped. Each snapshot takes time, so there are not many. */
const snapshotsSoon = ['--snapshot-count=30', '--snapshot-catchup-entries=2'];

/** Faults begin after this time, so that a first leader can be elected. */
const calmMs = 1_000;

/** The time before the end that a stranded follower needs to come back. */
const strandMs = 8_000;

/** How soon after the beginning of a burst a fault may happen. */
const midBurstMs = 100;

export function scenarioOf(seed: number, members = 3, mode: Mode = 'quick', durationMs = 30_000): Scenario {
  const random = seededRandom(seed);
  const extras = extrasOf(seed, mode);
  const choices = choicesOf(mode, extras.isFull);
  const isBusy = mode === 'busy';
  const pick = <T>(from: Some<T>): T => from[random.below(from.length)] ?? from[0];
  const heartbeatMs = pick(choices.heartbeatsMs);
  const elections = { heartbeatMs, timeoutMs: heartbeatMs * pick(choices.electionTicks), preVote: random.below(3) > 0 };
  const raftLimits = pick(choices.raftLimits);
  const flags = [
    `--heartbeat-interval=${heartbeatMs}`,
    `--election-timeout=${elections.timeoutMs}`,
    `--snapshot-count=${pick(choices.snapshotCounts)}`,
    `--snapshot-catchup-entries=${pick([2, 20])}`,
    `--backend-batch-interval=${pick(choices.batchIntervals)}`,
    `--backend-batch-limit=${pick(choices.batchLimits)}`,
    `--feature-gates=${pick(choices.checkpointsLeases) ? 'LeaseCheckpoint=true,LeaseCheckpointPersist=true' : ''}`,
    `--max-wals=${pick([1, 5])}`,
    `--max-snapshots=${pick([1, 5])}`,
    `--compaction-batch-limit=${pick([3, 1000])}`,
    `--max-txn-ops=${txnOpsMax}`,
    `--etcd-version=${extras.release}`,
    `--pre-vote=${elections.preVote}`,
    // With strict checks, members change only after seconds without faults.
    `--strict-reconfig-check=${random.below(3) === 0}`,
  ];
  const quality = {
    latencyMinMs: 0.1,
    latencyMaxMs: pick([1, 5, 40]),
    lossPerMille: pick([0, 0, 5, 50]),
    repeatPerMille: pick([0, 0, 100]),
    lateMaxMs: pick([10, 3_000]),
    reorders: pick(choices.reorders),
  };
  const links = { ...quality, packs: !isBusy && !quality.reorders };
  const disks = { syncMinMs: 0.1, syncMaxMs: pick([1, 10, 60]) };
  const requests = isBusy ? endlessBursts(pick([500, 1_000, 4_000])) : { bursts: burstsOf(random, durationMs) };
  // Only a few kinds of faults are used at a time. A run with all of them would hide what a single one can show.
  const kinds = faultKinds.filter(() => random.below(2) === 0);
  const chosen = kinds.length === 0 ? faultKinds : kinds;
  const faults: PlannedFault[] = [];
  const count = choices.faultsMin + random.below(choices.faultsMore);
  let atMs = 0;
  /** Returns a time for a fault that does not follow from another one. */
  const anyTime = (): number => {
    const burst = 'bursts' in requests ? requests.bursts[random.below(requests.bursts.length)] : undefined;
    if (burst === undefined) return calmMs + random.below(durationMs - calmMs);
    return Math.min(durationMs, Math.max(calmMs, burst.atMs + random.below(midBurstMs)));
  };
  for (let i = 0; i < count; i++) {
    // Faults come in bursts, so that one hits the consequences of another.
    const isAlone = i === 0 || random.below(3) === 0;
    atMs = isAlone ? anyTime() : Math.min(durationMs, atMs + random.below(1_500));
    const kind = chosen[random.below(chosen.length)] ?? 'kill';
    faults.push({ atMs, fault: faultOf(kind, members, elections.timeoutMs, choices.writesAhead, random) });
  }
  // Drawn last, because one more kind to choose from would change every run.
  if (extras.hoards) {
    const fault = {
      type: 'hoard',
      writes: 10 + random.below(60),
      forMs: 2 * elections.timeoutMs + random.below(5_000),
    } as const;
    faults.push({ atMs: calmMs + random.below(durationMs - calmMs), fault });
  }
  if (extras.strands) {
    const fault = {
      type: 'strand',
      writes: 35,
      headStartMs: random.below(300),
      syncMs: random.below(2_000),
      sparesLog: random.below(2) === 0,
      adds: random.below(3) === 0,
      forMs: 50 + random.below(1_000),
    } as const;
    faults.push({ atMs: calmMs + random.below(durationMs - strandMs), fault });
  }
  if (extras.downgrades) {
    const fault = { type: 'downgrade', target: random.below(members), forMs: random.below(durationMs) } as const;
    faults.push({ atMs: calmMs + random.below(durationMs / 2), fault });
  }
  faults.sort((a, b) => a.atMs - b.atMs);
  const needsSnapshot = faults.some(
    ({ fault }) => fault.type === 'strand' || (fault.type === 'killInstalling' && fault.writes > 0),
  );
  return {
    seed,
    members,
    recovery: 'fast',
    durationMs,
    // The last flag of a name counts.
    flags: needsSnapshot ? [...flags, ...snapshotsSoon] : flags,
    elections,
    raftLimits,
    links,
    disks,
    longRestOneIn: choices.longRestOneIn,
    habits: choices.habits,
    segmentBytes: choices.segmentsBytes === null ? 4096 : pick(choices.segmentsBytes),
    keys: keysOf(random, pick(choices.keyCounts), extras.keyBytes),
    requests,
    faults,
    ...extras,
  };
}

const faultKinds = [
  'kill',
  'losePower',
  'stop',
  'stop',
  'killInstalling',
  'fallWhen',
  'split',
  'unrest',
  'blackout',
  'pause',
  'isolate',
  'cut',
  'slowLink',
  'slowDisk',
  'failDisk',
  'jumpClock',
  'transfer',
  'defragment',
  'members',
] as const;

function faultOf(
  kind: (typeof faultKinds)[number],
  members: number,
  electionMs: number,
  writes: number,
  random: Random,
): Fault {
  const machine = (): number => random.below(members);
  const one = <T>(choices: readonly [T, ...T[]]): T => choices[random.below(choices.length)] ?? choices[0];
  const link = (): { readonly from: Target; readonly to: Target } => {
    const choice = random.below(3);
    if (choice === 0) return { from: 'leader', to: 'follower' };
    if (choice === 1) return { from: 'follower', to: 'leader' };
    const from = machine();
    return { from, to: (from + 1 + random.below(members - 1)) % members };
  };
  const target: Target = random.below(4) === 0 ? machine() : random.below(3) === 0 ? 'follower' : 'leader';
  // Some faults end before any member notices, others last for several elections.
  const forMs = 100 + random.below(random.below(2) === 0 ? electionMs : Math.min(5_000, 5 * electionMs));
  const steps = random.below(40);
  const again = random.below(3) === 0 ? random.below(40) : null;
  switch (kind) {
    case 'kill':
    case 'losePower':
      return {
        type: 'kill',
        target,
        power: kind === 'losePower',
        steps,
        again,
        forMs,
      };
    case 'killInstalling':
      return { type: 'killInstalling', target, by: one(interruptions), steps, writes, forMs: 3_000 + forMs };
    case 'fallWhen':
      return { type: 'fallWhen', moment: one(moments), by: one(falls), forMs };
    case 'split':
      return { type: 'split', others: random.below(members - 1), forMs: electionMs + forMs };
    case 'unrest': {
      const reignMs = random.below(random.below(2) === 0 ? 20 : 500);
      return { type: 'unrest', by: one(falls), reignMs, downMs: forMs, forMs: 5 * electionMs };
    }
    case 'blackout':
      return { type: 'blackout', forMs };
    case 'stop':
      return { type: 'stop', target: machine(), forMs };
    case 'pause':
      return { type: 'pause', target, forMs };
    case 'isolate':
      return { type: 'isolate', target, ways: (['both', 'in', 'out'] as const)[random.below(3)] ?? 'both', forMs };
    case 'cut':
      return { type: 'cut', ...link(), forMs: electionMs + forMs };
    case 'slowLink':
      return { type: 'slowLink', ...link(), extraMs: 50 + random.below(2_000), forMs };
    case 'slowDisk':
      return { type: 'slowDisk', target, syncMs: 50 + random.below(1_500), forMs };
    case 'failDisk':
      return { type: 'failDisk', target, code: random.below(3) > 0 ? 'EIO' : 'ENOSPC', steps, again };
    case 'jumpClock':
      return { type: 'jumpClock', target, byMs: random.below(20_000) - 10_000 };
    case 'transfer':
      return { type: 'transfer', to: random.below(2) === 0 ? 'follower' : machine() };
    case 'defragment':
      return { type: 'defragment', target, again: random.below(2) === 0 ? steps : null };
    case 'members':
      return memberChangeOf(target, random);
  }
}

const moments = ['candidate', 'vote', 'acknowledgement', 'append', 'handover', 'handover'] as const;
const interruptions = ['kill', 'losePower', 'stop', 'failDisk'] as const;
const falls = ['kill', 'losePower', 'stop', 'pause', 'isolate', 'isolate'] as const;

function memberChangeOf(target: Target, random: Random): Fault {
  const choice = random.below(5);
  if (choice < 2) return { type: 'addMember', isLearner: choice === 0 };
  return choice < 4 ? { type: 'promoteMember' } : { type: 'removeMember', target };
}
