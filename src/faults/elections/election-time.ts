/** The three measurements of how long an election takes, each with its rule and its default. Pure. */

/** A shorter timeout could not be told from the time that a fault takes. */
const timeoutMinMs = 150;

/** For estimates of a trial's duration, before anything is measured. */
export const failoverGuessMs = 2_000;

/** The time from the cut of a leader's links until another member led. */
export interface FailoverSample {
  readonly tookMs: number;
  /** How far the term has risen. More than 1 shows a split vote. */
  readonly terms: number;
  readonly isOfEtcd: boolean;
}

/** A failover up to this time is not slow. etcd's default timer alone takes 1 to 2 s. */
const quickMaxMs = { etcd: 2_500, other: 1_000 } as const;
/** Raft's timers are random between one timeout and two, so two samples may differ by this factor. */
const timerSpread = 2;

export function isSlowFailover(ms: number, isOfEtcd: boolean): boolean {
  return ms > quickMaxMs[isOfEtcd ? 'etcd' : 'other'];
}

/**
 * A sequence takes the time of a failover as the election timeout. It has no default. Returns null if another sample is
 * needed: a second after a slow failover or a split vote, and a third if those two disagree. The median then counts, so
 * that neither one slow nor one fast sample decides: 1,800, 350 and 400 ms give 400 ms.
 */
export function timeoutFromFailovers(samples: readonly FailoverSample[]): number | null {
  const [first, second, third] = samples;
  if (first === undefined) return null;
  const timeout = (failoverMs: number): number => Math.max(timeoutMinMs, Math.round(failoverMs));
  if (second === undefined) {
    const isTrusted = first.terms <= 1 && !isSlowFailover(first.tookMs, first.isOfEtcd);
    return isTrusted ? timeout(first.tookMs) : null;
  }
  if (third !== undefined) return timeout(typicalFailoverMs(samples.map(({ tookMs }) => tookMs)));
  const [shortMs, longMs] = [Math.min(first.tookMs, second.tookMs), Math.max(first.tookMs, second.tookMs)];
  return longMs <= timerSpread * shortMs ? timeout((shortMs + longMs) / 2) : null;
}

/**
 * A search scales its storm by the median of the failovers in its essential trials. The default, as for another shard, is
 * etcd's election timeout.
 */
export function typicalFailoverMs(failoversMs: readonly number[] = []): number {
  return failoversMs.toSorted((a, b) => a - b)[Math.floor(failoversMs.length / 2)] ?? 1_000;
}

/** `elect` cuts all links, and waits for the first campaign. That comes from the shortest of several random timers. */
export function timeoutFromCampaign(firstCampaignMs: number): number {
  return Math.max(timeoutMinMs, 1.5 * firstCampaignMs);
}

/** The default of `elect` if no campaign shows, as with pre-vote and without a pattern for candidates. */
export const timeoutWithoutCampaignMs = 3_000;
