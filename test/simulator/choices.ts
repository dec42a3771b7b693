/**
 * The values from which a seed chooses a scenario. In quick runs, requests come in a few bursts, and little happens between these, which
 * saves processor time. In busy runs, several times as much happens. [pure]
 */
import type { Random } from '../../src/base/ports.ts';
import type { RaftLimits } from '../../src/server/raft/state.ts';
import { oneOf } from './one-of.ts';

export type Some<T> = readonly [T, ...T[]];

export interface ClientHabits {
  /** After one in this many acknowledged changes, a client immediately reads at another member. */
  readonly lookOneIn: number;
  /** How many reads there are for each 200 requests of all kinds, in addition to those. */
  readonly extraReads: number;
  /** See LeaseClients. */
  readonly lateRenewals: number;
}

export interface Choices {
  readonly heartbeatsMs: Some<number>;
  readonly electionTicks: Some<number>;
  readonly raftLimits: Some<RaftLimits | undefined>;
  readonly snapshotCounts: Some<number>;
  readonly batchIntervals: Some<string>;
  readonly batchLimits: Some<number>;
  /** Null means the smallest. */
  readonly segmentsBytes: Some<number> | null;
  readonly checkpointsLeases: Some<boolean>;
  readonly reorders: Some<boolean>;
  /** With few keys, each has a long history. With many, the pages of the index are split and merged, and reads pause often. */
  readonly keyCounts: Some<number>;
  readonly faultsMin: number;
  readonly faultsMore: number;
  /** See Scenario. */
  readonly longRestOneIn: number;
  readonly habits: ClientHabits;
  /** What the others write while a machine is down that is to need a snapshot. 0 leaves that to the clients. */
  readonly writesAhead: number;
}

const oneByOne = { maxSizePerMsg: 0, maxInflightMsgs: 2, maxInflightBytes: 10_000 };
const fewByFew = { maxSizePerMsg: 300, maxInflightMsgs: 8, maxInflightBytes: 1_500 };

const full: Choices = {
  heartbeatsMs: [500],
  electionTicks: [5],
  raftLimits: [undefined, undefined, undefined, undefined, oneByOne, fewByFew],
  snapshotCounts: [30, 10_000, 10_000],
  batchIntervals: ['1s', '10s', '10s'],
  batchLimits: [20, 10_000, 10_000, 10_000],
  segmentsBytes: [4096, 16_384, 65_536],
  checkpointsLeases: [false, false, false, true],
  reorders: [false, false, false, true],
  keyCounts: [5, 8, 8, 24],
  faultsMin: 5,
  faultsMore: 2,
  longRestOneIn: 8,
  habits: { lookOneIn: 12, extraReads: 200, lateRenewals: 3 },
  writesAhead: 45,
};

/** Most quick runs. What takes long is rare here, and so are requests that change something. */
const lean: Choices = {
  ...full,
  raftLimits: [...manyOf(10, undefined), oneByOne, fewByFew],
  snapshotCounts: [30, ...manyOf(7, 10_000)],
  batchIntervals: ['1s', ...manyOf(7, '10s')],
  checkpointsLeases: [true, ...manyOf(11, false)],
  faultsMore: 1,
  habits: { lookOneIn: 12, extraReads: 400, lateRenewals: 1 },
};

const busy: Choices = {
  heartbeatsMs: [100, 100, 300],
  electionTicks: [5, 5, 10],
  raftLimits: [undefined, oneByOne, fewByFew],
  snapshotCounts: [10, 40, 10_000],
  batchIntervals: ['200ms', '1s', '5s'],
  batchLimits: [4, 10_000, 10_000],
  segmentsBytes: null,
  checkpointsLeases: [false, true],
  reorders: [false, true],
  keyCounts: [5, 8],
  faultsMin: 8,
  faultsMore: 12,
  longRestOneIn: 1,
  habits: { lookOneIn: 3, extraReads: 0, lateRenewals: 1 },
  writesAhead: 0,
};

/** How much happens in a run. With `trials`, all quick runs have a trial at the end. */
export type Mode = 'quick' | 'trials' | 'busy';

/** `isFull` tells whether a quick run has extras. */
export function choicesOf(mode: Mode, isFull: boolean): Choices {
  if (mode === 'busy') return busy;
  return isFull ? full : lean;
}

function manyOf<T>(count: number, value: T): Some<T> {
  return [value, ...Array.from({ length: count - 1 }, () => value)];
}

/**
 * When clients ask. Either there are bursts of up to `burstMax` simultaneous requests, with pauses of up to `gapMaxMs` milliseconds between
 * them, or the bursts are planned.
 */
export type RequestPlan =
  { readonly gapMaxMs: number; readonly burstMax: number } | { readonly bursts: readonly Burst[] };

export interface Burst {
  readonly atMs: number;
  /** Whether all clients ask the same member. */
  readonly isAtOne: boolean;
  readonly requests: number;
}

/** The requests of a quick run, and the number of bursts in which they come. */
const quickRequests = 204;
const burstsMin = 5;
const burstsMore = 4;

/** Divides the requests of a quick run at random. */
export function burstsOf(random: Random, durationMs: number): readonly Burst[] {
  const bursts = Array.from({ length: burstsMin + random.below(burstsMore) }, () => random.below(durationMs));
  const sizes = bursts.map(() => 1);
  for (let left = quickRequests - bursts.length; left > 0; left--) {
    const at = random.below(bursts.length);
    sizes[at] = (sizes[at] ?? 0) + 1;
  }
  return bursts.map((atMs, at) => ({ atMs, isAtOne: random.below(3) > 0, requests: sizes[at] ?? 1 }));
}

/** Returns a plan for about eight requests a second. */
export function endlessBursts(gapMaxMs: number): RequestPlan {
  return { gapMaxMs, burstMax: gapMaxMs / 125 };
}

const keyCharacters = '\0ab\xff';

/** Returns keys that begin with "k". Many begin with another one, or with a part of it, and some are too long for a page of the index. */
export function keysOf(random: Random, count: number, bytesMin: number): readonly string[] {
  const keys = new Set<string>();
  while (keys.size < count) {
    const other = oneOf([...keys], random) ?? 'k';
    let key = other.slice(0, Math.max(1, other.length - random.below(4)));
    for (let more = 1 + random.below(random.below(4) === 0 ? 10 : 2); more > 0; more--)
      key += keyCharacters.charAt(random.below(keyCharacters.length));
    keys.add(key.padEnd(bytesMin, '.'));
  }
  return [...keys];
}
