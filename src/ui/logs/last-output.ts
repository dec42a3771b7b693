/** Finds the lines without a level that a process has printed last before it has failed by itself. Pure. */
import { isFailureNote, requestedExitNote } from '../../supervisor/history/exit-notes.ts';

const linesMax = 20;
/** Output that is this much older than the last line is about something else. */
const spanMsMax = 2_000;
/** These notes begin or end the output of an instance. */
const boundary = /^(?:Starting |exited with code |terminated by )/;

export class LastOutput {
  /** A ring of line numbers and times. Hot path: `add` allocates nothing. */
  readonly #lines = new Float64Array(linesMax);
  readonly #timesMs = new Float64Array(linesMax);
  #count = 0;
  #lastMs = 0;

  /** Takes the next line of the process. */
  add(line: number, timeMs: number, hasLevel: boolean): void {
    this.#lastMs = timeMs;
    if (hasLevel) return;
    this.#lines[this.#count % linesMax] = line;
    this.#timesMs[this.#count++ % linesMax] = timeMs;
  }

  /** Takes a note of the supervisor. Returns the lines that it shows to be errors. */
  note(text: string): readonly number[] {
    const isRecent = (_: number, at: number) =>
      at < this.#count && this.#lastMs - (this.#timesMs[at] ?? 0) <= spanMsMax;
    const lines = isFailureNote(text) ? [...this.#lines].filter(isRecent) : [];
    if (text === requestedExitNote || boundary.test(text)) this.#count = 0;
    return lines;
  }
}
