/** Chooses the file calls before which the power fails, and in which ways. Pure. */
import { type FileCall, type FileCallType, fileMatcher, type Period } from '../../../faults/model/file-call.ts';
import type { DiskResult } from '../../result/disk-result.ts';
import type { Cut, Loss } from './cut.ts';

export interface RankedCut {
  readonly cut: Cut;
  /** A lower rank is tried earlier. */
  readonly rank: number;
  /** The work of the process makes this call again and again, so a trial is certain to reach it. */
  readonly isRegular: boolean;
}

/** One call among those with its type and file pattern. */
interface Point {
  readonly call: FileCall;
  readonly nth: number;
}

/** A file that awaits its length is still empty. A cut before a write mostly leaves the same files as one before the next sync. */
const typeRanks: Readonly<Record<FileCallType, number>> = {
  sync: 0,
  truncate: -0.5,
  rename: 0.5,
  delete: 0.5,
  write: 3,
};
/** A failure in the first start is only a note. */
const periodRanks: Readonly<Record<Period, number>> = { work: 0, recovery: 1, stop: 1, start: 1.25 };
/** So that a period with many files does not delay the others. */
const rankPerPattern = 0.05;
const rankPerRepetition = 2;
/** In a start or a stop, a like call on another file often has another purpose. */
const rankPerFile = 0.01;
/** A program that names its files after its keys has a pattern for each. */
const patternsMax = 60;
const patternLengthMax = 200;
/** The survey of snapshots has two or three of them, so a call that comes more often is one of every write. */
const snapshotCallsMax = 8;
/** Few tests cut the power during a snapshot, so these come before the other calls of their type. */
const snapshotRank = -1;

/** Each loss is tried only at calls where it can leave other files than a plain power failure. */
const variants: readonly { readonly loss: Loss; rankAt(call: FileCall): number | null }[] = [
  { loss: 'all', rankAt: ({ type }) => typeRanks[type] },
  {
    loss: 'keep-first',
    // It also keeps a truncation, which does the most harm before the next write.
    rankAt: ({ type, risks }) =>
      risks.includes('tearable') ? -0.1 : risks.includes('uncommitted') ? (type === 'write' ? 0.3 : 2) : null,
  },
  { loss: 'keep-later', rankAt: ({ risks }) => (risks.includes('tearable') ? 0.2 : null) },
  { loss: 'strict', rankAt: ({ type, risks }) => (risks.includes('replaced') ? typeRanks[type] + 2.5 : null) },
];

/** The periods are those of `surveyScript`, in which the first stop is a kill. */
export function cutsOf({ process, periods = [] }: DiskResult): readonly RankedCut[] {
  const first = (wanted: Period) => periods.find(({ period }) => period === wanted)?.calls ?? [];
  const stop = periods.filter(({ period }) => period === 'stop')[1]?.calls ?? [];
  if (periods.every(({ calls }) => calls.length === 0)) return [];
  const afterStop = (loss: Loss, rank: number) => ({ cut: { process, aim: null, loss }, rank, isRegular: false });
  return [
    ...(['work', 'recovery', 'start'] as const).flatMap((period) => cutsIn(process, period, first(period))),
    ...cutsIn(process, 'stop', stop),
    afterStop('all', periodRanks.stop),
    afterStop('strict', periodRanks.stop + rankPerRepetition),
  ];
}

/**
 * The periods are those of `snapshotSurveyScript`. Each kind of call gets one power failure, unless the ordinary work makes it
 * all the time.
 */
export function snapshotCutsOf(
  { process, periods = [] }: DiskResult,
  peers: readonly string[],
  ordinary: readonly RankedCut[],
): readonly RankedCut[] {
  const keyOf = ({ aim }: Cut) => `${aim?.call} ${aim?.file}`;
  const works = periods.filter(({ period }) => period === 'work');
  return (['compaction', 'install'] as const).flatMap((work) => {
    const calls = works.at(work === 'compaction' ? 0 : -1)?.calls ?? [];
    const isFrequent = ({ aim }: Cut) =>
      calls.filter(({ type, file }) => type === aim?.call && patternOf(file) === aim.file).length > snapshotCallsMax;
    const isOrdinary = (cut: Cut) => isFrequent(cut) && ordinary.some((other) => keyOf(other.cut) === keyOf(cut));
    return cutsIn(process, 'work', calls)
      .filter(({ cut }) => cut.loss === 'all' && cut.aim?.nth === 1 && !isOrdinary(cut))
      .map(({ cut, rank }) => ({
        cut: { ...cut, amid: { work, peers } },
        rank: rank + snapshotRank,
        isRegular: false,
      }));
  });
}

function cutsIn(process: string, period: Period, calls: readonly FileCall[]): readonly RankedCut[] {
  const groups = [...Map.groupBy(calls, ({ type, file }) => `${type} ${patternOf(file)}`).values()];
  const stride = Math.ceil(groups.length / patternsMax);
  return groups.flatMap((group, position) => {
    const [sample] = group;
    if (sample === undefined || position % stride !== 0) return [];
    const file = patternOf(sample.file);
    const [matches, own] = [fileMatcher(file), new Set(group)];
    // The tracer also counts the calls of other groups that the pattern matches.
    const points = calls
      .filter((call) => call.type === sample.type && matches(call.file))
      .flatMap((call, at): Point[] => (own.has(call) ? [{ call, nth: at + 1 }] : []));
    return variants.flatMap(({ loss, rankAt }) => {
      const fitting = points.filter(({ call }) => rankAt(call) !== null);
      return fewOf(fitting, period).map(({ call, nth }, repetition) => ({
        cut: { process, loss, aim: { call: call.type, file, nth, ...(period !== 'work' && { during: period }) } },
        rank:
          (rankAt(call) ?? 0) +
          periodRanks[period] +
          (position / stride) * rankPerPattern +
          repetition * (period !== 'work' && call.file !== fitting[0]?.call.file ? rankPerFile : rankPerRepetition),
        isRegular: period === 'work' && fitting.length > 1,
      }));
    });
  });
}

/** The last call of the work is arbitrary. */
function fewOf(points: readonly Point[], period: Period): readonly Point[] {
  return period === 'work' || points.length <= 3 ? points.slice(0, 3) : [...points.slice(0, 2), ...points.slice(-1)];
}

/** Replaces the parts of a name that may differ in the next run: numbers, ids, and the random part of temporary files. */
export function patternOf(file: string): string {
  const pattern = file
    .split('/')
    .map((name) => name.replace(/(te?mp)[._-]?\w{6,}.*/is, '$1*').replace(/\.\w{6,}(?=\.te?mp$)/, '.*'))
    .join('/')
    .replace(/[a-z\d]+/gi, (word) => (/\d|^[a-f]{4,}$|^(?=.{6}).*[a-z][A-Z]/.test(word) ? '*' : word))
    .replace(/[\p{Cc}\uFFFD]|^-/gu, '*')
    .replace(/\*(?:[_-]*\*)+/g, '*');
  return pattern.length > patternLengthMax ? `${pattern.slice(0, patternLengthMax)}*` : pattern;
}
