/** Reads what a process of a cluster has written. */
import { HistoryReader } from '../supervisor/history/reader.ts';
import { readUnfinished } from '../supervisor/history/unfinished.ts';

/** Returns everything since this time, without the notes of the supervisor. `folder` may also have the log of earlier clusters. */
export function writtenSince(startedAt: string, folder: string, name: string): string {
  const startMs = Date.parse(startedAt);
  const reader = new HistoryReader(folder, name);
  try {
    const records = reader.read().filter(({ stream, timeMs }) => stream !== 'n' && timeMs >= startMs);
    const unfinished = readUnfinished(folder, name).filter(({ timeMs }) => timeMs >= startMs);
    return Buffer.concat([...records, ...unfinished].map(({ block }) => block)).toString();
  } finally {
    reader.close();
  }
}
