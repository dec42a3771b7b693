/** Turns a trial into the steps of a scenario, and into words. Pure. */

import { shellWord } from '../../../base/shell/shell-word.ts';
import { failoverGuessMs } from '../../../faults/elections/election-time.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { recoveredWithinMs } from '../../scenario/parse-steps.ts';
import { recovered, type WrittenStep } from '../../search/lab.ts';
import { type EtcdChange, faultsIn, type Move, type SingleFault, type Trial } from './move.ts';
import { replicationCutMs, replicationSteps } from './replication.ts';
import { endingMs, endingSteps, sequenceMs, sequenceSteps } from './sequence-steps.ts';
import { stormMs, stormSteps } from './storm.ts';
import { isVaried } from './variations.ts';

/** A guess at how long a run takes to recover from a fault. */
const recoveryMs = 2_000;
/** Between a disk fault and the restart, a store may acknowledge writes that it cannot read back later. */
const writingMs = 1_000;
/** etcd commits its database every 100 ms. */
const commitMs = 500;

/** Each trial ends with `recovered`. */
export function stepsOf(moves: Trial): readonly WrittenStep[] {
  if (moves.length === 0) return [recovered];
  const trial = unrolled(moves);
  return trial.flatMap((move, at) => {
    if (move.type === 'fault') return faultSteps(move, trial, at);
    return [
      ...(move.type === 'storm' ? stormSteps(move) : sequenceSteps(move)),
      ...endingSteps(move.ending),
      recovered,
    ];
  });
}

function faultSteps(fault: SingleFault, trial: Trial, at: number): readonly WrittenStep[] {
  const { ms, idleMs, times, actions = [], before, meanwhile, afterMs, failoverMaxMs } = fault;
  if (fault.afterCut !== undefined) return replicationSteps(fault.afterCut, failoverMaxMs ?? ms);
  const { words, timing, goesBackTo, staysDown } = fault.choice;
  const half = { wait: formatMs(Math.round(ms / 2)) };
  const restarts = reopenedAfter(trial, at).map((name) => ({ fault: `restart ${shellWord(name)}` }));
  const steps: WrittenStep[] = [
    ...(goesBackTo === null ? [] : [{ fault: goesBackTo }, { wait: formatMs(2 * ms) }]),
    ...(before === undefined ? [] : changeSteps(before)),
    {
      fault: words,
      // On a busy machine, a timed fault could end before the change.
      ...(timing === 'held' &&
        meanwhile === undefined &&
        (failoverMaxMs !== undefined || !staysDown) && { for: formatMs(failoverMaxMs ?? ms) }),
      ...(failoverMaxMs !== undefined && { until: 'failover', ...(ms > 0 && { atLeast: formatMs(ms) }) }),
      ...(idleMs !== undefined && { idle: formatMs(idleMs) }),
      ...(staysDown && { heal: 'false' }),
    },
    ...actions.map((action) => ({ action })),
    ...(timing === 'armed' ? [{ wait: 'healed', within: formatMs(ms + recoveredWithinMs) }] : []),
    ...(meanwhile === undefined ? [] : [half, ...changeSteps(meanwhile), half]),
    ...(timing === 'brief' || meanwhile !== undefined ? [{ fault: 'heal --all' }] : []),
    ...(afterMs === undefined
      ? []
      : [{ wait: 'caught-up', within: formatMs(ms + recoveredWithinMs) }, { wait: formatMs(afterMs) }]),
    ...(restarts.length === 0 ? [] : [{ wait: 'healed' }, { wait: formatMs(writingMs) }, ...restarts]),
    hides(trial, at) ? half : recoveryOf(fault),
  ];
  return times === undefined ? steps : [{ repeat: String(times), do: steps }];
}

/** Returns the trial with a fault for each of the `later` targets. */
export function unrolled(trial: Trial): Trial {
  return trial.flatMap(
    (move): Trial =>
      move.type === 'fault'
        ? [move, ...(move.later ?? []).map((choice) => ({ ...move, choice, before: undefined }))]
        : [move],
  );
}

/**
 * A watch resumes at the revision after the last revision that it has seen, so a compaction takes the next revision
 * away only after two writes.
 */
function changeSteps({ key, compacts }: EtcdChange): readonly WrittenStep[] {
  // A grant reaches the disk without a key.
  const writes = key === null ? ['lease grant 1'] : [`put ${shellWord(key)} 1`, `del ${shellWord(key)}`];
  return [...writes.map((etcdctl) => ({ etcdctl })), compacts ? { fault: 'compact' } : { wait: formatMs(commitMs) }];
}

/** The default timeout follows from the scenario's limits, and would not cover the back-off after a long TTL. */
function recoveryOf({ ms, later }: SingleFault): WrittenStep {
  const isLong = later !== undefined && ms > recoveredWithinMs / 2;
  return isLong ? { ...recovered, within: formatMs(2 * ms + recoveredWithinMs) } : recovered;
}

/**
 * The restart after a disk fault waits for a fault that comes meanwhile. A power failure makes the restart needless.
 */
