/**
 * Finds the matching lines of a process in its whole history on disk, and in what is added to that, one page of lines at a time. It
 * searches the bytes for the text that the pattern begins with, so pages without it are skipped at the speed of memory.
 */

import { visibleText } from '../../supervisor/output/line-format.ts';
import type { FileIndex } from './file-index.ts';
import { type LineSelection, LineSet } from './line-set.ts';
import { shownText } from './line-text.ts';
import { pageLines } from './page-table.ts';
import type { HistoryPart, ProcessHistory } from './process-history.ts';
import type { Query } from './query.ts';
import type { VisitLine, WalkPosition } from './record-walker.ts';

export class LineScan {
  readonly query: Query;
  readonly #history: ProcessHistory;
  readonly #among: LineSelection;
  readonly #found: LineSet;
  /** Where the next undecided line is in its file. Null if only the beginning of its page is known. */
  #resume: { readonly index: FileIndex; readonly line: number; readonly position: WalkPosition } | null = null;

  /** Looks only at the lines of `among`. */
  constructor(history: ProcessHistory, among: LineSelection, query: Query) {
    this.#history = history;
    this.#among = among;
    this.query = query;
    this.#found = new LineSet(history.first);
  }

  /** The matching lines, as far as the scan has come. */
  get found(): LineSelection {
    return this.#found;
  }

  /** How many lines have not been looked at yet. */
  get left(): number {
    return Math.max(0, Math.min(this.#among.end, this.#history.end) - this.#found.end);
  }

  /**
   * Goes on until everything has been looked at, and then returns true, or until `mayGoOn` says no, which is asked after each page. Uses
   * the buffer only during the call.
   */
  advance(buffer: Buffer, mayGoOn: () => boolean): boolean {
    this.#found.dropBefore(this.#history.first);
    while (this.left > 0) {
      this.#step(buffer);
      if (!mayGoOn()) return this.left === 0;
    }
    return true;
  }

  #step(buffer: Buffer): void {
    const end = this.#found.end + this.left;
    const next = this.#among.next(Math.max(this.#found.end, this.#history.first));
    if (next < 0 || next >= end) {
      this.#found.skipTo(end);
      return;
    }
    const part = this.#history.partOf(next);
    const page = Math.floor((next - part.first) / pageLines);
    const pageFirst = part.first + page * pageLines;
    const pageEnd = Math.min(pageFirst + pageLines, part.first + part.index.lines);
    this.#found.skipTo(Math.max(this.#found.end, pageFirst));
    this.#scan(part, page, Math.min(pageEnd, end), buffer);
  }

  /** Decides the lines of a page up to `end`. */
  #scan({ first, index }: HistoryPart, page: number, end: number, buffer: Buffer): void {
    const start = index.pageStart(page);
    const isResumed = this.#resume?.index === index && this.#resume.line === this.#found.end;
    const position = isResumed && this.#resume !== null ? this.#resume.position : start.position;
    let line = isResumed ? this.#found.end : first + page * pageLines;
    this.#resume = null;
    const size = start.position.offset + start.bytes - position.offset;
    const piece =
      this.query.literal !== null && size <= buffer.length ? index.readBytes(position.offset, size, buffer) : null;
    const literal = this.#literalFor(piece);
    if (piece !== null && literal !== null && !piece.includes(literal) && !piece.includes(escapeByte)) {
      this.#found.skipTo(end);
      if (end === first + index.lines) this.#resume = { index, line: end, position: index.endPosition() };
      return;
    }
    const matches = matcher(this.query, literal);
    const visit: VisitLine = (bytes, from, to, offset, length, record) => {
      if (line === this.#found.end) {
        this.#found.add(this.#among.has(line) && matches(bytes, from, to, offset, length, record));
      }
      line++;
    };
    while (line < end && index.walk(position, end - line, buffer, visit) > 0);
    this.#found.skipTo(end); // the file is shorter than it was, because somebody has cut it
    this.#resume = { index, line: end, position };
  }

  /** Returns the bytes that every matching line of a piece contains, or null if none are known. */
  #literalFor(piece: Buffer | null): Buffer | null {
    const { literal, asShown } = this.query;
    return asShown && (piece === null || piece.includes(unicodeEscape)) ? null : literal;
  }
}

/** Returns a function that tells whether a line matches. It must get the lines of each piece of a file in order, from the beginning. */
function matcher({ regex, asShown }: Query, literal: Buffer | null): (...line: Parameters<VisitLine>) => boolean {
  const hasLiteral = literal === null ? () => true : finder(literal);
  // An escape sequence may interrupt the literal.
  const hasEscape = finder(escapeByte);
  return (bytes, from, to) => {
    const isColoured = hasEscape(bytes, from, to);
    if (!isColoured && !hasLiteral(bytes, from, to)) return false;
    const text = bytes.toString('utf8', from, to);
    return (
      regex.test(text) || (isColoured && regex.test(visibleText(text))) || (asShown && regex.test(shownText(text)))
    );
  };
}

/** Returns a function that tells whether a line contains `wanted`. It reads each piece only once. */
function finder(wanted: Buffer | number): (bytes: Buffer, from: number, to: number) => boolean {
  let piece: Buffer | null = null;
  /** The next occurrence in the piece, at the line or after it. */
  let hit = -1;
  return (bytes, from, to) => {
    if (piece !== bytes || (hit >= 0 && hit < from)) {
      piece = bytes;
      hit = bytes.indexOf(wanted, from);
    }
    return hit >= 0 && hit < to;
  };
}

const escapeByte = 0x1b;
const unicodeEscape = Buffer.from('\\u');
