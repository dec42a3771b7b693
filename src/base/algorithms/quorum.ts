/** Returns the smallest majority of this many voters. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Who votes in a cluster. */
export interface Electorate<T> {
  /** The voters that belong to the run. */
  readonly voters: readonly T[];
  /** The number of the other voters. Those that have started count as connected, because they cannot be asked. */
  readonly outside: number;
  /** How many of the `outside` voters have not started. */
  readonly unstarted: number;
  /** How many of `voters` must agree. */
  readonly needed: number;
  readonly quorum: number;
}

export function electorate<T>(voters: readonly T[], outside: number, unstarted = 0): Electorate<T> {
  const quorum = quorumOf(voters.length + outside);
  return { voters, outside, unstarted, quorum, needed: quorum - (outside - unstarted) };
}
