/** Follows the log history of a running supervisor: first its last lines, then what is new. */
import type { RunStatus } from '../../supervisor/control/protocol.ts';
import { historyNames } from '../../supervisor/history/files.ts';
import {
  type HistoryLine,
  type LineFilter,
  type LineValues,
  MergedHistory,
  showLines,
  wantedLines,
} from './merged-history.ts';

/** How many earlier lines are shown, unless --lines or --since ask for more. */
export const linesBefore = 10;

/**
 * Prints the last lines of the run, and resolves to a function that prints what has come since its last call. Without
 * names, the function prints what any process prints, including processes that are started later. `print` also gets the
 * names of all processes that have been shown.
 */
export async function followHistory(
  folder: string,
  { processes, startedAt }: Pick<RunStatus, 'processes' | 'startedAt'>,
  names: readonly string[],
  flags: LineValues,
  print: (lines: readonly HistoryLine[], shown: readonly string[]) => void,
): Promise<() => Promise<void>> {
  const entries = new Map(processes.map((one) => [one.name, one.entry]));
  const isChosen = (name: string) =>
    names.length === 0 || names.includes(name) || names.includes(entries.get(name) ?? name);
  const shown = new Set([...entries.keys()].filter(isChosen));
  const history = new MergedHistory(folder);
  const addNames = () => {
    for (const name of [...shown, ...historyNames(folder).filter(isChosen)]) history.add(name);
  };
  const show = (wanted: LineFilter, count: number | null) =>
    showLines(history.lines(), wanted, count, (lines) => {
      for (const { name } of lines) shown.add(name);
      print(lines, [...shown]);
    });

  const sinceMs = flags.since === null ? Date.parse(startedAt) : Date.now() - flags.since;
  const recent = wantedLines(sinceMs, flags);
  // The other histories are of earlier runs, until their processes are started again.
  const ofRun: LineFilter = (lines) => recent(lines.filter(({ name }) => entries.has(name)));
  const count = flags.lines ?? (flags.since === null ? linesBefore : null);
  addNames();
  history.seekBack(count ?? Number.POSITIVE_INFINITY, sinceMs, ofRun);
  await show(ofRun, count);
  // What comes from now on is new, whatever its time says: the clock may have been set back.
  const wanted = wantedLines(0, flags);
  return () => {
    addNames();
    return show(wanted, null);
  };
}
