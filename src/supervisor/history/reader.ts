/** Reads the log history of a process, from the start and as it grows. */
import { closeSync, fstatSync, openSync, readSync, type Stats, statSync } from 'node:fs';
import { tryOr } from '../../base/try-or.ts';
import { ClockSteps, orderAfter } from './clock-steps.ts';
import { agesOf, historyFile, olderFile } from './files.ts';
import { decodeRecords, type HistoryRecord, headerBytesMax, parseHeader } from './format.ts';
import { recordsFromEnd } from './tail.ts';

/** How many bytes are read at once. */
const chunkBytes = 1024 * 1024;

export class HistoryReader {
  readonly name: string;
  readonly #folder: string;
  readonly #file: string;
  #descriptor: number | null = null;
  #offset = 0;
  #pending: Buffer = Buffer.alloc(0);

  constructor(folder: string, name: string) {
    this.name = name;
    this.#folder = folder;
    this.#file = historyFile(folder, name);
  }

  /**
   * Moves back from the end until `countIn` has found `count` things in the records ahead, but not to records from before `sinceMs`. Call
   * this before the first read.
   */
  seekBack(count: number, sinceMs: number, countIn: (record: HistoryRecord) => number): void {
    let found = 0;
    const ages = agesOf(this.#folder, this.name).toReversed();
    for (const file of [this.#file, ...ages.map((age) => olderFile(this.#file, age))]) {
      const descriptor = tryOpen(file);
      if (descriptor === null) continue;
      let isOver = false;
      for (const { record, offset } of recordsFromEnd(descriptor)) {
        const here = countIn(record);
        found += here;
        // If nothing is found, reading begins with the very last record.
        if (here > 0 || this.#descriptor === null) this.#goTo(descriptor, offset);
        isOver = found >= count || record.timeMs < sinceMs;
        if (isOver) break;
      }
      if (this.#descriptor !== descriptor) closeSync(descriptor);
      if (isOver) return;
    }
  }

  #goTo(descriptor: number, offset: number): void {
    if (this.#descriptor !== descriptor) this.close();
    this.#descriptor = descriptor;
    this.#offset = offset;
  }

  /** Yields the records since the last call, or from the oldest that is kept. Only a piece of a file is in memory at a time. */
  *records(): Generator<HistoryRecord, void> {
    if (this.#descriptor === null) {
      const [age] = agesOf(this.#folder, this.name);
      this.#descriptor = tryOpen(age === undefined ? this.#file : olderFile(this.#file, age));
    }
    for (;;) {
      yield* this.#readOpen();
      const next = this.#successor();
      if (next === null) return;
      // These records were written before the writer left the file for the next one.
      yield* this.#readOpen();
      this.close();
      this.#descriptor = next;
    }
  }

  /** Returns where the clock was set back in the records ahead, which are counted from 0. They stay ahead. */
  stepsAhead(): ClockSteps {
    const steps = new ClockSteps();
    const probe = new HistoryReader(this.#folder, this.name);
    if (this.#descriptor !== null) probe.#descriptor = tryOpen(`/dev/fd/${this.#descriptor}`);
    probe.#offset = this.#offset;
    probe.#pending = this.#pending;
    let at = 0;
    let beforeMs = 0;
    for (const { timeMs } of probe.records()) {
      const orderMs = orderAfter(beforeMs, timeMs);
      if (orderMs < beforeMs) steps.add(at, orderMs);
      beforeMs = orderMs;
      at++;
    }
    probe.close();
    return steps;
  }

  /** Returns all of `records` at once. */
  read(): HistoryRecord[] {
    return [...this.records()];
  }

  close(): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor);
    this.#descriptor = null;
    this.#offset = 0;
    this.#pending = Buffer.alloc(0);
  }

  *#readOpen(): Generator<HistoryRecord, void> {
    while (this.#descriptor !== null) {
      const chunk = Buffer.allocUnsafe(Math.max(chunkBytes, this.#missing()));
      const read = readSync(this.#descriptor, chunk, 0, chunk.length, this.#offset);
      if (read === 0) return;
      this.#offset += read;
      const bytes = Buffer.concat([this.#pending, chunk.subarray(0, read)]);
      const { records, taken } = decodeRecords(bytes);
      this.#pending = bytes.subarray(taken);
      yield* records;
    }
  }

  /** Returns how many bytes a partly read record still lacks, so that a long one is put together only once. */
  #missing(): number {
    const end = this.#pending.subarray(0, headerBytesMax + 1).indexOf(0x0a);
    const header = end < 0 ? null : parseHeader(this.#pending.toString('latin1', 0, end));
    return header === null ? 0 : end + 1 + header.blockBytes - this.#pending.length;
  }

  /** Opens the file after the open one. Returns null if there is none, or if the open one may still be written to. */
  #successor(): number | null {
    if (this.#descriptor === null) return null;
    const own = fstatSync(this.#descriptor).ino;
    for (;;) {
      const files = [...agesOf(this.#folder, this.name).map((age) => olderFile(this.#file, age)), this.#file];
      const later = files.slice(files.findIndex((file) => tryStat(file)?.ino === own) + 1);
      // A file stays empty until those before it are complete.
      if (!later.some((file) => (tryStat(file)?.size ?? 0) > 0)) return null;
      const [next = this.#file] = later;
      const expected = tryStat(next)?.ino;
      const descriptor = tryOpen(next);
      if (descriptor !== null && fstatSync(descriptor).ino === expected) return descriptor;
      // The files have been renamed in the meantime.
      if (descriptor !== null) closeSync(descriptor);
    }
  }
}

function tryStat(file: string): Stats | null {
  return tryOr(() => statSync(file), null);
}

function tryOpen(file: string): number | null {
  return tryOr(() => openSync(file, 'r'), null);
}
