/**
 * Presents the lines of several processes as one sequence in order of time. Lines of the same moment are in the order of their processes,
 * and those of one process keep their own order. Nothing is sorted or stored: a cursor stands between two lines, and finds the next or the
 * previous one by looking at what each process has there. A line that arrives late takes the place that its time gives it. Pure.
 */
import type { LineSelection } from './line-set.ts';

/** What the merge needs to know about the lines of one process. */
export interface LineOrder {
  /** The first line that is kept. */
  readonly first: number;
  /** Returns what a line is ordered by. It is never less than for the line before it. */
  orderOf(line: number): number;
  /** Returns the first line that is ordered at or after `orderMs`. */
  lineAt(orderMs: number): number;
}

/** The lines of one process that take part. */
export interface Lane<L extends LineOrder = LineOrder> {
  readonly lines: L;
  readonly shown: LineSelection;
  /** Lines below this one do not take part. */
  readonly floor: number;
}

/** A line, by the number of its lane and its own number there. */
export interface Place {
  readonly lane: number;
  readonly line: number;
}

export class MergedLines {
  readonly #lanes: readonly Lane[];

  constructor(lanes: readonly Lane[]) {
    this.#lanes = lanes;
  }

  /** The number of lines. */
  get count(): number {
    return this.countBefore(this.atEnd());
  }

  atStart(): MergedCursor {
    return new MergedCursor(this.#lanes, this.#lanes.map(firstOf));
  }

  atEnd(): MergedCursor {
    return new MergedCursor(
      this.#lanes,
      this.#lanes.map((lane) => Math.max(firstOf(lane), lane.shown.end)),
    );
  }

  /** Returns a cursor before these lines, one for each lane. */
  atPositions(positions: readonly number[]): MergedCursor {
    return new MergedCursor(
      this.#lanes,
      this.#lanes.map((lane, at) => Math.max(firstOf(lane), positions[at] ?? 0)),
    );
  }

  /** Returns a cursor before the first line of this time or later. */
  atTime(orderMs: number): MergedCursor {
    return new MergedCursor(
      this.#lanes,
      this.#lanes.map((lane) => Math.max(firstOf(lane), lane.lines.lineAt(orderMs))),
    );
  }

  /** Returns a cursor before this line, even if the line does not take part. If it is not kept any more, the cursor is at the start. */
  at({ lane, line }: Place): MergedCursor {
    const own = this.#lanes[lane];
    if (own === undefined || line < own.lines.first) return this.atStart();
    const orderMs = own.lines.orderOf(line);
    const positions = this.#lanes.map((other, at) => {
      if (at === lane) return Math.max(firstOf(own), line);
      // Lines of the same moment come first if their lane does.
      return Math.max(firstOf(other), at < lane ? firstAfter(other.lines, orderMs) : other.lines.lineAt(orderMs));
    });
    return new MergedCursor(this.#lanes, positions);
  }

  /** Returns how many of the lines that take part come before the cursor. */
  countBefore(cursor: MergedCursor): number {
    return this.#lanes.reduce((count, lane, at) => {
      const position = cursor.position(at);
      return count + Math.max(0, lane.shown.rank(position) - lane.shown.rank(firstOf(lane)));
    }, 0);
  }
}

function firstOf({ lines, floor }: Lane): number {
  return Math.max(lines.first, floor);
}

/** This works because orders are whole milliseconds. */
function firstAfter(lines: LineOrder, orderMs: number): number {
  return lines.lineAt(orderMs + 1);
}

export class MergedCursor {
  readonly #lanes: readonly Lane[];
  readonly #positions: number[];

  constructor(lanes: readonly Lane[], positions: readonly number[]) {
    this.#lanes = lanes;
    this.#positions = [...positions];
  }

  /** Returns the first line of a lane after the cursor, whether it takes part or not. */
  position(lane: number): number {
    return this.#positions[lane] ?? 0;
  }

  copy(): MergedCursor {
    return new MergedCursor(this.#lanes, this.#positions);
  }

  /** Returns the line after the cursor and moves past it, or returns null at the end. */
  next(): Place | null {
    let best: Place | null = null;
    let bestMs = 0;
    for (const [lane, { lines, shown }] of this.#lanes.entries()) {
      const line = shown.next(Math.max(this.position(lane), lines.first)); // some may have gone since
      if (line < 0) continue;
      const orderMs = lines.orderOf(line);
      if (best === null || orderMs < bestMs) {
        best = { lane, line };
        bestMs = orderMs;
      }
    }
    if (best !== null) this.#positions[best.lane] = best.line + 1;
    return best;
  }

  /** Returns the line before the cursor and moves in front of it, or returns null at the start. */
  previous(): Place | null {
    let best: Place | null = null;
    let bestMs = 0;
    for (const [lane, own] of this.#lanes.entries()) {
      const line = own.shown.previous(this.position(lane));
      if (line < 0 || line < firstOf(own)) continue;
      const orderMs = own.lines.orderOf(line);
      if (best === null || orderMs >= bestMs) {
        best = { lane, line };
        bestMs = orderMs;
      }
    }
    if (best !== null) this.#positions[best.lane] = best.line;
    return best;
  }
}
