/** Returns the smallest majority of this many voters. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
