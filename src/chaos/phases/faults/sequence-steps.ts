/** Turns an election sequence, and the ending that reads each member's copy, into steps and times. Pure. */
import { shellWord } from '../../../base/shell/shell-word.ts';
import { electionSentence, readSentence, restartSentence } from '../../scenario/ending-sentences.ts';
import { allSteps } from '../../scenario/references.ts';
import { pastSnapshot, type Step } from '../../scenario/scenario.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { Crash, ElectionSequence, Ending } from './move.ts';
import { isVaried, variedSteps } from './variations.ts';

/** Guesses, in failover times: the measurement and the recovery, each `elect`, and the steps that a variation adds. */
const overheadElections = 5;
const electElections = 4;
const variationElections = 6;
/** Guesses of the writes up to a snapshot, and of a restart. */
const snapshotMs = 2_000;
const restartMs = 2_000;

/** Each rewrites the words of a kill. */
export const crashes: Readonly<Record<Crash, (words: string) => string>> = {
  kill: (words) => words,
  stop: (words) => words.replace(/^kill /, 'stop '),
  power: (words) => words.replace(/^kill \S+/, '$& --lose-unsynced'),
  cut: (words) => words.replace(/^kill (\S+)/, 'partition --isolate $1 --mode reset'),
};

export function sequenceSteps(sequence: ElectionSequence): readonly WrittenStep[] {
  const { crash, hasReads, writesMin } = sequence;
  const rewritten = (step: WrittenStep): readonly WrittenStep[] => {
    if ('reads' in step && !hasReads) return [];
    const entries = Object.entries(step).map(([key, value]) => {
      if (key === 'fault' && typeof value === 'string') return [key, crashes[crash](value)];
      if (key === 'writes' && 'for' in step && Number(value) < (writesMin ?? 0)) return [key, pastSnapshot];
      return [key, Array.isArray(value) ? value.flatMap(rewritten) : value];
    });
    return [Object.fromEntries(entries)];
  };
  return variedSteps(sequence).flatMap(rewritten);
}

/** Each part is a sequence that may miss its state, so that a member that is not elected does not keep the others from being read. */
export function endingSteps(ending: Ending | undefined): readonly WrittenStep[] {
  if (ending === undefined) return [];
  const { crash, members, elects, hasReads } = ending;
  const caughtUp = { wait: 'caught-up', within: '10 timeouts' };
  const write = { writes: '1', until: 'acknowledged', alone: 'true' };
  const part = (say: string, sequence: readonly WrittenStep[]) => ({ say, tries: '2', required: 'false', sequence });
  const reads = (to: string) => (hasReads ? [{ reads: 'all', to, until: 'served', within: '30s' }] : []);
  const restart = crash === 'cut' ? [] : [write, { fault: crashes[crash]('kill all'), for: '1ms' }, caughtUp];
  if (!elects) {
    const steps = [...restart, ...members.flatMap(reads)];
    return steps.length === 0 ? [] : [part(readSentence, steps)];
  }
  return [
    ...(restart.length === 0 ? [] : [part(restartSentence, restart)]),
    ...members.map((name) =>
      part(electionSentence(name), [
        // Under load, the candidate gets a longer log than its voters, and wins without a split vote.
        { fault: `elect ${shellWord(name)}`, until: 'elected' },
        { writes: '1', to: name, until: 'acknowledged' },
        ...reads(name),
      ]),
    ),
  ];
}

export function endingMs(ending: Ending | undefined, failoverMs: number): number {
  if (ending === undefined) return 0;
  return (
    (ending.crash === 'cut' ? 0 : restartMs) + (ending.elects ? ending.members.length * electElections : 1) * failoverMs
  );
}

/** Returns the verbs of the faults that a sequence injects. */
export function sequenceVerbs({ file, crash }: ElectionSequence): readonly string[] {
  const verbs = allSteps(file.scenario.steps).flatMap(({ action }) =>
    action.type === 'fault' ? action.command.type : [],
  );
  return verbs.flatMap((verb) => (verb === 'kill' ? crashes[crash]('kill NAME').split(' ', 1) : verb));
}

export function sequenceMs(sequence: ElectionSequence): number {
  const { file, failoverMs, ending } = sequence;
  const steps = allSteps(file.scenario.steps);
  const isElect = ({ action }: Step) => action.type === 'fault' && action.command.type === 'elect';
  const elections =
    overheadElections + electElections * steps.filter(isElect).length + (isVaried(sequence) ? variationElections : 0);
  return elections * failoverMs() + snapshotMs * steps.filter(isPastSnapshot).length + endingMs(ending, failoverMs());
}

function isPastSnapshot({ action }: Step): boolean {
  return action.type === 'writes' && action.count === pastSnapshot;
}
