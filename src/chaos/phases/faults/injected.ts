/** Finds out how far a run has got in its trial, which ends at the first violation. Pure. */
import type { Failure } from '../../search/phase.ts';
import { decidedMs, type Symptom } from '../../search/symptom.ts';
import { faultsIn, type Move, type SingleFault, type Trial, withoutCompaction } from './move.ts';
import { unrolled } from './trial.ts';

/**
 * Returns the faults of a trial that the run had injected at the violation, with a fault for each later target. The
 * trial must be the last that had begun by then. Returns all faults if the run shows none of the faults.
 */
export function injectedIn({
  ran,
  trial: moves,
  symptom,
}: Pick<Failure<Move>, 'ran' | 'trial'> & { readonly symptom: Symptom | undefined }): Trial {
  const periods = ran.result.faults?.filter(({ fromMs }) => fromMs <= decidedMs(symptom)) ?? [];
  if (moves.some(({ type }) => type !== 'fault')) return moves;
  const trial = faultsIn(unrolled(moves)).map(({ later: _, ...fault }): SingleFault => fault);
  const begun = periods.filter(({ partOf }, at) => partOf === undefined || periods[at - 1]?.partOf?.id !== partOf.id);
  const verbs = begun.map(({ type }) => type).join(' ');
  // Earlier trials may have used the stack, so the longest beginning of this trial that ends the run counts.
  const beginnings = trial.flatMap((fault, at) => {
    const [earlier, { meanwhile, ...before }] = [trial.slice(0, at), fault];
    const times = Array.from({ length: fault.times ?? 1 }, (_, count) => count + 1);
    return [
      ...(meanwhile?.compacts ? [{ faults: [...earlier, before], verbs: verbsOf([...earlier, before]) }] : []),
      ...times.map((count) => ({
        faults: [...earlier, fault],
        verbs: verbsOf([...earlier, { ...fault, times: count }]),
      })),
    ];
  });
  const matches = beginnings.filter((beginning) => ` ${verbs}`.endsWith(` ${beginning.verbs}`));
  return matches.at(-1)?.faults ?? trial;
}

/**
 * Returns the injected faults that a failure is known to need. The probes had recovered from each earlier fault, so an
 * outage needs those only if shrinking has kept them. The same goes for a compaction.
 */
export function neededIn(failure: Failure<Move>): Trial {
  const injected = injectedIn(failure);
  const { symptom, isRepeated, trial } = failure;
  if (injected.some(({ type }) => type !== 'fault')) return injected;
  const faults = faultsIn(injected).map((fault) => (isRepeated ? fault : withoutCompaction(fault)));
  const isShrunk = isRepeated && trial.length > 1;
  if (isShrunk || (symptom.type !== 'outage' && symptom.type !== 'recovery')) return faults;
  return faults.slice(
    Math.max(
      0,
      faults.findLastIndex(({ overlapsPrevious }) => !overlapsPrevious),
    ),
  );
}

/** Returns the verbs of the faults that the steps of a trial inject, in order. */
function verbsOf(trial: readonly SingleFault[]): string {
  return trial
    .flatMap(({ choice: { verb, goesBackTo }, before, meanwhile, afterCut, times = 1 }) =>
      Array.from({ length: times }, () => [
        goesBackTo,
        afterCut && 'partition',
        before?.compacts && 'compact',
        verb,
        meanwhile?.compacts && 'compact',
      ]),
    )
    .flat()
    .filter(Boolean)
    .join(' ');
}
