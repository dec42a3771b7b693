/**
 * Knows which lines of the log are shown, and which of these match. That depends on the processes that are switched on, a level, a filter,
 * a search, and where the view was cleared. The result is in merged lines. The history is read and searched in steps.
 */

import type { LevelFilter } from './level.ts';
import { LineScan } from './line-scan.ts';
import { AllLines, type LineSelection } from './line-set.ts';
import { MarkLines } from './mark-lines.ts';
import { type Lane, type MergedCursor, MergedLines, type Place } from './merged-lines.ts';
import type { ProcessHistory } from './process-history.ts';
import type { Query } from './query.ts';
import type { LineFacts } from './row-view.ts';

/** A process whose log can be shown. */
export interface LogProcess {
  readonly history: ProcessHistory;
  readonly colourIndex: number;
}

/** A line, by its process and its number there, so that it stays valid when processes are added. The process is null for a mark. */
export interface LinePlace {
  readonly process: LogProcess | null;
  readonly line: number;
}

export function samePlace(a: LinePlace, b: LinePlace | null): boolean {
  return b !== null && a.process === b.process && a.line === b.line;
}

export interface Progress {
  /** How many of `all` lines have been looked at. */
  readonly done: number;
  readonly all: number;
}

const none: LineSelection = { end: 0, has: () => false, rank: () => 0, next: () => -1, previous: () => -1 };

export class ShownLines {
  readonly marks = new MarkLines();
  /** Whether repeated lines are folded. A search or a filter shows every line regardless. */
  foldsRepeats = true;
  /** Whether routine lines are left out while the user has made no other choice. */
  prefersBrief = false;
  /** For each etcd, the lowest level that is not routine. */
  notableLevels: ReadonlyMap<string, 'warn' | 'error'> = new Map();
  readonly #allMarks = new AllLines(() => this.marks.end);
  #processes: LogProcess[] = [];
  #hidden: ReadonlySet<string> = new Set();
  /** The process that is shown alone. Those that come later are switched off too. */
  #alone: string | null = null;
  #level: LevelFilter = 'all';
  #filter: Query | null = null;
  #search: Query | null = null;
  readonly #filterScans = new Map<LogProcess, LineScan>();
  readonly #searchScans = new Map<LogProcess, LineScan>();
  /** Where the view was cleared. */
  #floors: ReadonlyMap<LogProcess | null, number> = new Map();
  #isBehind = true;

  get processes(): readonly LogProcess[] {
    return this.#processes;
  }

