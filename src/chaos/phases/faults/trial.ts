/** A trial is a few faults in a row. This file turns it into the steps of a scenario, and into words. Pure. */

import { shellWord } from '../../../base/shell-word.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { recoveredWithinMs } from '../../scenario/parse-steps.ts';
import { recovered, type WrittenStep } from '../../search/lab.ts';
import type { Candidate } from './candidates.ts';
import { type SequenceTrial, sequenceMs, sequenceSteps } from './sequences.ts';
import { type Storm, stormMs, stormSteps } from './storm.ts';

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
  /** The same fault on further targets, each after a recovery. Shrinking keeps them: which one matters is chance. */
  readonly later?: readonly Candidate[];
  /** What happens to etcd's data before the fault, and in the middle of it. */
  readonly before?: EtcdChange | undefined;
  readonly meanwhile?: EtcdChange;
  /** How long the application is watched once the members are back. */
  readonly afterMs?: number;
  /** The fault ends with the failover, but at the latest after this time. `ms` is then its minimum. */
  readonly failoverMs?: number;
  /** It is an essential trial of this cluster under test. These share a stack. */
  readonly cluster?: string;
  /** Replaces the candidate, which only names it. */
  readonly storm?: Storm;
  /** The same for an election sequence. */
  readonly sequence?: SequenceTrial;
}

export interface EssentialTrial {
  /** What a pass requires. */
  readonly essential: string;
  readonly fault: TrialFault;
}

interface EtcdChange {
  /** The key that is written and deleted. Null if every key would reach the application. */
  readonly key: string | null;
  readonly compacts: boolean;
}

/** A guess at how long a run takes to recover from a fault. */
const recoveryMs = 2_000;
/** A guess at how long a cluster takes to replace its leader. */
const electionMs = 2_000;
/** Between a disk fault and the restart, a store may acknowledge writes that it cannot read back later. */
const writingMs = 1_000;
/** etcd commits its database every 100 ms. */
const commitMs = 500;

/** Each trial ends with `recovered`. */
export function stepsOf(moves: Trial): readonly WrittenStep[] {
  if (moves.length === 0) return [recovered];
  const trial = unrolled(moves);
  return trial.flatMap((fault, at) => {
    if (fault.storm !== undefined) return [...stormSteps(fault.storm), recovered];
    if (fault.sequence !== undefined) return [...sequenceSteps(fault.sequence), recovered];
    const { ms, idleMs, times, actions = [], before, meanwhile, afterMs, failoverMs } = fault;
    const { words, timing, goesBackTo } = fault.candidate;
    const half = { wait: formatMs(Math.round(ms / 2)) };
    const restarts = reopenedAfter(trial, at).map((name) => ({ fault: `restart ${shellWord(name)}` }));
    const steps: WrittenStep[] = [
      ...(goesBackTo === null ? [] : [{ fault: goesBackTo }, { wait: formatMs(2 * ms) }]),
      ...(before === undefined ? [] : changeSteps(before)),
      {
        fault: words,
        // On a busy machine, a timed fault could end before the change.
        ...(timing === 'held' && meanwhile === undefined && { for: formatMs(failoverMs ?? ms) }),
        ...(failoverMs !== undefined && { until: 'failover', ...(ms > 0 && { atLeast: formatMs(ms) }) }),
        ...(idleMs !== undefined && { idle: formatMs(idleMs) }),
      },
      ...actions.map((action) => ({ action })),
      ...(meanwhile === undefined ? [] : [half, ...changeSteps(meanwhile), half]),
      ...(timing === 'brief' || meanwhile !== undefined ? [{ fault: 'heal --all' }] : []),
      ...(afterMs === undefined
        ? []
        : [{ wait: 'caught-up', within: formatMs(ms + recoveredWithinMs) }, { wait: formatMs(afterMs) }]),
      ...(restarts.length === 0 ? [] : [{ wait: 'healed' }, { wait: formatMs(writingMs) }, ...restarts]),
      hides(trial, at) ? half : recoveryOf(fault),
    ];
    return times === undefined ? steps : [{ repeat: String(times), do: steps }];
  });
}