function reopenedAfter(trial: Trial, at: number): readonly string[] {
  if (hides(trial, at)) return [];
  const [outer, inner] = [
    hides(trial, at - 1) ? faultAt(trial, at - 1)?.choice : undefined,
    faultAt(trial, at)?.choice,
  ];
  const isPowerFailure = inner?.behind === outer?.sample && inner?.aim.process === outer?.aim.process;
  return [...new Set([...((isPowerFailure ? undefined : outer?.reopens) ?? []), ...(inner?.reopens ?? [])])];
}

/** Returns how often the trial's steps wait for a recovery. */
export function recoveriesOf(trial: Trial): number {
  return trial.reduce((sum, _, at) => {
    const { times = 1, later = [] } = faultAt(trial, at) ?? {};
    return sum + later.length + (hides(trial, at) ? 0 : times);
  }, 0);
}

/** Returns the trial in one line, in the words of `clusterctl fault`. */
export function trialWords(moves: Trial): string {
  const trial = unrolled(moves);
  const changeWords = ({ compacts }: EtcdChange) => (compacts ? 'write and compact' : 'write');
  return joined(
    trial,
    'words',
    (
      {
        choice: { words, timing, staysDown },
        ms,
        idleMs,
        times,
        before,
        meanwhile,
        afterMs,
        afterCut,
        failoverMaxMs = ms,
      },
      at,
    ) => {
      if (staysDown) return `${words}, for good`;
      if (afterCut !== undefined) return `cut the replication, then ${words}`;
      if (failoverMaxMs > ms) return `${words}, until a failover${ms > 0 ? ` and for at least ${formatMs(ms)}` : ''}`;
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
  const clauseOf = ({ choice, ms, idleMs, times, meanwhile, afterMs, afterCut }: SingleFault, at: number) =>
    `${choice.says}${afterCut ? ' while its replication is cut' : ''}${afterMs === undefined ? '' : ` for ${formatMs(ms)}`}${meanwhile?.compacts ? ' during a compaction' : ''}${idleMs === undefined ? '' : ' while the application is idle'}${times === undefined ? '' : ' repeatedly'}${reopenedAfter(trial, at).length === 0 ? '' : ', and a restart follows'}`;
  return joined(trial, 'says', clauseOf) || 'the run starts, before any fault';
}

/** `field` has the text of a move that is not a single fault. */
function joined(trial: Trial, field: 'words' | 'says', textOf: (fault: SingleFault, at: number) => string): string {
  const separatorAt = (at: number) => (at === 0 ? '' : hides(trial, at - 1) ? ', meanwhile ' : ', then ');
  const textAt = (move: Move, at: number) => {
    if (move.type === 'fault') return textOf(move, at);
    if (field === 'says') return move.says;
    const variation = move.type === 'sequence' && isVaried(move) ? `, variation ${move.seed}` : '';
    return `${move.words}${variation}${move.hasPlainKills ? ', with plain kills' : ''}`;
  };
  return trial.map((move, at) => separatorAt(at) + textAt(move, at)).join('');
}

function faultAt(trial: Trial, at: number): SingleFault | undefined {
  const move = trial[at];
  return move?.type === 'fault' ? move : undefined;
}

/** Whether the next fault comes while the fault with the index `at` lasts. */
function hides(trial: Trial, at: number): boolean {
  return faultAt(trial, at)?.choice.timing === 'held' && faultAt(trial, at + 1)?.overlapsPrevious === true;
}

export function isTimed({ choice }: SingleFault): boolean {
  return choice.timing === 'held' || choice.goesBackTo !== null;
}

export function isPlain({ idleMs, times }: SingleFault): boolean {
  return idleMs === undefined && times === undefined;
}

/** Whether the connections that the fault hits stay broken without being closed. */
export function isPermanent({ choice }: SingleFault): boolean {
  return choice.timing === 'instant' && choice.harm === 'resets';
}

export function isOperations(trial: Trial): boolean {
  return trial.length > 0 && trial.every((move) => move.type === 'fault' && move.choice.operation !== undefined);
}

export function takesBackData(trial: Trial): boolean {
  return faultsIn(trial).some(({ choice }) => choice.goesBackTo !== null);
}

/** Returns the groups of processes that a trial disturbs. */
export function groupsHitBy(trial: Trial): readonly string[] {
  return [...new Set(trial.map((move) => (move.type === 'fault' ? move.choice.aim.group : move.cluster)))];
}

export function expectedMs(trial: Trial): number {
  return unrolled(trial).reduce((sum, move) => sum + moveMs(move), 0);
}

function moveMs(move: Move): number {
  if (move.type !== 'fault')
    return (
      (move.type === 'storm' ? stormMs(move) + endingMs(move.ending, move.failoverMs()) : sequenceMs(move)) + recoveryMs
    );
  const { choice, ms, afterMs = 0, idleMs = 0, times = 1, failoverMaxMs, afterCut } = move;
  const faultMs =
    (isTimed(move) || choice.timing === 'armed' ? ms : 0) + (failoverMaxMs === undefined ? 0 : failoverGuessMs);
  return (
    (afterCut ? replicationCutMs : 0) + faultMs + (choice.operation?.ms ?? 0) + afterMs + idleMs + times * recoveryMs
  );
}
