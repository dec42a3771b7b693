/** Writes the log history that `clusterctl logs` reads. A write error does not stop the run. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import { controlFolder, type Source } from '../../supervisor/control/path.ts';
import { type HistoryLimits, historyFolder } from '../../supervisor/history/files.ts';
import { HistoryWriter } from '../../supervisor/history/history.ts';
import { lockHistory } from '../../supervisor/history/lock.ts';
import { BlockPool } from '../../supervisor/output/text-blocks.ts';
import type { Report } from '../report.ts';

export interface RunHistory {
  /** The folder of the history, or null if none is kept. */
  readonly folder: string | null;
  /** The other process that holds the history of this source. The history can be opened once that process exits. */
  readonly takenBy: number | null;
  /** Returns the writer for a process, which is the same each time. Null if there is no history. */
  writerOf(name: string): HistoryWriter | null;
  /** Returns why some output cannot be written at the moment, if so. */
  error(): string | undefined;
  /** Call this regularly. Restores the files that have been deleted. */
  reconcile(): void;
  close(): Promise<void>;
}

/** Opens the history of a source. Without `limits` there is no history. If the history cannot be opened, says why. */
export function openHistory(source: Source, limits: HistoryLimits | null, report: Report): RunHistory {
  if (limits === null) return none;
  try {
    const folder = historyFolder(source, process.env, controlFolder);
    if (!folder.ok) throw new Error(folder.error);
    const lock = lockHistory(folder.value);
    if (lock.type === 'taken') {
      report(
        qualifier(
          'not-saved',
          `no log history: process ${lock.pid} already writes the history of this Procfile; use -p NUMBER for a separate history`,
        ),
      );
      return { ...none, takenBy: lock.pid };
    }
    return writing(folder.value, limits, lock.release, report);
  } catch (error) {
    cannot(error, report);
    return none;
  }
}

const none: RunHistory = {
  folder: null,
  takenBy: null,
  writerOf: () => null,
  error: () => undefined,
  reconcile() {},
  close: async () => {},
};

function writing(folder: string, limits: HistoryLimits, release: () => void, report: Report): RunHistory {
  const writers = new Map<string, HistoryWriter>();
  const pool = new BlockPool();
  let openError: unknown;
  let isLocked = true;
  const relock = () => {
    const lock = lockHistory(folder);
    isLocked = lock.type === 'locked' || lock.pid === process.pid;
    if (!isLocked) throw new Error('another run writes this history');
  };
  return {
    folder,
    takenBy: null,
    writerOf(name) {
      const known = writers.get(name);
      if (known !== undefined || openError !== undefined) return known ?? null;
      try {
        const writer = new HistoryWriter(folder, name, limits, pool);
        writer.onFailed = (error) =>
          report(qualifier('not-saved', `the log history of ${name} is interrupted: ${messageOf(error)}`));
        writer.relock = relock;
        writers.set(name, writer);
        return writer;
      } catch (error) {
        openError = error;
        cannot(error, report);
        return null;
      }
    },
    error() {
      const error = openError ?? writers.values().find((writer) => writer.error !== undefined)?.error;
      return error === undefined ? undefined : messageOf(error);
    },
    reconcile() {
      for (const writer of writers.values()) writer.checkFile();
    },
    async close() {
      await Promise.all([...writers.values()].map((writer) => writer.close()));
      if (isLocked) release();
    },
  };
}

function cannot(error: unknown, report: Report): void {
  const reason = messageOf(error);
  report(qualifier('not-saved', `no log history: ${reason} (--history=false turns it off)`));
}
