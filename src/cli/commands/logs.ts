/** `clusterctl logs` prints what the processes of a run have printed, during the run and afterwards. */

import { accessSync, constants, existsSync } from 'node:fs';
import { errnoCode } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { formerHistory } from '../../run/logs/former-history.ts';
import { stateHomeOf } from '../../supervisor/control/origin.ts';
import { controlFolder, type Source } from '../../supervisor/control/path.ts';
import type { ProcessStatus } from '../../supervisor/control/protocol.ts';
import { historyFolder, historyNames, lastWriteMs } from '../../supervisor/history/files.ts';
import { defineCommand } from '../command-line/command.ts';
import { switchFlag, type Values } from '../command-line/flags.ts';
import { lineFlags, styleFlags, targetFlags } from '../command-line/shared-flags.ts';
import {
  type ControlTarget,
  findRunHere,
  findSupervisorToShow,
  pastSourcesHere,
  processNames,
  severalRunsProblem,
} from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { MergedHistory, printLines, showLines, styleOf, wantedLines } from '../logs/merged-history.ts';
import { failed } from '../output/complain.ts';

/** The delay between two polls of the growing files. */
const followIntervalMs = 100;

/** Where the log history is. */
interface HistoryFolder {
  readonly folder: string;
  /** The run that writes the history. Null if the run has ended. */
  readonly run: ControlTarget | null;
  /** What that run was, if it has ended. */
  readonly source?: Source;
}

const ownFlags = {
  ...targetFlags,
  follow: { ...switchFlag('Print new lines as they come'), localAliases: ['f'] },
  ...lineFlags,
  ...styleFlags,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Print the output of the processes, also of earlier runs',
  usage: '[NAME…]',
  example: 'clusterctl logs -f --grep error web',
  operands: [{ type: 'processes' }],
  flags: ownFlags,
  run: ({ words, flags }) => logs(words, flags),
});

async function logs(given: readonly string[], flags: OwnValues): Promise<number> {
  const found = flags['control-tcp'] === null ? await folderHere(flags) : await folderOfRun(flags);
  if (!found.ok) return failed(found.error + procfileHint(given, flags));
  const { folder, run, source } = found.value;
  const processes = run?.status.processes ?? [];
  const known = historyNames(folder);
  const named = run === null ? ok(await entriesOf(given, known, source)) : await processNames(run, given);
  if (!named.ok) return failed(named.error);
  const names = named.value;
  const isCalled = chooser(processes, known);
  const unknown = names.find((name) => !known.some((logged) => isCalled(logged, name)));
  if (unknown !== undefined)
    return failed(`no log history of ${unknown} (available: ${known.join(', ')})${procfileHint(given, flags)}`);

  const history = new MergedHistory(folder);
  /** Adds what is to be shown, also of processes that have started since. Returns all names that there are. */
  const addNames = () => {
    const now = historyNames(folder);
    for (const logged of now)
      if (names.length === 0 || names.some((name) => isCalled(logged, name))) history.add(logged);
    return now;
  };
  addNames();
  const sinceMs = flags.since === null ? 0 : Date.now() - flags.since;
  const wanted = wantedLines(sinceMs, flags);
  const show = (count: number | null) => {
    const all = addNames();
    const style = styleOf(history.names, flags);
    return showLines(history.lines(), wanted, count, (lines) => printLines(lines, all, style));
  };

  if (flags.lines !== null || sinceMs > 0) history.seekBack(flags.lines ?? Number.POSITIVE_INFINITY, sinceMs, wanted);
  await show(flags.lines);
  if (!flags.follow) return exitCode.ok;
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, followIntervalMs));
    await show(null);
  }
}

/** Other commands take the Procfile after `-f`. */
function procfileHint(names: readonly string[], { follow, procfile }: OwnValues): string {
  const file = names.find((name) => existsSync(name));
  return follow && procfile === null && file !== undefined
    ? `; here -f means --follow, so write --procfile ${shellWord(file)}`
    : '';
}

/**
 * Returns a predicate for whether a history matches the name of a process, or of an entry with instances. The
 * supervisor knows its processes. For other names, `web.1` belongs to `web`, and `etcd1` to `etcd` unless there is a
 * process `etcd`. `known` are the existing histories, perhaps from an earlier run.
 */
function chooser(
  processes: readonly ProcessStatus[],
  known: readonly string[],
): (history: string, name: string) => boolean {
  const entries = new Map(processes.map((process) => [process.name, process.entry]));
  const runs = (name: string) => processes.some((process) => process.name === name || process.entry === name);
  return (history, name) => {
    const isRunning = entries.has(history);
    if (isRunning && (history === name || entries.get(history) === name)) return true;
    if (runs(name) && (isRunning || known.includes(history))) return false;
    const instance = known.includes(name) ? /^(?:\.\d+)?$/ : /^(?:\.?\d+)?$/;
    return history.startsWith(name) && instance.test(history.slice(name.length));
  };
}

/** Replaces each etcd member name that has no history of its own by its Procfile entry. */
async function entriesOf(
  names: readonly string[],
  known: readonly string[],
  source?: Source,
): Promise<readonly string[]> {
  if (source?.type !== 'procfile' || names.every((name) => known.includes(name))) return names;
  const { entryCalled } = await import('../../run/project/planned-specs.ts');
  const procfile = (await import('../../run/project/read-procfile.ts')).readProcfile(source.file, () => {});
  return names.map((name) => (procfile.ok && !known.includes(name) ? entryCalled(name, procfile.value.entries) : name));
}

/** Returns the folder of the run that is here now, or else of the last run. */
async function folderHere(flags: OwnValues): Promise<Result<HistoryFolder, string>> {
  const run = await findRunHere(flags);
  if (run !== null) return folderOf(run);
  const several = await severalRunsProblem(flags);
  if (several !== null) return err(several);
  const [last] = pastSourcesHere(flags)
    .flatMap((source) => {
      const folder = historyFolder(source, { XDG_STATE_HOME: stateHomeOf(source), ...process.env }, controlFolder);
      const found = folder.ok && historyNames(folder.value).length > 0 ? folder.value : formerHistory(source);
      return found === null ? [] : [{ folder: found, source }];
    })
    .sort((a, b) => lastWriteMs(b.folder) - lastWriteMs(a.folder));
  if (last !== undefined) return ok({ ...last, run: null });
  const target = await findSupervisorToShow(flags, 'any');
  return target.ok
    ? folderOf(target.value)
    : err('no log history here: name the Procfile that was started with --procfile');
}

/** Returns the history folder of a running supervisor. Control ports are on loopback, so the folder is local. */
async function folderOfRun(flags: OwnValues): Promise<Result<HistoryFolder, string>> {
  const target = await findSupervisorToShow(flags, 'any');
  return target.ok ? folderOf(target.value) : target;
}

function folderOf(run: ControlTarget): Result<HistoryFolder, string> {
  const { history, pid } = run.status;
  if (!history) return err(`process ${pid} keeps no log history: clusterctl attach shows new output`);
  try {
    accessSync(history, constants.R_OK | constants.X_OK);
    return ok({ folder: history, run });
  } catch (error) {
    if (errnoCode(error) === 'ENOENT')
      return err(`${history}: the log history of process ${pid} was deleted: the run begins a new one within seconds`);
    return err(`${history}: the log history of process ${pid} belongs to another user: run the command as that user`);
  }
}
