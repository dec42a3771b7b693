/** An answer that takes longer is slow. That is many times what a write takes on one machine, and a fraction of an election. */
export const slowWriteMs = 100;

/** The facts about one write, as its client saw them. */
export interface WriteFacts {
  /** When it was sent, in Unix milliseconds. */
  readonly atMs: number;
  /** How long the client waited for the answer, or until it gave up. Null while it waits. */
  readonly tookMs: number | null;
  /** True if the client got an error instead of an acknowledgement. The write may have been carried out all the same. */
  readonly isFailed: boolean;
}
