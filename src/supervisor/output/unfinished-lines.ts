/**
 * Shows lines that are not complete yet, such as a question or a progress bar. Such a line stands at the end of the output, where its
 * stream can continue it. If another line comes in between, the unfinished one is left as it is, and printed again as a whole when it ends.
 * Until then it goes on without what bare returns had overwritten, because a progress bar may grow for hours. On a terminal it can
 * also end there.
 */

/** The part of a stream that waits for its newline. */
export interface Unfinished {
  /** The name of the process. */
  readonly name: string;
  /** Returns the length of that part in bytes. */
  readonly bytes: () => number;
  /** Returns that part, beginning with the byte at `bytes`. */
  readonly from: (bytes: number) => Buffer;
  /** Adds to the line at the end of the output. With `isFirst` it begins that line. */
  readonly show: (piece: Buffer, isFirst: boolean) => void;
}

const carriageReturn = 0x0d;
/** How long a stream must be quiet before its unfinished line is shown. People look at a terminal, but programs read whole lines. */
const quietMs = { terminal: 50, file: 1_000 };

export class UnfinishedLines {
  readonly #place: 'terminal' | 'file';
  /** Ends the line that stands at the end of the output, finished or not. */
  readonly #leave: () => void;
  /** Returns false while nobody reads the output as it comes. */
  readonly #isRead: () => boolean;
  /** Streams with something to show, and how much they had at the last poll. */
  readonly #waiting = new Map<Unfinished, number>();
  #timer: NodeJS.Timeout | null = null;
  /** Streams that are quiet, but whose line nobody would read now. */
  readonly #kept = new Set<Unfinished>();
  /** The stream whose line stands at the end of the output, and which bytes of the line do. */
  #shown: { readonly of: Unfinished; readonly from: number; readonly to: number } | null = null;
  /** Where the line goes on after another one: behind the last bare return that was shown. Lines without one begin again. */
  readonly #resumeAt = new WeakMap<Unfinished, number>();

  /** An unfinished line is shown only when its stream has been quiet for a while, because most chunks of a flood end within a line. */
  constructor(place: 'terminal' | 'file', leave: () => void, isRead: () => boolean = () => true) {
    this.#place = place;
    this.#leave = leave;
    this.#isRead = isRead;
  }

  /** The lines of streams that went quiet while nobody read the output. */
  get kept(): ReadonlySet<Unfinished> {
    return this.#kept;
  }

  /** Call this when a stream has an unfinished line, or more of it. */
  grown(of: Unfinished): void {
    this.#waiting.set(of, -1);
    this.#timer ??= setTimeout(() => this.#poll(), quietMs[this.#place] / 2).unref();
  }

  /** Call this before whole lines of a stream, or of nobody, are printed. Returns how many bytes of the first one are there already. */
  makeRoom(next: Unfinished | null): number {
    if (next !== null) {
      this.#waiting.delete(next);
      this.#kept.delete(next);
      this.#resumeAt.delete(next);
    }
    if (this.#shown === null) return 0;
    const { of, from, to } = this.#shown;
    this.#shown = null;
    // A terminal has deleted what was before `from`, but a file gets every complete line whole.
    if (of === next && (from === 0 || this.#place === 'terminal')) return to;
    this.#leave();
    return 0;
  }

  #poll(): void {
    this.#timer = null;
    for (const [of, before] of this.#waiting) {
      const bytes = of.bytes();
      if (bytes === before) {
        this.#waiting.delete(of);
        if (this.#isRead()) this.#show(of);
        else this.#kept.add(of);
      } else this.#waiting.set(of, bytes);
    }
    if (this.#waiting.size > 0) this.#timer = setTimeout(() => this.#poll(), quietMs[this.#place] / 2).unref();
  }

  #show(of: Unfinished): void {
    const shown = this.#shown?.of === of ? this.#shown : null;
    const start = shown?.to ?? this.#resumeAt.get(of) ?? 0;
    const rest = of.from(start);
    // A return may be the first half of a line end, or begin the line again with what comes next.
    let end = rest.length;
    while (rest[end - 1] === carriageReturn) end--;
    if (end === 0) return;
    if (shown === null) this.makeRoom(null);
    of.show(rest.subarray(0, end), shown === null);
    this.#shown = { of, from: shown?.from ?? start, to: start + end };
    const overwritten = rest.lastIndexOf(carriageReturn, end - 1) + 1;
    if (overwritten > 0) this.#resumeAt.set(of, start + overwritten);
  }
}
