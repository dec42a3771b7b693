/** Reads recordings, whole or as far as they go. */

import { readLines } from '../../base/files/lines.ts';
import { errnoText } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import {
  headingSchema,
  type RecordingHeading,
  type RecordingRecord,
  recordingVersion,
  recordSchema,
} from './format.ts';

/** The longest line. Ours are much shorter. */
const lineBytesMax = 1024 * 1024;
/** The most records that are kept: a day of a run. What follows is left out. */
const recordsMax = 2_000_000;

export interface RecordedRun {
  readonly heading: RecordingHeading;
  /** In the order of the file. Events may be older than the records before them, because reports are delayed. */
  readonly records: readonly RecordingRecord[];
  /** Why the recording ends early, as a sentence for people. Null if it is whole. */
  readonly cut: string | null;
}

/** Reads as many records as are intact. The error says why the file is not a recording. */
export function readRecording(file: string): Result<RecordedRun, string> {
  const reader = new RecordingReader();
  try {
    readLines(file, lineBytesMax, (line) => reader.push(line));
  } catch (error) {
    return err(`${file}: ${errnoText(error)}`);
  }
  const run = reader.finish();
  return run.ok ? run : err(`${file}: ${run.error}`);
}

class RecordingReader {
  #heading: RecordingHeading | null = null;
  readonly #records: RecordingRecord[] = [];
  #line = 0;
  #problem: string | null = null;

  /** Reads the next line, without its end. Returns false if there is no point in reading on. */
  push(line: string): boolean {
    this.#line++;
    if (line.trim() === '') return true;
    if (this.#records.length >= recordsMax) this.#problem = `only its first ${recordsMax} records are read`;
    else if (this.#heading === null) this.#readHeading(line);
    else this.#readRecord(line);
    return this.#problem === null;
  }

  finish(): Result<RecordedRun, string> {
    const heading = this.#heading;
    if (heading === null) return err(this.#problem ?? 'is empty');
    const last = this.#records.at(-1);
    const cut = this.#problem ?? (last?.type === 'end' ? null : 'the recorder was killed before it could finish');
    return ok({ heading, records: this.#records, cut });
  }

  #readHeading(line: string): void {
    const heading = headingSchema.safeParse(parsed(line));
    if (!heading.success) this.#problem = 'is not a recording: its first line must be {"type":"recording",…}';
    else if (heading.data.version !== recordingVersion)
      this.#problem = `version ${heading.data.version} is not supported (this clusterctl reads version ${recordingVersion})`;
    else this.#heading = heading.data;
  }

  #readRecord(line: string): void {
    const value = parsed(line);
    const record = recordSchema.safeParse(value);
    if (record.success) this.#records.push(record.data);
    else if (typeof value === 'string') this.#problem = `it is truncated at line ${this.#line}`;
    // Later versions may have records of other types, or events that this one does not know.
  }
}

/** Returns the JSON value of a line, or what is wrong with it as a text. */
function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (error) {
    return messageOf(error);
  }
}
