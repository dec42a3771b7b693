/**
 * Decides which trial of a stack is blamed for a failure, once repetitions on fresh stacks have shown which moves cause
 * the failure. Pure. The *suspect* is the trial during which the failure showed, but damage can show late.
 *
 * Example: the trials "kill db", "pause cache" and "cut db" have shared a stack, and a check failed during the last
 * trial.
 *
 *   the moves that fail on a fresh stack   blamed      the suspect "cut db"
 *   cut db                                 cut db      has failed
 *   kill db                                kill db     runs again, because its stack was damaged
 *   only kill db and cut db together       no trial    is inconclusive, and names the finding
 *   none, or there was no time             no trial    is inconclusive, and names the finding
 *
 * A trial that had its stack for itself is always blamed.
 */

interface Trial<Move> {
  readonly trial: readonly Move[];
}

export interface Suspicion<Move, Tried extends Trial<Move>> {
  readonly suspect: Tried;
  /** The trials that had begun on the stack, in their order. The list may be empty if there was only the suspect. */
  readonly begun: readonly Tried[];
  /** The moves that fail on a fresh stack. Null if no repetition has failed. */
  readonly moves: readonly Move[] | null;
  /** Returns a text that is equal for a move and its shortened or milder copies. */
  nameOf(move: Move): string;
}

/** Returns the trial that has the last of the failing moves, or null if no single trial explains the failure. */
export function culpritOf<Move, Tried extends Trial<Move>>(suspicion: Suspicion<Move, Tried>): Tried | null {
  const { suspect, begun, moves, nameOf } = suspicion;
  if (begun.length <= 1) return suspect;
  if (moves === null) return null;

  const owner = ownerOf(moves.at(-1), suspicion) ?? suspect;
  const isOwn = (move: Move) =>
    ownerOf(move, suspicion) === undefined || owner.trial.some((own) => nameOf(own) === nameOf(move));
  return moves.length <= owner.trial.length && moves.every(isOwn) ? owner : null;
}

function ownerOf<Move, Tried extends Trial<Move>>(
  move: Move | undefined,
  { suspect, begun, nameOf }: Suspicion<Move, Tried>,
): Tried | undefined {
  if (move === undefined) return undefined;
  const hasCopy = ({ trial }: Tried) => trial.some((other) => nameOf(other) === nameOf(move));
  return begun.find(({ trial }) => trial.includes(move)) ?? [suspect, ...begun].find(hasCopy);
}
