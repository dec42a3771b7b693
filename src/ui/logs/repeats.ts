/**
 * Finds the lines of one process that repeat an earlier line, and counts them there. Any line may repeat the line before
 * it. Only zap's warnings, errors and Raft lines may repeat across other lines, because a stack trace with folded lines
 * would be wrong. Hot path: other lines never become strings. Pure but for Buffer.
 */
import type { Level } from './level.ts';

/** After a longer gap, the same line is a new occurrence. etcd repeats its warnings every 4 to 7 s. */
const gapMaxMs = 10_000;
/** A line that this many unfolded lines have followed is out of sight, so its next repetition is shown. */
const distanceMax = 32;
/** These limit the memory. Longer lines, and further lines, are not folded. */
const lineBytesMax = 4_096;
const foldsMax = 50_000;

/** What differs between repetitions of a zap line: its time, a round-trip time, and a connection's source port. */
const volatileParts = /"(?:ts|rtt)":[^,]*|:\d+->/g;
const raftLogger = Buffer.from(',"logger":"raft"');
/** An offset within the time of `{"level":"info","ts":"2026-01-02T15:04:05.000Z"`. */
const timeOffset = 40;
const comma = 0x2c;
const openingBrace = 0x7b;
const noBytes = Buffer.alloc(0);

interface Original {
  readonly line: number;
  /** How many unfolded lines precede it. */
  readonly rank: number;
  lastMs: number;
}

export class Repeats {
  /** By line number, for the lines that have been repeated. */
  readonly #counts = new Map<number, number>();
  /** By the text without its volatile parts. */
  readonly #zapLines = new Map<string, Original>();
  /** The last unfolded line. It is updated in place, to allocate nothing. */
  readonly #previous = { bytes: noBytes as Buffer, from: 0, to: 0, line: 0, lastMs: 0 };
  #lines = 0;
  #unfolded = 0;

  /** Returns how many lines a line stands for, including itself. */
  countOf(line: number): number {
    return this.#counts.get(line) ?? 1;
  }

  /** Takes the next line, and returns true if it is a repetition. Call `release` before `bytes` changes. */
  add(bytes: Buffer, from: number, to: number, level: Level, timeMs: number): boolean {
    let isRepeat = false;
    if (level === 'note' || to - from > lineBytesMax) this.reset();
    else if (bytes[from] === openingBrace && (level === 'warn' || level === 'error' || isRaftLine(bytes, from, to)))
      isRepeat = this.#addZap(bytes.toString('latin1', from, to).replace(volatileParts, ''), timeMs);
    else isRepeat = this.#addPlain(bytes, from, to, timeMs);
    this.#lines++;
    if (!isRepeat) this.#unfolded++;
    return isRepeat;
  }

  /** Copies the last line out of the caller's buffer. */
  release(): void {
    const { bytes, from, to } = this.#previous;
    Object.assign(this.#previous, { bytes: Buffer.from(bytes.subarray(from, to)), from: 0, to: to - from });
  }

  /** No later line is folded into an earlier one. */
  reset(): void {
    this.#zapLines.clear();
    this.#previous.to = this.#previous.from;
  }

  dropBefore(first: number): void {
    for (const line of this.#counts.keys()) if (line < first) this.#counts.delete(line);
  }

  #addZap(text: string, timeMs: number): boolean {
    this.#previous.to = this.#previous.from;
    const original = this.#zapLines.get(text);
    if (original !== undefined && this.#unfolded - original.rank <= distanceMax && this.#fold(original, timeMs))
      return true;
    if (this.#zapLines.size >= 2 * distanceMax)
      for (const [key, { rank }] of this.#zapLines) if (this.#unfolded - rank > distanceMax) this.#zapLines.delete(key);
    this.#zapLines.set(text, { line: this.#lines, rank: this.#unfolded, lastMs: timeMs });
    return false;
  }

  #addPlain(bytes: Buffer, from: number, to: number, timeMs: number): boolean {
    const previous = this.#previous;
    const length = to - from;
    const isSame =
      length > 0 &&
      length === previous.to - previous.from &&
      bytes.compare(previous.bytes, previous.from, previous.to, from, to) === 0;
    if (isSame && this.#fold(previous, timeMs)) return true;
    previous.bytes = bytes;
    previous.from = from;
    previous.to = to;
    previous.line = this.#lines;
    previous.lastMs = timeMs;
    return false;
  }

  #fold(original: Omit<Original, 'rank'>, timeMs: number): boolean {
    if (Math.abs(timeMs - original.lastMs) > gapMaxMs || this.#counts.size >= foldsMax) return false;
    original.lastMs = timeMs;
    this.#counts.set(original.line, this.countOf(original.line) + 1);
    return true;
  }
}

/** Whether the field after the time is `"logger":"raft"`. */
function isRaftLine(bytes: Buffer, from: number, to: number): boolean {
  const limit = Math.min(to - raftLogger.length, from + 2 * timeOffset);
  let start = from + timeOffset;
  while (start < limit && bytes[start] !== comma) start++;
  if (start >= limit) return false;
  for (let index = 1; index < raftLogger.length; index++) if (bytes[start + index] !== raftLogger[index]) return false;
  return true;
}