/** Returns the trial with a fault for each of the `later` targets. */
export function unrolled(trial: Trial): Trial {
  return trial.flatMap((fault) => [
    fault,
    ...(fault.later ?? []).map((candidate) => ({ ...fault, candidate, before: undefined })),
  ]);
}

/** A watch resumes at the revision after its last, so a compaction takes that away only after two writes. */
function changeSteps({ key, compacts }: EtcdChange): readonly WrittenStep[] {
  // A grant reaches the disk without a key.
  const writes = key === null ? ['lease grant 1'] : [`put ${shellWord(key)} 1`, `del ${shellWord(key)}`];
  return [...writes.map((etcdctl) => ({ etcdctl })), compacts ? { fault: 'compact' } : { wait: formatMs(commitMs) }];
}

/** The default timeout follows from the scenario's limits, and would not cover the back-off after a long TTL. */
function recoveryOf({ ms, later }: TrialFault): WrittenStep {
  const isLong = later !== undefined && ms > recoveredWithinMs / 2;
  return isLong ? { ...recovered, within: formatMs(2 * ms + recoveredWithinMs) } : recovered;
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
  return trial.reduce((sum, { times = 1, later = [] }, at) => sum + later.length + (hides(trial, at) ? 0 : times), 0);
}

/** Returns the trial in one line, in the words of `clusterctl fault`. */
export function trialWords(moves: Trial): string {
  const trial = unrolled(moves);
  const changeWords = ({ compacts }: EtcdChange) => (compacts ? 'write and compact' : 'write');
  return joined(
    trial,
    ({ candidate: { words, timing }, ms, idleMs, times, before, meanwhile, afterMs, failoverMs = ms }, at) => {
      if (failoverMs > ms) return `${words}, until a failover${ms > 0 ? ` and for at least ${formatMs(ms)}` : ''}`;
      const restarts = reopenedAfter(trial, at).map((name) => `, then restart ${shellWord(name)}`);
      const command = [
        before && `${changeWords(before)}, then `,
        timing === 'held' ? `${words} --for ${formatMs(ms)}` : words,
        meanwhile && `, meanwhile ${changeWords(meanwhile)}`,
        afterMs && `, then wait ${formatMs(afterMs)}`,
      ].join('');
      return `${command}${idleMs === undefined ? '' : ', while idle'}${times === undefined ? '' : `, ${times} times`}${restarts.join('')}`;
    },
  );
}

/** Returns the trial as a clause for people. */
export function trialSentence(moves: Trial): string {
  const trial = unrolled(moves);
  const clauseOf = ({ candidate, ms, idleMs, times, meanwhile, afterMs }: TrialFault, at: number) =>
    `${candidate.says}${afterMs === undefined ? '' : ` for ${formatMs(ms)}`}${meanwhile?.compacts ? ' during a compaction' : ''}${idleMs === undefined ? '' : ' while the application is idle'}${times === undefined ? '' : ' repeatedly'}${reopenedAfter(trial, at).length === 0 ? '' : ', and a restart follows'}`;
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

export function isOperations(trial: Trial): boolean {
  return trial.length > 0 && trial.every(({ candidate }) => candidate.operation !== undefined);
}

export function takesBackData(trial: Trial): boolean {
  return trial.some(({ candidate }) => candidate.goesBackTo !== null);
}

export function expectedMs(trial: Trial): number {
  return unrolled(trial).reduce(
    (sum, fault) =>
      sum +
      (fault.afterMs ?? 0) +
      (fault.storm === undefined ? 0 : stormMs(fault.storm)) +
      (fault.sequence === undefined ? 0 : sequenceMs(fault.sequence)) +
      (fault.failoverMs === undefined ? 0 : electionMs) +
      (fault.candidate.operation?.ms ?? 0) +
      (isTimed(fault) ? fault.ms : 0) +
      (fault.idleMs ?? 0) +
      (fault.times ?? 1) * recoveryMs,
    0,
  );
}
