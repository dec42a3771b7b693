/** Decides the election timeout and the load of a search's sequences, from what earlier trials have measured. Pure. */
import { isSlowFailover, typicalFailoverMs } from '../../../faults/elections/election-time.ts';
import { delayMaxMs } from '../../../faults/model/words.ts';

export interface Pace {
  readonly electionTimeoutMs: number;
  /** A slow sequence mostly waits for timers. */
  readonly isSlow: boolean;
}

interface Measurements {
  /** The scenario's `electionTimeout`. */
  readonly givenMs: number | undefined;
  /** The election timeouts that sequences have measured: at first, and after a miss. */
  readonly timeoutsMs: readonly number[];
  /** The failovers of the essential trials. */
  readonly failoversMs: readonly number[];
  readonly isOfEtcd: boolean;
}

/** As many as the default rate gives a Raft with an election timeout of 500 ms. */
const requestsPerTimeout = 50;
/** Each member still gets a few requests a second. */
const perSecondMin = 15;

/**
 * Returns null while a sequence has to measure the election timeout itself. The failovers count only if they are slow:
 * a quick one may be a handover, and a quick Raft is measured in no time.
 */
export function paceOf({ givenMs, timeoutsMs, failoversMs, isOfEtcd }: Measurements): Pace | null {
  const slowMs = failoversMs.every((ms) => isSlowFailover(ms, isOfEtcd)) ? failoversMs : [];
  const samplesMs = timeoutsMs.length > 0 ? timeoutsMs : slowMs;
  if (givenMs === undefined && samplesMs.length === 0) return null;
  const electionTimeoutMs = givenMs ?? Math.min(delayMaxMs, Math.round(typicalFailoverMs(samplesMs)));
  return { electionTimeoutMs, isSlow: isSlowFailover(electionTimeoutMs, isOfEtcd) };
}

/** Returns the rate of a slow sequence's workload: 25 a second for 2 s. Bursts and election reads are not part of it. */
export function scaledPerSecond({ electionTimeoutMs }: Pace): number {
  return Math.max(perSecondMin, Math.round((1_000 * requestsPerTimeout) / electionTimeoutMs));
}
