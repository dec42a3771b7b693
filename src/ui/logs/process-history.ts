/**
 * The history of one process. The lines of all its files form one sequence, numbered from the first one ever seen. They keep their numbers
 * while files grow, are rotated and disappear. Each byte is read only once by somebody who follows the log.
 */
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import { ClockSteps } from '../../supervisor/history/clock-steps.ts';
import { agesOf, historyFile, olderFile } from '../../supervisor/history/files.ts';
import { FileIndex, type StoredLine } from './file-index.ts';
import { LastOutput } from './last-output.ts';
import { gradeOf, type Level, type LevelFilter } from './level.ts';
import { LevelReader } from './level-reader.ts';
import { AllLines, type LineSelection, LineSet } from './line-set.ts';
import type { PageCache } from './page-table.ts';
import type { VisitLine } from './record-walker.ts';
import { Repeats } from './repeats.ts';
import { isRecord } from './stated-level.ts';

const infoGrade = gradeOf('info');
const warnGrade = gradeOf('warn');
const errorGrade = gradeOf('error');

/** A file, with the number of its first line. */
export interface HistoryPart {
  readonly first: number;
  readonly index: FileIndex;
}

export class ProcessHistory {
  readonly name: string;
  readonly repeats = new Repeats();
  /** How many lines have become errors after they were taken in. */
  raisedLines = 0;
  readonly #lastOutput = new LastOutput();
  readonly #folder: string;
  readonly #file: string;
  readonly #cache: PageCache;
  /** The oldest comes first. All but the last are complete. */
  #parts: HistoryPart[] = [];
  /** Files that follow the last part. They are known, but have not been started. */
  #coming: OpenFile[] = [];
  readonly #steps = new ClockSteps();
  /** The order of the last line. */
  #lastMs = 0;
  readonly #all = new AllLines(() => this.end);
  /** The lines that pass a filter of each level. */
  readonly #levels = { info: new LineSet(), warn: new LineSet(), error: new LineSet() };
  /** The lines that state no level, and those whose level is `unknown`. */
  readonly #unranked = { none: new LineSet(), unknown: new LineSet() };
  /** A stack trace continues a line of its own stream. */
  readonly #readers = { o: new LevelReader(), e: new LevelReader() };
  /** The lines of `#levels` without repetitions. */
  readonly #folded = { all: new LineSet(), info: new LineSet(), warn: new LineSet(), error: new LineSet() };
  /** The folded lines of these levels, and all output that is not a log record. */
  readonly notable = { warn: new LineSet(), error: new LineSet() };

  constructor(folder: string, name: string, cache: PageCache) {
    this.name = name;
    this.#folder = folder;
    this.#file = historyFile(folder, name);
    this.#cache = cache;
  }

  /** The number of the first line that is kept. */
  get first(): number {
    return this.#parts[0]?.first ?? 0;
  }

  /** One more than the number of the last line. */
  get end(): number {
    const last = this.#parts.at(-1);
    return last === undefined ? 0 : last.first + last.index.lines;
  }

  /** Returns the lines that a filter by level shows. */
  atLevel(filter: LevelFilter): LineSelection {
    return filter === 'all' ? this.#all : this.#levels[filter];
  }

