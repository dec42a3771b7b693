/** Keeps what the processes of a run print, in a file for each. */
import { closeSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Run } from '../../run/run.ts';

export class LogFiles {
  readonly #files = new Map<string, number>();
  readonly #listening = new AbortController();

  /** `folder` exists. A log that cannot be written ends there, because the scenario is worth more. */
  constructor(run: Pick<Run, 'listen'>, folder: string) {
    const write = (name: string, block: Buffer) => {
      const file = this.#files.get(name) ?? openSync(join(folder, `${encodeURIComponent(name)}.log`), 'a');
      this.#files.set(name, file);
      writeSync(file, block);
    };
    run.listen((name, block) => {
      try {
        write(name, block);
      } catch {
        this.#listening.abort();
      }
    }, this.#listening.signal);
  }

  close(): void {
    this.#listening.abort();
    for (const file of this.#files.values()) closeSync(file);
    this.#files.clear();
  }
}
