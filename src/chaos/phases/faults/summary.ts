/** Says how many single faults, pairs and sequences a search has tried. Pure. */
import { counted } from '../../../base/english.ts';
import type { FaultEntry } from './batches.ts';

export function progressText(entries: readonly FaultEntry[]): string {
  const tried = (kind: FaultEntry['kind']) =>
    entries.filter((entry) => entry.kind === kind && entry.outcome !== 'not-tried').length;
  const singles = entries.filter(({ kind, exclusion }) => kind === 'single' && exclusion === undefined).length;
  return `${tried('single')} of ${counted(singles, 'single fault')} tried, ${counted(tried('pair'), 'pair')}, ${counted(tried('sequence'), 'sequence')}`;
}

/** Says how many trials were not tried, and which kinds of faults never. */
export function summaryText(all: readonly FaultEntry[]): string {
  const entries = all.filter(({ exclusion }) => exclusion === undefined);
  const leftOut = all.length - entries.length;
  const verbsOf = (some: readonly FaultEntry[]) =>
    new Set(some.flatMap(({ trial }) => trial.map(({ candidate }) => candidate.verb)));
  const tried = verbsOf(entries.filter(({ outcome }) => outcome !== 'not-tried'));
  const untried = [...verbsOf(all)].filter((verb) => !tried.has(verb)).sort();
  const undecided = entries.filter(({ outcome }) => outcome === 'inconclusive').length;
  const missed = (kind: FaultEntry['kind']) =>
    entries.filter((entry) => entry.kind === kind && entry.outcome === 'not-tried').length;
  return [
    progressText(entries),
    ...(undecided === 0 ? [] : [`${undecided} inconclusive`]),
    `not tried: ${counted(missed('single'), 'single fault')} and ${counted(missed('pair'), 'pair')}`,
    ...(leftOut === 0 ? [] : [`${counted(leftOut, 'more single fault')} left out of the plan`]),
    ...(untried.length === 0 ? [] : [`never tried: ${untried.join(', ')}`]),
  ].join('; ');
}
