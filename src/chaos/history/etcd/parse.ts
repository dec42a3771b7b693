/** Parses histories: one JSON object a line, as docs/spec/chaos-history.md describes them. */

import type { Problem } from '../../../base/files/problem.ts';
import { isObject } from '../../../base/json/json-check.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { findUndecoded } from '../../../base/text/decode-text.ts';
import { messageOf } from '../../../base/thrown.ts';
import { Fields } from '../fields.ts';
import { History, type Setting } from './history.ts';
import { operationReaders } from './parse-operations.ts';
import { sightingReaders } from './parse-sightings.ts';

/** The version of the format. */
const version = 1;

/** The most that a history may hold, so that a wrong or endless file does not take all memory. */
export interface HistoryLimits {
  readonly operations: number;
  /** Steps of operations and events of watches. A read of a range has one step for each key that it returned. */
  readonly steps: number;
  /** The length of all different keys and values. */
  readonly characters: number;
}

const defaultLimits: HistoryLimits = { operations: 4_000_000, steps: 12_000_000, characters: 128 * 1024 * 1024 };

/** Each restore begins a part with tables of its own. */
const restoresMax = 1_000;

/** Reading stops after this many mistakes. */
const problemsMax = 100;

const readers = { ...operationReaders, ...sightingReaders };
const types = [...Object.keys(readers), 'restore'];

export class HistoryParser {
  readonly #file: string;
  readonly #limits: HistoryLimits;
  #history = new History();
  /** What the parts before the last restore hold. */
  #earlierSize: HistoryLimits = { operations: 0, steps: 0, characters: 0 };
  readonly #problems: Problem[] = [];
  #line = 0;
  #isTooLarge = false;
  /** The first line as it was written. */
  #heading: string | null = null;

  /** `file` is the name that problems are reported with. */
  constructor(file: string, limits = defaultLimits) {
    this.#file = file;
    this.#limits = limits;
  }

  /** Parses the next line, without its end. Returns false if there is no point in reading on. */
  push(text: string): boolean {
    this.#line++;
    if (text.trim() === '') return true;
    const object = this.#parse(text);
    if (object !== null) {
      const fields = new Fields(object, '', this.#report);
      if (this.#heading === null || object['version'] !== undefined) this.#readHeading(fields, text);
      else this.#readLine(fields);
    }
    this.#checkLimits();
    return this.#problems.length < problemsMax && this.#heading !== null && !this.#isTooLarge;
  }

  /** Returns the history, or everything that is wrong with it. */
  finish(): Result<History, readonly Problem[]> {
    const isEmpty = ({ outcomes, messages, hashes }: History) =>
      outcomes.ok + outcomes.failed + outcomes.unknown + messages.count + hashes.length === 0;
    if (this.#problems.length === 0 && this.#history.parts.every(isEmpty)) {
      this.#line = 0;
      this.#complain('contains no operations');
    }
    return this.#problems.length === 0 ? ok(this.#history) : err(this.#problems);
  }

  #parse(text: string): Readonly<Record<string, unknown>> | null {
    try {
      const value: unknown = JSON.parse(this.#line === 1 ? text.replace(/^\ufeff/, '') : text);
      if (isObject(value)) return value;
      this.#complain('expected a JSON object');
    } catch (error) {
      const undecoded = findUndecoded(text);
      this.#complain(
        undecoded === null ? `is no JSON: ${messageOf(error)}` : `${undecoded.message} (${undecoded.hint})`,
      );
    }
    return null;
  }

  #readLine(fields: Fields): void {
    const type = fields.text('type');
    const read = Object.hasOwn(readers, type) ? readers[type] : undefined;
    if (read === undefined && type !== 'restore') {
      if (type !== '')
        fields.wrong('type', `unknown type ${JSON.stringify(type)} (expected one of ${types.join(', ')})`);
      return;
    }
    fields.ignore('note');
    if (read === undefined) this.#readRestore(fields);
    else read(this.#history, fields, this.#line);
    fields.close();
  }

  /** Begins the next part, in which keys may have any value at first. */
  #readRestore(fields: Fields): void {
    const before = this.#history;
    this.#earlierSize = this.#size();
    this.#history = new History();
    this.#history.earlier = before.parts;
    before.earlier = [];
    this.#history.setting = { ...before.setting, start: 'unknown' };
    this.#history.restoredMs = fields.time('at');
  }

  /** Reads the first line. It may come again, so that files of several clients can be joined with `cat`. */
  #readHeading(fields: Fields, text: string): void {
    if (text === this.#heading) return;
    if (this.#heading !== null) {
      fields.wrong(
        'version',
        'this header differs from the first header of the history: check each history separately',
      );
      return;
    }
    if (!fields.has('version')) {
      this.#complain(`a history must begin with the line {"version":${version}}`);
      return;
    }
    const mistakes = this.#problems.length;
    const given = fields.whole('version');
    if (this.#problems.length > mistakes) return;
    if (given !== version) {
      fields.wrong('version', `${given} is not supported (this clusterctl reads version ${version})`);
      return;
    }
    this.#heading = text;
    const setting: Setting = {
      start: fields.has('start') ? fields.word('start', ['empty', 'unknown']) : 'empty',
      electionTimeoutMs: fields.has('electionTimeoutMs') ? fields.time('electionTimeoutMs') : null,
    };
    this.#history.setting = setting;
    this.#history.isStartAssumed = !fields.has('start');
    fields.ignore('note');
    fields.close();
  }

  #size(): HistoryLimits {
    const { operations, steps, events, keys, values } = this.#history;
    const earlier = this.#earlierSize;
    return {
      operations: earlier.operations + operations.count,
      steps: earlier.steps + steps.count + events.count,
      characters: earlier.characters + keys.characters + values.characters,
    };
  }

  #checkLimits(): void {
    const { operations, steps, characters } = this.#size();
    const limits = this.#limits;
    if (operations > limits.operations) this.#refuse(`${limits.operations} operations`);
    else if (steps > limits.steps) this.#refuse(`${limits.steps} keys read, written or watched`);
    else if (this.#history.earlier.length > restoresMax) this.#refuse(`${restoresMax} restores`);
    else if (characters > limits.characters)
      this.#refuse(`${limits.characters} characters of keys and values: write hashes of long values`);
  }

  #refuse(limit: string): void {
    this.#isTooLarge = true;
    this.#complain(`the history has more than ${limit}`);
  }

  readonly #report = (field: string, message: string): void => this.#complain(`${field}: ${message}`);

  #complain(message: string): void {
    this.#problems.push({ file: this.#file, line: this.#line, column: 0, severity: 'error', code: 'history', message });
  }
}