  /** Adds a process after those that are there. */
  add(process: LogProcess): void {
    this.#processes.push(process);
    if (this.#alone !== null) this.showOnly(this.#alone);
    this.#isBehind = true;
    this.#rescan();
  }

  /** The names of processes that are switched off. */
  get hidden(): ReadonlySet<string> {
    return this.#hidden;
  }

  set hidden(names: ReadonlySet<string>) {
    this.#hidden = names;
    this.#alone = null;
  }

  /** Switches off all processes but this one, or none. */
  showOnly(name: string | null): void {
    const names = this.#processes.map(({ history }) => history.name);
    this.#alone = name !== null && names.includes(name) ? name : null;
    this.#hidden = new Set(this.#alone === null ? [] : names.filter((one) => one !== name));
  }

  get level(): LevelFilter {
    return this.#level;
  }

  set level(level: LevelFilter) {
    this.#level = level;
    this.#rescan();
  }

  /** How many lines the level hides although they state none, and so may be errors. */
  get hiddenWithoutLevel(): number {
    if (this.#level === 'all' || this.#level === 'info') return 0;
    return this.#processes
      .filter(({ history }) => !this.#hidden.has(history.name))
      .reduce((count, process) => count + process.history.countWithoutLevel(this.#floors.get(process) ?? 0), 0);
  }

  /** Only lines that match this are shown. Null shows all. */
  get filter(): Query | null {
    return this.#filter;
  }

  set filter(query: Query | null) {
    this.#filter = query;
    this.#rescan();
  }

  get search(): Query | null {
    return this.#search;
  }

  set search(query: Query | null) {
    this.#search = query;
    this.#rescanSearch();
  }

  /** Hides everything that has arrived until now. */
  clear(): void {
    this.endFolds();
    this.#floors = new Map([
      ...this.#processes.map((process) => [process, process.history.end] as const),
      [null, this.marks.end],
    ]);
  }

  /** Shows the next repetition of each line, instead of counting it further up. */
  endFolds(): void {
    for (const { history } of this.#processes) history.repeats.reset();
  }

  get isCleared(): boolean {
    return this.#floors.size > 0;
  }

  unclear(): void {
    this.#floors = new Map();
  }

  /** True until the index has caught up with the disk, and filter and search have caught up with the index. */
  get isBehind(): boolean {
    return this.#isBehind || this.#scans().some((scan) => scan.left > 0);
  }

  /** Returns how many bytes on disk have not been taken in yet. It asks the disk only if there may be some. */
  unread(): number {
    return this.#isBehind ? this.#processes.reduce((bytes, { history }) => bytes + history.unread(), 0) : 0;
  }

  /** Takes in what is new on disk until `mayGoOn` says no. Returns true if there was something. Uses the buffer only during the call. */
  refresh(buffer: Buffer, mayGoOn: () => boolean): boolean {
    const before = this.#extent();
    const raisedLines = () => this.#processes.reduce((count, { history }) => count + history.raisedLines, 0);
    const raisedBefore = raisedLines();
    this.#isBehind = !this.#processes.every(({ history }) => history.refresh(buffer, mayGoOn));
    // A filter or a search has already passed those lines.
    if (raisedLines() > raisedBefore && (this.#level === 'warn' || this.#level === 'error')) this.#rescan();
    return this.#extent() !== before;
  }

  /**
   * Lets filter and search go on until `mayGoOn` says no. Returns true if they looked at more lines. It can be interrupted at any point if
   * both are given up afterwards.
   */
  scan(buffer: Buffer, mayGoOn: () => boolean): boolean {
    const before = this.#extent();
    this.#scans().every((scan) => scan.advance(buffer, mayGoOn));
    return this.#extent() !== before;
  }

  /** Returns the scans, filters first, because a search looks only at what they let through. */
  #scans(): readonly LineScan[] {
    return [...this.#filterScans.values(), ...this.#searchScans.values()];
  }

  /** Returns a number that changes whenever the lines do. */
  #extent(): number {
    let sum = this.marks.end;
    for (const process of this.#processes) {
      sum += process.history.end + process.history.first;
      sum += (this.#filterScans.get(process)?.found.end ?? 0) + (this.#searchScans.get(process)?.found.end ?? 0);
    }
    return sum;
  }

  /** Returns everything that is shown, including marks. */
  shown(): MergedLines {
    if (!this.#isFolded) return this.unfolded();
    const foldedOf = ({ history }: LogProcess) => {
      const level = this.isBrief ? this.notableLevels.get(history.name) : undefined;
      return level === undefined ? history.foldedAtLevel(this.#level) : history.notable[level];
    };
    return new MergedLines(this.#lanes(foldedOf, this.#allMarks));
  }

  /** Whether the routine lines of etcds are left out. */
  get isBrief(): boolean {
    const hasChoice = !this.#isFolded || this.#level !== 'all' || this.#alone !== null || this.#hidden.size > 0;
    return this.prefersBrief && !hasChoice && this.notableLevels.size > 0;
  }

  /** Returns how many lines a shown line stands for. */
  countOf({ history }: LogProcess, line: number): number {
    return this.#isFolded ? history.repeats.countOf(line) : 1;
  }

  get #isFolded(): boolean {
    return this.foldsRepeats && this.#filter === null && this.#search === null;
  }

  /** Returns the shown lines with all their repetitions. */
  unfolded(): MergedLines {
    return new MergedLines(this.#lanes((process) => this.#shownOf(process), this.#allMarks));
  }

  /** Returns those of the shown lines that the search finds. */
  found(): MergedLines {
    return new MergedLines(this.#lanes((process) => this.#searchScans.get(process)?.found ?? none, none));
  }

  /** Returns only the marks. */
  onlyMarks(): MergedLines {
    return new MergedLines(this.#lanes(() => none, this.#allMarks));
  }

  /** Whether the search has found this line. */
  isFound(process: LogProcess, line: number): boolean {
    return this.#searchScans.get(process)?.found.has(line) ?? false;
  }

  filterProgress(): Progress {
    return progressOf(this.#filterScans.values());
  }

  searchProgress(): Progress {
    return progressOf(this.#searchScans.values());
  }

  /** Returns which line a place in merged lines is. */
  placeOf({ lane, line }: Place): LinePlace {
    return { process: this.#processes[lane] ?? null, line };
  }

  /** Returns a cursor before a line. `merged` must come from here. */
  cursorAt(merged: MergedLines, { process, line }: LinePlace): MergedCursor {
    return merged.at({ lane: process === null ? this.#processes.length : this.#processes.indexOf(process), line });
  }

  #shownOf(process: LogProcess): LineSelection {
    return this.#filterScans.get(process)?.found ?? process.history.atLevel(this.#level);
  }

  #lanes(shownOf: (process: LogProcess) => LineSelection, marks: LineSelection): readonly Lane[] {
    const lanes = this.#processes.map((process): Lane => {
      const isHidden = this.#hidden.has(process.history.name);
      return {
        lines: process.history,
        shown: isHidden ? none : shownOf(process),
        floor: this.#floors.get(process) ?? 0,
      };
    });
    return [...lanes, { lines: this.marks, shown: marks, floor: this.#floors.get(null) ?? 0 }];
  }

  #rescan(): void {
    this.#filterScans.clear();
    if (this.#filter !== null) {
      for (const process of this.#processes) {
        const { history } = process;
        this.#filterScans.set(process, new LineScan(history, history.atLevel(this.#level), this.#filter));
      }
    }
    this.#isBehind = true;
    this.#rescanSearch();
  }

  #rescanSearch(): void {
    this.#searchScans.clear();
    this.#isBehind = true;
    if (this.#search === null) return;
    for (const process of this.#processes) {
      this.#searchScans.set(process, new LineScan(process.history, this.#shownOf(process), this.#search));
    }
  }
}

function progressOf(scans: Iterable<LineScan>): Progress {
  let done = 0;
  let left = 0;
  for (const scan of scans) {
    done += scan.found.end;
    left += scan.left;
  }
  return { done, all: done + left };
}

/** The most that is shown of a line. Of a longer one it is the beginning. */
export const shownBytesMax = 16 * 1024;

/** A JSON record up to this length is read whole, because its beginning cannot be parsed. */
const recordBytesMax = 256 * 1024;

/** Reads a line, which must still be kept. */
export function factsOf({ history, colourIndex }: LogProcess, line: number): LineFacts {
  const start = history.read(line, shownBytesMax);
  const isLongRecord = start.length > shownBytesMax && start.length <= recordBytesMax && start.bytes[0] === 0x7b;
  const stored = isLongRecord ? history.read(line, recordBytesMax) : start;
  return { ...stored, name: history.name, colourIndex, level: history.levelOf(line) };
}
