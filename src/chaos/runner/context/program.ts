/** A command of the user beside the cluster: a step, a check, or a load of their own. */

import { closeSync, createReadStream, fstatSync, openSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import type { Clock } from '../../../base/ports.ts';
import { ok } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { runShell, type Shell } from '../../../base/shell/shell.ts';
import { endStrays } from '../../../supervisor/process/end-strays.ts';
import { taggedEnvironment } from '../../../supervisor/process/group.ts';
import type { Exit } from '../../../supervisor/process/machine.ts';
import { defaultBodyBytesMax } from '../../../supervisor/ready/attempt.ts';
import { gistOf, gistSourceLines, lastLinesOf } from '../logs/log-tail.ts';
import { withDeadline } from '../waits.ts';

export interface ProgramOptions {
  /** A line for the shell. */
  readonly command: string;
  readonly cwd: string;
  readonly env: EnvironmentVariables;
  /** The file that gets its output. */
  readonly log: string;
  /** Marks everything that the program starts, so that it can be ended. */
  readonly tag: string;
  /** Whether the shell exits at the first failed command. */
  readonly stopsAtFailure?: boolean;
  readonly launcher?: readonly string[] | undefined;
}

export class Program {
  readonly command: string;
  /** The file with its output. */
  readonly log: string;
  /** The byte of that file at which its output begins. */
  readonly logStart: number;
  /** Resolves when the program has exited. */
  readonly ended: Promise<Exit>;
  readonly tag: string;
  readonly stopsAtFailure: boolean;
  readonly #shell: Shell;
  #exit: Exit | null = null;
  #hadLeftovers = false;
  readonly #clock: Clock;

  /** Starts the program in a process group of its own, so that a Ctrl-C in the terminal leaves it to `end`. */
  constructor({ command, cwd, env, log, tag, stopsAtFailure = false, launcher }: ProgramOptions, clock: Clock) {
    this.#clock = clock;
    this.command = command;
    this.log = log;
    this.tag = tag;
    this.stopsAtFailure = stopsAtFailure;
    const output = openSync(log, 'a');
    this.logStart = fstatSync(output).size;
    this.#shell = runShell(command, {
      cwd,
      env: taggedEnvironment(env, tag),
      stopsAtFailure,
      launcher,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    this.ended = this.#shell.exited.then((exit) => {
      this.#exit = exit;
      return exit;
    });
  }

  /** How the program ended, or null while it runs. */
  get exit(): Exit | null {
    return this.#exit;
  }

  /** Whether `end` had to terminate processes that had outlived the shell. */
  get hadLeftovers(): boolean {
    return this.#hadLeftovers;
  }

  /** Resolves to how the program has ended, or to null if it still runs after this time or when `signal` aborts. */
  async endedWithin(ms: number, signal: AbortSignal): Promise<Exit | null> {
    await withDeadline(ms, signal, async () => ok(await this.ended), this.#clock);
    return this.#exit;
  }

  /** Asks the program to end. Resolves when nothing of it is alive: to false if that took the whole grace period, and SIGKILL. */
  async end(graceMs: number): Promise<boolean> {
    if (this.#exit === null) this.#shell.kill('SIGTERM');
    const hurry = new AbortController();
    const timer = this.#clock.after(graceMs, () => {
      if (this.#exit === null) this.#shell.kill('SIGKILL');
      hurry.abort();
    });
    await this.ended;
    this.#hadLeftovers = await endStrays(this.tag, graceMs, hurry.signal);
    timer.cancel();
    return !hurry.signal.aborted;
  }
}

/** Returns the last lines that a program has written, as one. */
export function lastWords({ log, logStart }: Pick<Program, 'log' | 'logStart'>): string {
  return gistOf(lastLinesOf(log, gistSourceLines, logStart));
}

/** Resolves to what a program has written, up to the limit of a response's body. */
export function outputOf({ log, logStart }: Pick<Program, 'log' | 'logStart'>): Promise<string> {
  return text(createReadStream(log, { start: logStart, end: logStart + defaultBodyBytesMax }));
}
