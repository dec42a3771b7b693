/** Runs the commands of one fault. What they leave running stays, because a heal may start a member. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { err } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { trySignal } from '../../supervisor/process/alive.ts';
import { describeExit } from '../../supervisor/process/machine.ts';
import { type Outcome, success } from '../tools.ts';

/** An error quotes no more than this of the end of the output. */
const quotedBytesMax = 500;

export class FaultShell {
  /** Commands get a session of their own, so that Ctrl-C does not end one halfway. */
  readonly #options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly detached: true };
  readonly #timeoutMs: number;
  #guard: ChildProcess | null = null;

  constructor(cwd: string, variables: Readonly<Record<string, string>>, timeoutMs: number) {
    this.#options = { cwd, env: { ...process.env, ...variables }, detached: true };
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Starts a shell that runs `heal` if this process ends before `dismissGuard`, even by SIGKILL. It waits for the end of its input, which
   * commands hold open as well, so that it never overtakes one.
   */
  postGuard(heal: string): void {
    const script = 'read -r _ || exec /bin/sh -c "$1"';
    this.#guard = spawn('/bin/sh', ['-c', script, 'clusterctl-heal', heal], {
      ...this.#options,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    // Without a shell there is no fault either.
    for (const part of [this.#guard, this.#guard.stdin]) part?.on('error', () => {});
    this.#guard.unref();
  }

  dismissGuard(): void {
    this.#guard?.stdin?.end('\n');
    this.#guard = null;
  }

  /** Succeeds if the command exits with 0 in time. The error goes on from "the command". */
  async run(command: string): Promise<Outcome> {
    // A pipe would break for what the command leaves running.
    const path = join(tmpdir(), `clusterctl-command-${randomUUID()}`);
    const output = openSync(path, 'wx+', 0o600);
    try {
      unlinkSync(path);
      const problem = await this.#problemOf(command, output);
      const words = lastWords(output);
      return problem === null ? success : err(words === '' ? problem : `${problem}: ${words}`);
    } finally {
      closeSync(output);
    }
  }

  #problemOf(command: string, output: number): Promise<string | null> {
    const held = this.#guard?.stdin?.writable === true ? this.#guard.stdin : 'ignore';
    // Only the outer shell holds the input of the guard. What the command leaves running does not.
    const script = '/bin/sh -c "$1" 3>&-; exit';
    const child = spawn('/bin/sh', ['-c', script, 'clusterctl-fault', command], {
      ...this.#options,
      stdio: ['ignore', output, output, held],
    });
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        if (child.pid !== undefined) trySignal(-child.pid, 'SIGKILL');
        resolve(`was not done within ${this.#timeoutMs / 1000} s`);
      }, this.#timeoutMs);
      const end = (problem: string | null) => {
        clearTimeout(timer);
        resolve(problem);
      };
      child.once('error', (error) => end(`cannot start: ${messageOf(error)}`));
      child.once('exit', (code, signal) => end(code === 0 ? null : describeExit({ code, signal })));
    });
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
