/** When each member last answered another one. */
export class AnswerTimes {
  /** By the member that was answered, and then by the one that answered. */
  readonly #times = new Map<bigint, Map<bigint, number>>();

  /** Records an answer from one member to another. */
  note(from: bigint, to: bigint, atMs: number): void {
    const times = this.#times.get(to);
    if (times === undefined) this.#times.set(to, new Map([[from, atMs]]));
    else times.set(from, atMs);
  }

  /** Returns the time of the last answer, or undefined if there was none. */
  last(from: bigint, to: bigint): number | undefined {
    return this.#times.get(to)?.get(from);
  }
}
