/** A trial is a few faults in a row. This file turns it into the steps of a scenario, and into words. Pure. */

import { shellWord } from '../../../base/shell-word.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { recovered, type WrittenStep } from '../../search/lab.ts';
import type { Candidate } from './candidates.ts';

export type Trial = readonly TrialFault[];

export interface TrialFault {
  readonly candidate: Candidate;
  /** How long the fault is held, or half of the time that it takes back. Other faults ignore this. */
  readonly ms: number;
  /** It comes while the fault before it lasts. Otherwise everything has recovered first. */
  readonly isBehind: boolean;
  /** The probes pause until this long after the fault. */
  readonly idleMs?: number;
  /** How often the fault is injected, each time after a recovery. Default: once. */
  readonly times?: number;
  /** The actions that run as soon as the fault has taken effect. */
  readonly actions?: readonly string[];
}

/** A guess at how long a run takes to recover from a fault. */
const recoveryMs = 2_000;
/** Between a disk fault and the restart, a store may acknowledge writes that it cannot read back later. */
const writingMs = 1_000;

/** Each trial ends with `recovered`. */
export function stepsOf(trial: Trial): readonly WrittenStep[] {
  if (trial.length === 0) return [recovered];
  return trial.flatMap(({ candidate: { words, timing, goesBackTo }, ms, idleMs, times, actions = [] }, at) => {
    const restarts = reopenedAfter(trial, at).map((name) => ({ fault: `restart ${shellWord(name)}` }));
    const steps: WrittenStep[] = [
      ...(goesBackTo === null ? [] : [{ fault: goesBackTo }, { wait: formatMs(2 * ms) }]),
      {
        fault: words,
        ...(timing === 'held' && { for: formatMs(ms) }),
        ...(idleMs !== undefined && { idle: formatMs(idleMs) }),
      },
      ...actions.map((action) => ({ action })),
      ...(timing === 'brief' ? [{ fault: 'heal --all' }] : []),
      ...(restarts.length === 0 ? [] : [{ wait: 'healed' }, { wait: formatMs(writingMs) }, ...restarts]),
      hides(trial, at) ? { wait: formatMs(Math.round(ms / 2)) } : recovered,
    ];
    return times === undefined ? steps : [{ repeat: String(times), do: steps }];
  });
}

/** The restart after a disk fault waits for a fault that comes meanwhile. A power failure makes it needless. */
function reopenedAfter(trial: Trial, at: number): readonly string[] {
  if (hides(trial, at)) return [];
  const [outer, inner] = [hides(trial, at - 1) ? trial[at - 1]?.candidate : undefined, trial[at]?.candidate];
  const isPowerFailure = inner?.behind === outer?.sample && inner?.aim.process === outer?.aim.process;
  return [...new Set([...((isPowerFailure ? undefined : outer?.reopens) ?? []), ...(inner?.reopens ?? [])])];
}

/** Returns how often its steps wait for a recovery. */
export function recoveriesOf(trial: Trial): number {
  return trial.reduce((sum, { times = 1 }, at) => sum + (hides(trial, at) ? 0 : times), 0);
}

/** Returns the trial in one line, in the words of `clusterctl fault`. */
export function trialWords(trial: Trial): string {
  return joined(trial, ({ candidate: { words, timing }, ms, idleMs, times }, at) => {
    const restarts = reopenedAfter(trial, at).map((name) => `, then restart ${shellWord(name)}`);
    const command = timing === 'held' ? `${words} --for ${formatMs(ms)}` : words;
    return `${command}${idleMs === undefined ? '' : ', while idle'}${times === undefined ? '' : `, ${times} times`}${restarts.join('')}`;
  });
}

/** Returns the trial as a clause for people. */
export function trialSentence(trial: Trial): string {
  const clauseOf = ({ candidate, idleMs, times }: TrialFault, at: number) =>
    `${candidate.says}${idleMs === undefined ? '' : ' while the application is idle'}${times === undefined ? '' : ' repeatedly'}${reopenedAfter(trial, at).length === 0 ? '' : ', and a restart follows'}`;
  return joined(trial, clauseOf) || 'the run starts, before any fault';
}

function joined(trial: Trial, textOf: (fault: TrialFault, at: number) => string): string {
  return trial
    .map((fault, at) => (at === 0 ? '' : hides(trial, at - 1) ? ', meanwhile ' : ', then ') + textOf(fault, at))
    .join('');
}

/** Whether the next fault comes while this one lasts. */
function hides(trial: Trial, at: number): boolean {
  return trial[at]?.candidate.timing === 'held' && trial[at + 1]?.isBehind === true;
}

export function isTimed({ candidate }: TrialFault): boolean {
  return candidate.timing === 'held' || candidate.goesBackTo !== null;
}

export function isPlain({ idleMs, times }: TrialFault): boolean {
  return idleMs === undefined && times === undefined;
}

/** Whether the connections that the fault hits stay broken without being closed. */
export function isPermanent({ candidate }: TrialFault): boolean {
  return candidate.timing === 'instant' && candidate.harm === 'resets';
}

export function takesBackData(trial: Trial): boolean {
  return trial.some(({ candidate }) => candidate.goesBackTo !== null);
}

export function expectedMs(trial: Trial): number {
  return trial.reduce(
    (sum, fault) => sum + (isTimed(fault) ? fault.ms : 0) + (fault.idleMs ?? 0) + (fault.times ?? 1) * recoveryMs,
    0,
  );
}
