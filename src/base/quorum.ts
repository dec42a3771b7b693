/** Returns the smallest majority of this many voters. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** Who votes in a cluster. */
export interface Electorate<T> {
  /** The voters that belong to the run. */
  readonly voters: readonly T[];
  /** The number of the other voters. Nothing is known about them. */
  readonly outside: number;
  readonly quorum: number;
}

export function electorate<T>(voters: readonly T[], outside: number): Electorate<T> {
  return { voters, outside, quorum: quorumOf(voters.length + outside) };
}
