/** Releases up to 0.10.0 kept one log history for all checkouts that link the same Procfile. This module finds a checkout's part in that history. */
import { constants, cpSync, existsSync, renameSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import { qualifier } from '../../base/notices/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import { originAt, socketsOf, stateHomeOf } from '../../supervisor/control/origin.ts';
import { controlFolder, formerSource, type Source, sourceText } from '../../supervisor/control/path.ts';
import { historyFolder, historyNames } from '../../supervisor/history/files.ts';
import { stateDirOf } from '../options.ts';
import type { Report } from '../report.ts';
import { isIgnoringItself } from '../state/state-ignore.ts';

/** Returns the folder of that history, if an earlier release has run this checkout. Otherwise the lines belong to other checkouts. */
export function formerHistory(source: Source): string | null {
  const former = formerSource(source);
  if (former === null || source.type !== 'procfile') return null;
  const stateDir = stateDirOf({ procfile: source.file, members: null, stateDir: null });
  const isNoted = socketsOf(former).some((socket) => {
    const origin = originAt(socket);
    return origin !== null && sourceText(origin.source) === sourceText(source);
  });
  if (!isNoted && (!existsSync(stateDir) || isIgnoringItself(stateDir))) return null;
  const folder = historyFolder(former, { XDG_STATE_HOME: stateHomeOf(former), ...process.env }, controlFolder);
  return folder.ok && historyNames(folder.value).length > 0 ? folder.value : null;
}

/** Begins the history of a source with a copy of its former history. Call this before the state folder is created. */
export function inheritHistory(source: Source, report: Report): void {
  const former = formerHistory(source);
  const own = former === null ? null : historyFolder(source, process.env, controlFolder);
  if (former === null || own?.ok !== true || existsSync(own.value)) return;
  const unfinished = `${own.value}.${process.pid}`;
  try {
    const filter = (path: string): boolean => path === former || basename(path).includes('.log');
    cpSync(former, unfinished, { recursive: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE, filter });
    renameSync(unfinished, own.value);
  } catch (error) {
    report(
      qualifier(
        'not-saved',
        `the earlier log history stays in ${former}, because it cannot be copied: ${messageOf(error)}`,
      ),
    );
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}
