/**
 * An index over one history file. It knows how many lines the file has, and for every 1024th line where it begins and what is needed to
 * read on from there. It follows the file as it grows, and keeps eight numbers for a page of lines, however long they are.
 */
import { closeSync, fstatSync, readSync } from 'node:fs';
import { bisect } from '../../base/algorithms/bisect.ts';
import type { HistoryStream } from '../../supervisor/history/format.ts';
import { type PageCache, PageTable, pageLines } from './page-table.ts';
import { startPosition, type VisitLine, type WalkPosition, walkLines } from './record-walker.ts';

/** A line as it is in the file. */
export interface StoredLine {
  readonly timeMs: number;
  readonly stream: HistoryStream;
  /** The line, or its beginning if it is longer than was asked for. */
  readonly bytes: Buffer;
  /** The length of the whole line without its newline. */
  readonly length: number;
}

let indexes = 0;

export class FileIndex {
  /** How many whole lines are in the index. */
  lines = 0;
  readonly inode: number;
  readonly #descriptor: number;
  readonly #cache: PageCache;
  /** Tells the pages of this file from others in the cache. */
  readonly #key = ++indexes;
  readonly #position: WalkPosition;
  /** Where each page begins. */
  readonly #marks: WalkPosition[] = [];
  /** Sees the lines that are being added. */
  #visit: VisitLine = () => {};
  /** The page that is being filled. */
  #last: PageTable;

  /** Takes over the descriptor. `orderMs` is the order of the last line in the file before this one. */
  constructor(descriptor: number, cache: PageCache, orderMs: number) {
    this.#descriptor = descriptor;
    this.#cache = cache;
    this.inode = fstatSync(descriptor).ino;
    this.#position = startPosition(orderMs);
    this.#last = new PageTable();
  }

  /** How many bytes of the file are in the index. An unfinished record does not count. */
  get bytes(): number {
    return this.#position.offset;
  }

  /** The order of the last line. */
  get orderMs(): number {
    return this.#position.orderMs;
  }

  /** Returns true once the file has no name any more. */
  isGone(): boolean {
    return fstatSync(this.#descriptor).nlink === 0;
  }

  size(): number {
    return fstatSync(this.#descriptor).size;
  }

  /** Adds as much of the first `size` bytes as one buffer holds, and shows it to `visit`. Returns false if there was nothing to add. */
  advance(size: number, buffer: Buffer, visit: VisitLine): boolean {
    const before = this.#position.offset;
    this.#visit = visit;
    const visited = walkLines(this.#descriptor, this.#position, size, Number.MAX_SAFE_INTEGER, buffer, this.#taken);
    return visited > 0 || this.#position.offset > before;
  }

  /** This runs for each line, so it is created only once and has no rest parameters. */
  readonly #taken: VisitLine = (bytes, from, to, offset, length, position) => {
    this.#add(offset, length, position);
    this.#visit(bytes, from, to, offset, length, position);
  };

  #add(offset: number, length: number, position: WalkPosition): void {
    if (this.lines % pageLines === 0) {
      if (this.lines > 0) {
        this.#cache.put(this.#pageKey(this.lines / pageLines - 1), this.#last);
        this.#last = this.#cache.blank();
      }
      this.#marks.push({ ...position, offset });
    }
    this.#last.add(offset, length, position.timeMs, position.orderMs, position.stream);
    this.lines++;
  }

  /** Returns a line of this file, counted from 0, with at most `bytesMax` bytes of it. */
  read(line: number, bytesMax: number): StoredLine {
    const page = this.#page(Math.floor(line / pageLines));
    const at = line % pageLines;
    const length = page.length(at);
    const bytes = Buffer.allocUnsafe(Math.min(length, bytesMax));
    const read = readSync(this.#descriptor, bytes, 0, bytes.length, page.offset(at));
    return { timeMs: page.timeMs(at), stream: page.stream(at), bytes: bytes.subarray(0, read), length };
  }

  orderOf(line: number): number {
    return this.#page(Math.floor(line / pageLines)).orderMs(line % pageLines);
  }

  /**
   * Returns the first line from `from` on that is ordered at or after `orderMs`, or `lines` if all are before. No line after that one may be
   * ordered before `orderMs`.
   */
  lineAt(orderMs: number, from: number): number {
    if (from >= this.lines) return this.lines;
    const firstPage = Math.floor(from / pageLines);
    const page = bisect(firstPage + 1, this.#marks.length, (at) => (this.#marks[at]?.orderMs ?? 0) < orderMs) - 1;
    return page * pageLines + this.#page(page).lineAt(orderMs, page === firstPage ? from % pageLines : 0);
  }

  /** Returns the position of a walk that begins with the first line of this page, and how many bytes the page has. */
  pageStart(page: number): { readonly position: WalkPosition; readonly bytes: number } {
    const mark = this.#marks[page] ?? this.#position;
    const next = this.#marks[page + 1] ?? this.#position;
    return { position: { ...mark }, bytes: next.offset - mark.offset };
  }

  /** Returns the position of a walk that has gone through everything in the index. */
  endPosition(): WalkPosition {
    return { ...this.#position };
  }

  /** Does the same as `walkLines` for the part of the file that is in the index. */
  walk(position: WalkPosition, linesMax: number, buffer: Buffer, visit: VisitLine): number {
    return walkLines(this.#descriptor, position, this.#position.offset, linesMax, buffer, visit);
  }

  /** Reads the bytes of the file from `offset` on into `buffer`. */
  readBytes(offset: number, bytes: number, buffer: Buffer): Buffer {
    return buffer.subarray(0, readSync(this.#descriptor, buffer, 0, Math.min(bytes, buffer.length), offset));
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #page(page: number): PageTable {
    if (page === this.#marks.length - 1) return this.#last;
    const key = this.#pageKey(page);
    const known = this.#cache.get(key);
    if (known !== null) return known;
    const table = this.#cache.blank();
    const { position } = this.pageStart(page);
    while (table.count < pageLines) {
      const visited = this.walk(
        position,
        pageLines - table.count,
        pageBuffer,
        (_bytes, _from, _to, offset, length, record) =>
          table.add(offset, length, record.timeMs, record.orderMs, record.stream),
      );
      if (visited === 0) break;
    }
    this.#cache.put(key, table);
    return table;
  }

  #pageKey(page: number): string {
    return `${this.#key}/${page}`;
  }
}

/** A buffer for pages that are read again. One is enough, because there is only one thread. */
const pageBuffer = Buffer.allocUnsafe(256 * 1024);
