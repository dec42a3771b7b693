/**
 * Goes through the lines of a history file, beginning with any of them. It reads pieces into a buffer that the caller lends. However long
 * the file is, no line becomes a string and nothing is kept. Hot path: this runs over every byte of the history.
 */
import { readSync } from 'node:fs';
import { orderAfter } from '../../supervisor/history/clock-steps.ts';
import { type HistoryStream, headerBytesMax, parseHeader } from '../../supervisor/history/format.ts';

const newline = 0x0a;

/** The position of a walk, with everything that it needs to go on. One of these can be kept for each page of lines. */
export interface WalkPosition {
  /** The position in the file of the next byte. */
  offset: number;
  /** How many bytes of the current record's block are left. 0: a header follows. -1: the rest of a damaged line follows. */
  remaining: number;
  /** The time of the current record. */
  timeMs: number;
  /** The order of the current record, before later steps of the clock. */
  orderMs: number;
  stream: HistoryStream;
}

/**
 * Gets a line without its newline, in `bytes` between `from` and `to`. Of a line that is longer than the buffer this is only the beginning.
 * The line starts at `offset` in the file and has `length` bytes. `bytes` is the caller's buffer, and changes after the call. `position`
 * describes the record, and its `remaining` is that at the beginning of this line.
 */
export type VisitLine = (
  bytes: Buffer,
  from: number,
  to: number,
  offset: number,
  length: number,
  position: WalkPosition,
) => void;

export function startPosition(orderMs: number): WalkPosition {
  return { offset: 0, remaining: 0, timeMs: 0, orderMs, stream: 'o' };
}

/**
 * Visits at most `linesMax` lines from `position` on, and moves the position. Only records that end within the first `size` bytes of the
 * file count. It reads once, or as often as needed for a line that is longer than the buffer. Returns the number of lines; 0 means that the
 * walk is at its end. `buffer` must have at least 2 * headerBytesMax bytes.
 */
export function walkLines(
  descriptor: number,
  position: WalkPosition,
  size: number,
  linesMax: number,
  buffer: Buffer,
  visit: VisitLine,
): number {
  for (;;) {
    const wanted = Math.min(buffer.length, size - position.offset);
    if (wanted <= 0 || linesMax <= 0) return 0;
    const read = readSync(descriptor, buffer, 0, wanted, position.offset);
    if (read === 0) return 0;
    const before = position.offset;
    const visited = walkBytes(buffer.subarray(0, read), position, size, linesMax, visit);
    if (visited > 0) return visited;
    if (position.offset > before) continue; // only headers and damage so far
    if (position.remaining <= 0 || read < buffer.length) return 0; // a record that is still being written
    visitLongLine(descriptor, position, buffer, visit);
    return 1;
  }
}

function walkBytes(bytes: Buffer, position: WalkPosition, size: number, linesMax: number, visit: VisitLine): number {
  const base = position.offset;
  let at = 0;
  let lines = 0;
  while (at < bytes.length && lines < linesMax) {
    const end = bytes.indexOf(newline, at);
    if (position.remaining <= 0) {
      if (end < 0) {
        // This may still become a header, so it is looked at again.
        if (position.remaining < 0 || bytes.length - at > headerBytesMax) {
          position.remaining = -1;
          at = bytes.length;
        }
        break;
      }
      const header =
        position.remaining < 0 || end - at > headerBytesMax ? null : parseHeader(bytes.toString('latin1', at, end));
      if (header === null) position.remaining = 0;
      else {
        if (base + end + 1 + header.blockBytes > size) break;
        position.remaining = header.blockBytes;
        position.timeMs = header.timeMs;
        position.orderMs = orderAfter(position.orderMs, header.timeMs);
        position.stream = header.stream;
      }
      at = end + 1;
      continue;
    }
    const blockEnd = at + position.remaining;
    const to = end < 0 || end >= blockEnd ? blockEnd : end;
    if (to > bytes.length) break;
    visit(bytes, at, to, base + at, to - at, position);
    lines++;
    const taken = Math.min(to + 1, blockEnd) - at;
    position.remaining -= taken;
    at += taken;
  }
  position.offset = base + at;
  return lines;
}

/** Visits a line that fills the whole buffer with its beginning. */
function visitLongLine(descriptor: number, position: WalkPosition, buffer: Buffer, visit: VisitLine): void {
  const piece = Buffer.allocUnsafe(pieceBytes);
  let length = buffer.length;
  let hasNewline = false;
  while (!hasNewline && length < position.remaining) {
    const wanted = Math.min(piece.length, position.remaining - length);
    const read = readSync(descriptor, piece, 0, wanted, position.offset + length);
    if (read === 0) break;
    const end = piece.subarray(0, read).indexOf(newline);
    hasNewline = end >= 0;
    length += hasNewline ? end : read;
  }
  visit(buffer, 0, buffer.length, position.offset, length, position);
  const taken = hasNewline ? length + 1 : length;
  position.remaining -= taken;
  position.offset += taken;
}

const pieceBytes = 256 * 1024;
