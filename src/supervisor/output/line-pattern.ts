/**
 * Tries a user's regular expression on lines of output, within a time limit. JavaScript backtracks: `x.*y` takes minutes on a long line, and
 * `(a+)+$` takes years on a short one. A coloured line matches if its raw text or its visible text does.
 */
import { visibleText } from './line-format.ts';
import { withTimeLimit } from './time-limit.ts';

/** `undecided`: the pattern took too long, so nobody knows. Whoever gets this has to tell the user. */
export type LineMatch = 'match' | 'no match' | 'undecided';

/** The time for one line. A long one gets a millisecond more for each `charactersPerMs`. */
const lineMs = 50;
const charactersPerMs = 100_000;
/** Once attempts that were broken off have taken this much of a second, a line gets only `hurriedMs`. */
const wastedMsMax = 200;
const hurriedMs = 2;
/** If a line takes too long, a match that begins within this many characters of its end is still found. */
const endLength = 1_000;
/** Up to this length, only a repeated group can keep a pattern busy for long. */
const shortLength = 500;

export class LinePattern {
  /** The pattern as the user has written it. */
  readonly source: string;
  readonly #regex: RegExp;
  readonly #repeats: boolean;
  readonly #repeatsGroup: boolean;
  /** When the wasted time is forgotten, on the clock of `performance.now`: after a second that was left for other work. */
  #forgetAtMs = 0;
  #wastedMs = 0;

  constructor({ source, flags }: RegExp) {
    this.source = source;
    // A leading `.*` does not change which lines match, but makes the engine read the rest of the line again from each character.
    const needed = source.replace(/^(?:\.\*\??)+/, '');
    this.#regex = new RegExp(needed, `${flags.replace(/[gy]/g, '')}g`);
    this.#repeats = /[*+?{]/.test(needed);
    this.#repeatsGroup = /\)[*+{]/.test(needed);
  }

  /** Tries one line. Short ones go without the limit if they can, because setting it takes longer than a hundred tests. */
  test(line: string): LineMatch {
    if (!this.isQuickOn(line)) return this.testAll([line])[0] ?? 'undecided';
    const visible = visibleText(line);
    return visible !== line && this.#from(0, visible) === 'match' ? 'match' : this.#from(0, line);
  }

  /** Whether this line needs no time limit. */
  isQuickOn(line: string): boolean {
    return line.length <= shortLength && !this.#repeatsGroup;
  }

  /** Returns the result for each line. Wastes half a second of processor time at most, however many of them are hard. */
  testAll(lines: readonly string[]): readonly LineMatch[] {
    const results = this.#testRaw(lines);
    if (!lines.some((line) => line.includes('\x1b'))) return results;
    const coloured = lines.flatMap((line, at) =>
      results[at] !== 'match' && line.includes('\x1b') ? { line, at } : [],
    );
    const visible = this.#testRaw(coloured.map(({ line }) => visibleText(line)));
    for (const [index, { at }] of coloured.entries())
      if (visible[index] !== 'no match') results[at] = visible[index] ?? 'undecided';
    return results;
  }

  #testRaw(lines: readonly string[]): LineMatch[] {
    if (!this.#repeats) return lines.map((line) => this.#from(0, line));
    const nowMs = performance.now();
    if (nowMs > this.#forgetAtMs) [this.#forgetAtMs, this.#wastedMs] = [nowMs + 1_000, 0];
    const results: LineMatch[] = [];
    const goOn = () => {
      for (const line of lines.slice(results.length)) results.push(this.#from(0, line));
      return true;
    };
    for (let line = lines[0]; line !== undefined; line = lines[results.length]) {
      const [before, hard] = [results.length, line];
      if (this.#limited(line.length, goOn) !== null) break;
      if (this.#wastedMs >= 2 * wastedMsMax) return lines.map((_, at) => results[at] ?? 'undecided');
      if (results.length > before) continue; // the next line has had only a part of its time
      const atEnd = hard.length > endLength && this.#limited(0, () => this.#from(hard.length - endLength, hard));
      results.push(atEnd === 'match' ? atEnd : 'undecided');
    }
    return results;
  }

  /** Returns what to tell the user about a line that is undecided. */
  tooSlowOn(line: string): string {
    return `/${this.source}/ takes too long on a line of ${line.length} characters: make the pattern simpler`;
  }

  #from(start: number, line: string): LineMatch {
    this.#regex.lastIndex = start;
    try {
      return this.#regex.test(line) ? 'match' : 'no match';
    } catch {
      return 'undecided'; // the engine has run out of memory for backtracking
    }
  }

  /** Returns null if `run` took too long for a line of this length. Time in which this process did not get the processor does not count. */
  #limited<T>(length: number, run: () => T): T | null {
    const startedMs = performance.now();
    const limitMs = this.#wastedMs < wastedMsMax ? lineMs + Math.floor(length / charactersPerMs) : hurriedMs;
    for (let waitMs = limitMs; ; waitMs *= 2) {
      const before = process.cpuUsage();
      const result = withTimeLimit(waitMs, run);
      if (result !== null) return result;
      const { user, system } = process.cpuUsage(before);
      const usedMs = (user + system) / 1000;
      if (usedMs < limitMs / 2) continue;
      this.#wastedMs += usedMs;
      this.#forgetAtMs += performance.now() - startedMs;
      return null;
    }
  }
}
