/** Where the 1024 lines of one page of a history file are, and when they arrived. The arrays for this are used again. Pure. */

import { bisect } from '../../base/algorithms/bisect.ts';
import type { HistoryStream } from '../../supervisor/history/format.ts';

/** The number of lines in a page. Reading that many to find one of them is still cheap (200 KB of zap lines, 0.1 ms). */
export const pageLines = 1024;

const streams: readonly HistoryStream[] = ['o', 'e', 'n'];

export class PageTable {
  count = 0;
  readonly #offsets = new Float64Array(pageLines);
  readonly #lengths = new Float64Array(pageLines);
  readonly #times = new Float64Array(pageLines);
  readonly #orders = new Float64Array(pageLines);
  readonly #streams = new Uint8Array(pageLines);

  add(offset: number, length: number, timeMs: number, orderMs: number, stream: HistoryStream): void {
    const at = this.count++;
    this.#offsets[at] = offset;
    this.#lengths[at] = length;
    this.#times[at] = timeMs;
    this.#orders[at] = orderMs;
    this.#streams[at] = streams.indexOf(stream);
  }

  /** Returns the position of the line's first byte in the file. */
  offset(at: number): number {
    return this.#offsets[at] ?? 0;
  }

  /** Returns the length of the line in bytes, without its newline. */
  length(at: number): number {
    return this.#lengths[at] ?? 0;
  }

  timeMs(at: number): number {
    return this.#times[at] ?? 0;
  }

  orderMs(at: number): number {
    return this.#orders[at] ?? 0;
  }

  stream(at: number): HistoryStream {
    return streams[this.#streams[at] ?? 0] ?? 'o';
  }

  /** Returns the first line from `from` on that is ordered at or after `orderMs`, or `count` if all are before. */
  lineAt(orderMs: number, from: number): number {
    return bisect(from, this.count, (line) => this.orderMs(line) < orderMs);
  }
}

/** Keeps the pages of all files that were looked at last. Others are made again when they are needed. */
export class PageCache {
  #max: number;
  /** In order of use, the latest last. */
  readonly #pages = new Map<string, PageTable>();

  constructor(max = cachedPagesMax) {
    this.#max = max;
  }

  /**
   * Makes room for the latest pages of so many processes. To find the next line of all, each process has to look at its page. If these
   * pushed each other out, every single line would cost a page for each process.
   */
  reserve(processes: number): void {
    this.#max = Math.max(this.#max, processes * pagesOfProcess);
  }

  get(key: string): PageTable | null {
    const page = this.#pages.get(key);
    if (page === undefined) return null;
    this.#pages.delete(key);
    this.#pages.set(key, page);
    return page;
  }

  put(key: string, page: PageTable): void {
    this.#pages.set(key, page);
  }

  /** Returns an empty page. If the cache is full, this is the one that has not been used for the longest time. */
  blank(): PageTable {
    if (this.#pages.size < this.#max) return new PageTable();
    for (const [key, page] of this.#pages) {
      this.#pages.delete(key);
      page.count = 0;
      return page;
    }
    return new PageTable();
  }
}

/** The most pages in the cache, unless there are many processes. Each takes about 34 KB. */
const cachedPagesMax = 64;
/** The page on the screen, and its neighbours. */
const pagesOfProcess = 3;
