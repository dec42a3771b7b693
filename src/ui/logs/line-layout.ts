/** Lays out lines as rows of the screen: wrapped or cut, and from which column on. Keeps the rows for the next frame. */
import type { MemberNames } from './member-names.ts';
import { type LineRows, lineRows, nameColumns, prefixWidth, type RowOptions } from './row-view.ts';
import { factsOf, type LinePlace, type LogProcess, type ShownLines, shownBytesMax } from './shown-lines.ts';

/** How many lines that have been laid out are kept. */
const keptLinesMax = 1000;
/** How many columns one step to the side goes. */
const sideStep = 16;
/** Enough for a deep path in a stack trace at 80 columns. */
const lineRowsMax = 4;
/** A JSON record with a stack trace may take this many. */
const traceRowsMax = 12;

export interface Row {
  readonly place: LinePlace;
  /** The number of the row within its line, from 0. */
  readonly row: number;
  /** Null for a mark. */
  readonly rows: LineRows | null;
}

export class LineLayout {
  readonly #lines: ShownLines;
  #options: RowOptions = { width: 80, wrap: false, raw: false, offset: 0, nameWidth: 0, members: new Map() };
  /** What the columns for names were worked out for. */
  #namesFor: { readonly hidden: ReadonlySet<string>; readonly count: number; readonly width: number } | null = null;
  readonly #kept = new Map<LogProcess, Map<number, LineRows>>();
  #keptCount = 0;
  #keptFor: RowOptions | null = null;

  constructor(lines: ShownLines) {
    this.#lines = lines;
  }

  /** How lines are laid out now. It is the same object as long as nothing has changed. */
  get options(): RowOptions {
    const { hidden, processes } = this.#lines;
    const { width } = this.#options;
    const known = this.#namesFor;
    if (known?.hidden !== hidden || known.count !== processes.length || known.width !== width) {
      const names = processes.map(({ history }) => history.name).filter((name) => !hidden.has(name));
      this.#namesFor = { hidden, count: processes.length, width };
      this.#change({ nameWidth: nameColumns(names, width) });
    }
    return this.#options;
  }

  #change(changes: Partial<RowOptions>): void {
    const before = this.#options;
    const after = { ...before, ...changes };
    if ((Object.keys(after) as (keyof RowOptions)[]).some((key) => after[key] !== before[key])) this.#options = after;
  }

  /** How many columns of a line are shown. */
  get textWidth(): number {
    const { options } = this;
    return options.width - prefixWidth(options);
  }

  /** No line takes more than half of the pane, unless the user wraps all lines. */
  setSize(width: number, height: number): void {
    const half = Math.ceil(height / 2);
    const rows = { rowsMax: Math.min(lineRowsMax, half), traceRowsMax: Math.min(traceRowsMax, half) };
    this.#change({ width, ...rows, isBrief: this.#lines.isBrief });
  }

  setMembers(members: MemberNames): void {
    this.#change({ members });
  }

  toggleWrap(): void {
    this.#change({ wrap: !this.#options.wrap, offset: 0 });
  }

  toggleRaw(): void {
    this.#change({ raw: !this.#options.raw });
  }

  /** Moves to the left (negative) or to the right, in steps. */
  side(steps: number): void {
    const { wrap, offset } = this.#options;
    if (!wrap) this.#change({ offset: Math.min(shownBytesMax, Math.max(0, offset + steps * sideStep)) });
  }

  rowsOf(place: LinePlace): readonly Row[] {
    if (place.process === null) return [{ place, row: 0, rows: null }];
    const rows = this.#laidOut(place.process, place.line);
    return rows.ranges.map((_range, row) => ({ place, row, rows }));
  }

  /** Returns the number of rows that a line takes. */
  heightOf(place: LinePlace): number {
    return place.process === null ? 1 : this.#laidOut(place.process, place.line).ranges.length;
  }

  #laidOut(process: LogProcess, line: number): LineRows {
    const { options } = this;
    if (options !== this.#keptFor || this.#keptCount >= keptLinesMax) {
      this.#kept.clear();
      this.#keptCount = 0;
      this.#keptFor = options;
    }
    const own = this.#kept.getOrInsertComputed(process, () => new Map<number, LineRows>());
    const known = own.get(line);
    const count = this.#lines.countOf(process, line);
    // A line becomes an error when its process fails after it.
    if (known?.facts.count === count && known.facts.level === process.history.levelOf(line)) return known;
    const isEtcd = this.#lines.notableLevels.has(process.history.name);
    const rows = lineRows({ ...factsOf(process, line), count, isEtcd }, options);
    own.set(line, rows);
    this.#keptCount++;
    return rows;
  }
}
