/** Keeps what the processes of a run print, in a file for each, without the secrets. */
import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Redactor } from '../../../base/notices/redactor.ts';
import type { Run } from '../../../run/run.ts';
import { redactedLines } from '../../evidence/redacted-copy.ts';
import { gistOf, gistSourceLines, lastLinesOf, shortLine, textLines } from './log-tail.ts';

export class LogFiles {
  readonly #run: Pick<Run, 'allUnfinished'>;
  readonly #folder: string;
  readonly #files = new Map<string, number>();
  readonly #listening = new AbortController();

  /** `folder` exists. A log that cannot be written ends there, because the scenario is worth more. */
  constructor(run: Pick<Run, 'listen' | 'allUnfinished'>, folder: string, redactor: Redactor) {
    this.#run = run;
    this.#folder = folder;
    const write = (name: string, block: Buffer) => {
      const file = this.#files.getOrInsertComputed(name, () => openSync(this.#pathOf(name), 'a'));
      writeSync(file, redactedLines(block, redactor));
    };
    run.listen((name, block) => {
      try {
        write(name, block);
      } catch {
        this.#listening.abort();
      }
    }, this.#listening.signal);
  }

  /** Returns the last lines of a process, as one. Empty if it has printed nothing. */
  lastWords(name: string): string {
    return gistOf(this.lastLines(name, gistSourceLines));
  }

  /** Returns the last lines of a process. There are none if it has printed nothing. */
  lastLines(name: string, count: number): readonly string[] {
    const whole = this.#files.has(name) ? lastLinesOf(this.#pathOf(name), count) : [];
    const unfinished = this.#run.allUnfinished().filter((line) => line.name === name);
    return [...whole, ...unfinished.flatMap(({ bytes }) => textLines(bytes.toString()).map(shortLine))].slice(-count);
  }

  /** Returns the lines of a process before and after this byte offset, as far as they can explain a failure. */
  linesAround(name: string, offset: number): readonly [before: readonly string[], after: readonly string[]] {
    if (!this.#files.has(name)) return [[], []];
    const path = this.#pathOf(name);
    return [lastLinesOf(path, gistSourceLines, 0, offset), lastLinesOf(path, gistSourceLines, offset)];
  }

  /** Returns the size of each process's log, in bytes. */
  sizes(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#files].map(([name, file]) => [name, fstatSync(file).size]));
  }

  #pathOf(name: string): string {
    return join(this.#folder, `${encodeURIComponent(name)}.log`);
  }

  close(): void {
    this.#listening.abort();
    for (const file of this.#files.values()) closeSync(file);
    this.#files.clear();
  }
}