  /** Returns the level of a line of the process. A note of the supervisor counts as an error. */
  levelOf(line: number): Level {
    if (this.#unranked.unknown.has(line)) return 'unknown';
    return (['error', 'warn', 'info'] as const).find((level) => this.#levels[level].has(line)) ?? 'debug';
  }

  /** Returns how many lines from `from` on state no level. Empty lines do not count. */
  countWithoutLevel(from: number): number {
    const { none } = this.#unranked;
    return none.rank(this.end) - none.rank(Math.max(from, this.first));
  }

  /** Returns the lines of `atLevel` without those that repeat an earlier one. */
  foldedAtLevel(filter: LevelFilter): LineSelection {
    return this.#folded[filter];
  }

  /**
   * Takes in what is new until `mayGoOn` says no, which is asked after each buffer. Returns false if there is more to take in. The buffer
   * is used only during the call.
   */
  refresh(buffer: Buffer, mayGoOn: () => boolean): boolean {
    const current = statSync(this.#file, { throwIfNoEntry: false });
    // Without the file there is no history yet, or the writer is about to open a new one.
    if (current !== undefined) this.#lookForFiles(current.ino);
    this.#drop();
    const newest = this.#parts.at(-1)?.index;
    if (current !== undefined && current.ino === newest?.inode && current.size === newest.bytes) return true;
    for (;;) {
      // This is checked before the last file is read to its end, because the file may grow as long as all that follow are empty.
      const isLastWhole = this.#coming.some(({ descriptor }) => fstatSync(descriptor).size > 0);
      const last = this.#parts.at(-1);
      if (last !== undefined) {
        const size = last.index.size();
        while (last.index.advance(size, buffer, this.#take)) {
          this.repeats.release();
          if (!mayGoOn()) return false;
        }
      }
      const next = isLastWhole || last === undefined ? this.#coming.shift() : undefined;
      if (next === undefined) return true;
      const index = new FileIndex(next.descriptor, this.#cache, last?.index.orderMs ?? 0);
      // Files are deleted one by one, and a repetition must not outlive the line that counts it.
      this.repeats.reset();
      this.#parts.push({ first: this.end, index });
    }
  }

  /** Returns how many bytes on disk have not been taken in yet. */
  unread(): number {
    const last = this.#parts.at(-1);
    const begun = last === undefined ? 0 : last.index.size() - last.index.bytes;
    return this.#coming.reduce((bytes, { descriptor }) => bytes + fstatSync(descriptor).size, begun);
  }

  readonly #take: VisitLine = (bytes, from, to, _offset, _length, position) => {
    const { orderMs } = position;
    if (orderMs < this.#lastMs) this.#steps.add(this.end - 1, orderMs);
    this.#lastMs = orderMs;
    const { stream, timeMs } = position;
    const level =
      stream === 'n' ? 'note' : (stream === 'o' ? this.#readers.o : this.#readers.e).next(bytes, from, to, timeMs);
    this.#unranked.none.add(level === 'none' && to > from);
    this.#unranked.unknown.add(level === 'unknown');
    const grade = gradeOf(level);
    this.#levels.info.add(grade >= infoGrade);
    this.#levels.warn.add(grade >= warnGrade);
    this.#levels.error.add(grade >= errorGrade);
    const isNew = !this.repeats.add(bytes, from, to, level, orderMs);
    this.#folded.all.add(isNew);
    this.#folded.info.add(isNew && grade >= infoGrade);
    this.#folded.warn.add(isNew && grade >= warnGrade);
    this.#folded.error.add(isNew && grade >= errorGrade);
    const isPlain = !isRecord(bytes, from);
    this.notable.warn.add(isNew && (isPlain || grade >= warnGrade));
    this.notable.error.add(isNew && (isPlain || grade >= errorGrade));
    if (stream === 'n') for (const line of this.#lastOutput.note(bytes.toString('latin1', from, to))) this.#raise(line);
    else if (to > from) this.#lastOutput.add(this.end - 1, timeMs, level !== 'none');
  };

  /** Makes a line without a level an error. */
  #raise(line: number): void {
    this.#unranked.none.set(line, false);
    for (const level of ['warn', 'error'] as const) {
      this.#levels[level].set(line, true);
      this.#folded[level].set(line, this.#folded.all.has(line));
    }
    this.raisedLines++;
  }

  /** Returns at most `bytesMax` bytes of a line. The line must be kept, so it is between `first` and `end`. */
  read(line: number, bytesMax: number): StoredLine {
    const { first, index } = this.partOf(line);
    return index.read(line - first, bytesMax);
  }

  /**
   * Returns what the line is ordered by, in milliseconds: the time when it arrived, but never a time before that of the previous line. If the
   * clock was ahead then, it is the time when the clock was set back.
   */
  orderOf(line: number): number {
    const { first, index } = this.partOf(line);
    return this.#steps.limited(line, index.orderOf(line - first));
  }

  /** Returns the first line that is kept and ordered at or after `orderMs`, or `end` if there is none. */
  lineAt(orderMs: number): number {
    const from = this.#steps.startOf(orderMs);
    for (const { first, index } of this.#parts) {
      const line = index.lineAt(orderMs, Math.max(0, from - first));
      if (line < index.lines) return first + line;
    }
    return this.end;
  }

  /** Returns the file that holds a line. */
  partOf(line: number): HistoryPart {
    for (let at = this.#parts.length - 1; at >= 0; at--) {
      const part = this.#parts[at];
      if (part !== undefined && (part.first <= line || at === 0)) return part;
    }
    throw new RangeError(`${this.name} has no line ${line}`);
  }

  close(): void {
    for (const { index } of this.#parts) index.close();
    for (const { descriptor } of this.#coming) closeSync(descriptor);
    this.#parts = [];
    this.#coming = [];
  }

  /** Opens the files that follow the known ones. The writer makes sure that a file stays empty until those before it are complete. */
  #lookForFiles(current: number): void {
    if (current === this.#parts.at(-1)?.index.inode) return;
    const known = new Set([...this.#parts.map(({ index }) => index.inode), ...this.#coming.map(({ inode }) => inode)]);
    if (known.has(current)) return;
    const older = agesOf(this.#folder, this.name).map((age) => olderFile(this.#file, age));
    const files = [...older, this.#file].map(tryOpen).filter((file) => file !== null);
    const isSettled = tryInode(this.#file) === current;
    const after = files.findLastIndex(({ inode }) => known.has(inode)) + 1;
    for (const [at, file] of files.entries()) {
      // If files were renamed in the meantime, one may have been missed. The next call will find it.
      if (at >= after && isSettled) this.#coming.push(file);
      else closeSync(file.descriptor);
    }
  }

  #drop(): void {
    let [oldest] = this.#parts;
    while (oldest !== undefined && this.#parts.length > 1 && oldest.index.isGone()) {
      oldest.index.close();
      this.#parts.shift();
      [oldest] = this.#parts;
      for (const set of [
        ...Object.values(this.#levels),
        ...Object.values(this.#unranked),
        ...Object.values(this.#folded),
        ...Object.values(this.notable),
        this.repeats,
      ])
        set.dropBefore(this.first);
    }
  }
}

interface OpenFile {
  readonly descriptor: number;
  readonly inode: number;
}

function tryInode(file: string): number | null {
  return statSync(file, { throwIfNoEntry: false })?.ino ?? null;
}

function tryOpen(file: string): OpenFile | null {
  try {
    const descriptor = openSync(file, 'r');
    return { descriptor, inode: fstatSync(descriptor).ino };
  } catch {
    return null;
  }
}
