/** A trial is a few faults in a row. This file turns it into the steps of a scenario, and into words. Pure. */
import { formatMs } from '../../faults/words.ts';
import type { Candidate } from './candidates.ts';

export type Trial = readonly TrialFault[];

export interface TrialFault {
  readonly candidate: Candidate;
  /** How long the fault is held, or half of the time that it takes back. Other faults ignore this. */
  readonly ms: number;
  /** It comes while the fault before it lasts. Otherwise everything has recovered first. */
  readonly isBehind: boolean;
}

export type WrittenStep = Readonly<Record<string, string>>;

export const recovered: WrittenStep = { wait: 'recovered' };
/** A guess at how long a run takes to recover from a fault. */
const recoveryMs = 3_000;

/** The last step is always `recovered`. */
export function stepsOf(trial: Trial): readonly WrittenStep[] {
  if (trial.length === 0) return [recovered];
  return trial.flatMap(({ candidate: { words, timing, goesBackTo }, ms }, at) => [
    ...(goesBackTo === null ? [] : [{ fault: goesBackTo }, { wait: formatMs(2 * ms) }]),
    { fault: words, ...(timing === 'held' && { for: formatMs(ms) }) },
    ...(timing === 'brief' ? [{ fault: 'heal --all' }] : []),
    hides(trial, at) ? { wait: formatMs(Math.round(ms / 2)) } : recovered,
  ]);
}

/** Returns the trial in one line, in the words of `clusterctl fault`. */
export function trialWords(trial: Trial): string {
  return joined(trial, ({ candidate: { words, timing }, ms }) =>
    timing === 'held' ? `${words} --for ${formatMs(ms)}` : words,
  );
}

/** Returns the trial as a clause for people. */
export function trialSentence(trial: Trial): string {
  return joined(trial, ({ candidate }) => candidate.says) || 'the run starts, before any fault';
}

function joined(trial: Trial, textOf: (fault: TrialFault) => string): string {
  return trial
    .map((fault, at) => (at === 0 ? '' : hides(trial, at - 1) ? ', meanwhile ' : ', then ') + textOf(fault))
    .join('');
}

/** Whether the next fault comes while this one lasts. */
function hides(trial: Trial, at: number): boolean {
  return trial[at]?.candidate.timing === 'held' && trial[at + 1]?.isBehind === true;
}

export function isTimed({ candidate }: TrialFault): boolean {
  return candidate.timing === 'held' || candidate.goesBackTo !== null;
}

export function takesBackData(trial: Trial): boolean {
  return trial.some(({ candidate }) => candidate.goesBackTo !== null);
}

export function expectedMs(trial: Trial): number {
  return trial.reduce((sum, fault) => sum + (isTimed(fault) ? fault.ms : 0) + recoveryMs, 0);
}
