/** Gives each start of a program its own file for assertions, because some SDKs truncate the file that they open. */

import { resolve } from 'node:path';
import type { Clock, Timer } from '../../../base/ports.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { AssertionFile } from './assertion-file.ts';
import { AssertionTally } from './assertion-tally.ts';

/** How soon a new file is noticed. */
const pollMs = 100;

export class AssertionFiles {
  readonly tally = new AssertionTally();
  readonly #folder: string;
  readonly #onBroken: () => void;
  readonly #files = new Map<string, AssertionFile>();
  readonly #starts = new Map<string, number>();
  readonly #timer: Timer;
  readonly #clock: Clock;

  constructor(folder: string, clock: Clock, onBroken: () => void) {
    this.#clock = clock;
    this.#timer = clock.every(pollMs, () => this.read());
    this.#onBroken = onBroken;
    this.#folder = folder;
  }

  /** Returns the variable for a starting program, and retires the previous start of `key`. The SDK creates the file. */
  open(program: string, key = program): EnvironmentVariables {
    this.finish(key);
    const start = (this.#starts.get(program) ?? 0) + 1;
    this.#starts.set(program, start);
    const path = resolve(this.#folder, `${encodeURIComponent(program)}.assertions-${start}.jsonl`);
    const file = new AssertionFile(path, {
      onLine: (line) => {
        this.tally.add(program, line, this.#clock.monotonicMs());
        if (this.tally.culprits.length > 0) this.#onBroken();
      },
      onError: (message) => this.tally.doubt(`the assertions of ${program} cannot be read: ${message}`),
    });
    this.#files.set(key, file);
    return { ANTITHESIS_SDK_LOCAL_OUTPUT: path };
  }

  /** Brings the tally up to date. */
  read(): void {
    for (const file of this.#files.values()) file.read();
  }

  /** Does the final read of an exited program's file. */
  finish(key: string): void {
    this.#files.get(key)?.close();
    this.#files.delete(key);
  }

  close(): void {
    this.#timer.cancel();
    for (const key of this.#files.keys()) this.finish(key);
  }
}
