/**
 * Reads the records of a history file from the last to the first. So a reader that wants only the last lines need not read the rest of the
 * file.
 */
import { fstatSync, readSync } from 'node:fs';
import { decodeRecords, type HistoryRecord, headerBytesMax, parseHeader } from './format.ts';

const firstWindowBytes = 512 * 1024;
const windowBytesMax = 16 * 1024 * 1024;
/**
 * A window can begin anywhere, even in the output of a process that printed a history file. After this many bytes that output has ended,
 * and what looks like a record is one.
 */
const doubtfulBytes = 128 * 1024;

export interface PlacedRecord {
  readonly record: HistoryRecord;
  /** The position in the file. Whoever reads on from here begins with this record. */
  readonly offset: number;
  /** The position after it. */
  readonly end: number;
}

/** Returns where the last whole record ends. What follows it was cut short, because the disk was full or the writer was killed. */
export function endOfRecords(descriptor: number): number {
  const [last] = recordsFromEnd(descriptor);
  return last?.end ?? 0;
}

/** Yields the records from the last to the first. Records that are written after the call are not included. */
export function* recordsFromEnd(descriptor: number): Generator<PlacedRecord, void> {
  let end = fstatSync(descriptor).size;
  let bytes = firstWindowBytes;
  while (end > 0) {
    const start = Math.max(0, end - bytes);
    const records = recordsBetween(descriptor, start, end);
    yield* records.toReversed();
    // A record that is longer than the window needs a larger one, however large.
    bytes = records.length === 0 ? bytes * 4 : Math.max(bytes, Math.min(bytes * 4, windowBytesMax));
    if (start === 0) return;
    end = records[0]?.offset ?? end;
  }
}

/** Returns the records of a window, without those that may be output that only looks like one. */
function recordsBetween(descriptor: number, start: number, end: number): PlacedRecord[] {
  const window = Buffer.allocUnsafe(end - start);
  const bytes = window.subarray(0, readSync(descriptor, window, 0, window.length, start));
  let at = start === 0 ? 0 : firstHeader(bytes);
  const placed: PlacedRecord[] = [];
  for (const record of decodeRecords(bytes.subarray(at)).records) {
    const next = record.block.byteOffset - bytes.byteOffset + record.block.length;
    if (start === 0 || at >= doubtfulBytes) placed.push({ record, offset: start + at, end: start + next });
    at = next;
  }
  return placed;
}

/** Returns where the first record begins: a line that looks like a header, with another header or the end after its block. */
function firstHeader(bytes: Buffer): number {
  for (let at = bytes.indexOf(0x0a) + 1; at > 0; at = bytes.indexOf(0x0a, at) + 1) {
    const header = headerAt(bytes, at);
    if (header !== null && (header.next >= bytes.length || headerAt(bytes, header.next) !== null)) return at;
  }
  return bytes.length;
}

function headerAt(bytes: Buffer, at: number): { readonly next: number } | null {
  if (bytes[at] !== 0x23) return null;
  const end = bytes.subarray(at, at + headerBytesMax + 1).indexOf(0x0a);
  const header = end < 0 ? null : parseHeader(bytes.toString('latin1', at, at + end));
  return header === null ? null : { next: at + end + 1 + header.blockBytes };
}
