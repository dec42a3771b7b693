/** Runs the command of a check. */
import type { Readable } from 'node:stream';
import { withDeadline } from '../../base/async/deadline.ts';
import { ok } from '../../base/result.ts';
import { runShell, type ShellPlace } from '../../base/shell/shell.ts';
import { system } from '../../base/system/system.ts';
import { quoted } from '../../base/text/shortened.ts';
import type { Exit } from '../process/machine.ts';

export interface CommandResult {
  /** Null if the command has timed out or was cancelled. */
  readonly exit: Exit | null;
  readonly output: string;
}

export type CommandRunner = (command: string, timeoutMs: number, signal: AbortSignal) => Promise<CommandResult>;

/**
 * Returns a runner that kills a command with its whole tree on a timeout. On cancellation it kills only the process
 * group, and at once, because the supervisor may be about to exit.
 *
 * Without `outputBytesMax`, output is discarded. With it, the output is stdout after a success and the start of stderr
 * otherwise, the process group is killed afterwards, and longer output rejects.
 */
export function shellRunner({ cwd, env, launcher }: ShellPlace, outputBytesMax = 0): CommandRunner {
  return async (command, timeoutMs, signal) => {
    const stream = outputBytesMax > 0 ? 'pipe' : 'ignore';
    const { child, exited, kill } = runShell(command, {
      cwd,
      env,
      launcher,
      signal,
      stdio: ['ignore', stream, stream],
    });
    const ended = Promise.all([exited, readText(child.stdout, outputBytesMax), readText(child.stderr, outputBytesMax)]);
    const settled = Promise.allSettled([ended]).then(ok);
    const { ok: isInTime } = await withDeadline(timeoutMs, signal, () => settled);
    const isRunning = child.exitCode === null && child.signalCode === null;
    if (isRunning && !signal.aborted && child.pid !== undefined) await system.killTree(child.pid);
    if (!isInTime || stream === 'pipe') kill('SIGKILL');
    child.stdout?.destroy();
    child.stderr?.destroy();
    if (!isInTime) return { exit: null, output: '' };
    const [exit, stdout, stderr] = await ended;
    return { exit, output: exit.code === 0 ? stdout : stderr.trim() && quoted(stderr.trim()) };
  };
}

async function readText(stream: Readable | null, bytesMax: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream ?? []) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > bytesMax) throw new Error(`the output is longer than ${bytesMax} bytes`);
  }
  return Buffer.concat(chunks).toString('utf8');
}
