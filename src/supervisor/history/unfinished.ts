/** Keeps the line that a stream has left unfinished in a file beside the history, which has whole lines only. The file has one record. */
import { readFileSync } from 'node:fs';
import { replaceFile } from '../../base/files/replace-file.ts';
import { tryOr } from '../../base/try-or.ts';
import { removeIfThere } from '../small-files.ts';
import { historyFile } from './files.ts';
import { decodeRecords, type HistoryRecord, headerText } from './format.ts';

const processStreams = ['o', 'e'] as const;
export type ProcessStream = (typeof processStreams)[number];

/** Replaces the file at once, so that readers never see a part of it. Does nothing if it cannot: the line is kept when it is complete. */
export function writeUnfinished(folder: string, name: string, record: HistoryRecord & { stream: ProcessStream }): void {
  const { timeMs, stream, block } = record;
  const file = fileOf(folder, name, stream);
  try {
    replaceFile(file, Buffer.concat([Buffer.from(headerText(timeMs, stream, block.length)), block]), 0o600);
  } catch {
    // The writer of the history reports a full disk or a missing folder.
  }
}

export function removeUnfinished(folder: string, name: string, stream: ProcessStream): void {
  removeIfThere(fileOf(folder, name, stream));
}

/** Returns the unfinished lines of a process, each with a newline added. */
export function readUnfinished(folder: string, name: string): readonly HistoryRecord[] {
  return processStreams.flatMap((stream) =>
    tryOr(() => decodeRecords(readFileSync(fileOf(folder, name, stream))).records, []),
  );
}

function fileOf(folder: string, name: string, stream: ProcessStream): string {
  return `${historyFile(folder, name)}.unfinished-${stream}`;
}
