/**
 * Lets sequences and storms go past a member that does not start after a power failure. Every sequence and storm would
 * end in that crash, and so show no other bug. Pure.
 */
import type { Proposal } from '../../search/phase.ts';
import type { FaultEntry } from './batches.ts';
import type { Ending, Move, Trial } from './move.ts';
import { comesEarly, placeOf, rankOf } from './order.ts';

/** Returns the trial itself if it has no sequence or storm with a power failure. */
export function withPlainKills(trial: Trial): Trial {
  return trial.some(losesPower) ? trial.map(plainMove) : trial;
}

/**
 * Returns the trial that replaces a trial that has ended in the crash. The new trial waits for the trials that have not
 * run yet.
 */
export function rerunOf(entry: FaultEntry): Proposal<Move> | null {
  const trial = withPlainKills(entry.trial);
  if (trial === entry.trial) return null;
  const isCalled = trial.some((move) => move.type !== 'fault' && move.isCalled);
  const rank = rankOf(comesEarly(entry) && !isCalled ? 'rerun with plain kills' : 'late rerun with plain kills');
  return { trial, kind: entry.kind, rank, mayMiss: true };
}

export function isRerun(entry: FaultEntry): boolean {
  const place = placeOf(entry);
  return place === 'rerun with plain kills' || place === 'late rerun with plain kills';
}

function losesPower(move: Move): boolean {
  if (move.type === 'fault') return false;
  return move.type === 'sequence' ? move.crash === 'power' && move.restartsMembers : move.ending?.crash === 'power';
}

function plainMove(move: Move): Move {
  if (move.type === 'fault' || !losesPower(move)) return move;
  const ending: Ending | undefined = move.ending && { ...move.ending, crash: 'kill' };
  return { ...move, ...(move.type === 'sequence' && { crash: 'kill' }), ending, hasPlainKills: true };
}
