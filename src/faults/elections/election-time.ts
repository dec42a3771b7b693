/** The three measurements of how long an election takes, each with its rule and its default. Pure. */

/** A shorter timeout could not be told from the time that a fault takes. */
const timeoutMinMs = 150;

/** For estimates of a trial's duration, before anything is measured. */
export const failoverGuessMs = 2_000;

/** A sequence cuts the leader off, and takes the time until another member leads as the election timeout. It has no default. */
export function timeoutFromFailover(failoverMs: number): number {
  return Math.max(timeoutMinMs, Math.round(failoverMs));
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
