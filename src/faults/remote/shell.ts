/** Runs the commands of one fault. What they leave running stays, because a heal may start a member. */

import { randomUUID } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withDeadline } from '../../base/async/deadline.ts';
import { err, ok } from '../../base/result.ts';
import { runShell, type Shell, type ShellPlace, standBy } from '../../base/shell/shell.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { type Outcome, success } from '../model/tools.ts';

/** An error quotes no more than this of the end of the output. */
const quotedBytesMax = 500;

export class FaultShell {
  readonly #place: ShellPlace;
  readonly #timeoutMs: number;
  #guard: Shell | null = null;

  constructor(cwd: string, variables: ShellPlace['env'], timeoutMs: number, launcher?: ShellPlace['launcher']) {
    this.#place = { cwd, env: { ...process.env, ...variables }, launcher };
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Starts a shell that runs `heal` if this process ends before `dismissGuard`, even by SIGKILL. It waits for the end
   * of its input, which commands hold open as well, so that it never overtakes one.
   */
  postGuard(heal: string): void {
    this.#guard = standBy(heal, 'clusterctl-heal', this.#place);
  }

  dismissGuard(): void {
    this.#guard?.child.stdin?.end('\n');
    this.#guard = null;
  }

  /** Succeeds if the command exits with 0 in time. The error continues a sentence that begins with "the command". `signal` kills it. */
  async run(command: string, signal?: AbortSignal): Promise<Outcome> {
    // A pipe would break for what the command leaves running.
    const path = join(tmpdir(), `clusterctl-command-${randomUUID()}`);
    const output = openSync(path, 'wx+', 0o600);
    try {
      unlinkSync(path);
      const problem = await this.#problemOf(command, output, signal);
      const words = lastWords(output);
      return problem === null ? success : err(words === '' ? problem : `${problem}: ${words}`);
    } finally {
      closeSync(output);
    }
  }

  async #problemOf(command: string, output: number, signal?: AbortSignal): Promise<string | null> {
    const held = this.#guard?.child.stdin?.writable === true ? this.#guard.child.stdin : 'ignore';
    // Only the outer shell holds the input of the guard. What the command leaves running does not.
    const { exited, kill } = runShell('/bin/sh -c "$1" 3>&-; exit', {
      ...this.#place,
      args: ['clusterctl-fault', command],
      ...(signal && { signal }),
      stdio: ['ignore', output, output, held],
    });
    const exit = await withDeadline(this.#timeoutMs, null, async () => ok(await exited));
    if (exit.ok) return exit.value.code === 0 ? null : describeExit(exit.value);
    kill('SIGKILL');
    return `timed out after ${this.#timeoutMs / 1000} s`;
  }
}

function lastWords(file: number): string {
  const { size } = fstatSync(file);
  const bytes = Buffer.alloc(Math.min(size, quotedBytesMax));
  readSync(file, bytes, 0, bytes.length, size - bytes.length);
  return bytes
    .toString()
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
}
