/**
 * `clusterctl start --detach` runs everything in another process of this program, which has a session of its own. This process returns when
 * the other one reports that all is ready. What the other one prints goes to a file beside its control socket, and from there to our
 * standard error.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { closedDebuggerFlags, nodeFlags } from '../base/launch/debugger.ts';
import { launch } from '../base/launch/handover.ts';
import { shellWord } from '../base/shell-word.ts';
import { sourceOf } from '../run/options.ts';
import { readyTimeoutMs } from '../run/ready.ts';
import type { Run } from '../run/run.ts';
import { controlFolder, socketPath, sourceText } from '../supervisor/control/path.ts';
import { readIfThere, removeIfThere } from '../supervisor/small-files.ts';
import { complain } from './complain.ts';
import { findRunOf } from './control-target.ts';
import { exitCode, signalCode } from './exit-codes.ts';
import { type RunRequest, runOptions } from './run-options.ts';
import { becomeReady, type RunTask } from './run-task.ts';
import type { Options } from './syntax.ts';

/** Tells the other process its role, and the file that it prints to. */
const variable = 'CLUSTERCTL_DETACHED';

/** The message of the other process when all is ready. */
interface Ready {
  readonly processes: number;
}

/** Starts the other process and waits for it. `from` is the folder in which the command was given. */
export async function startDetached(request: RunRequest, from: string): Promise<number> {
  const { options, given } = request;
  if (!options['rpc-server'] && options['control-tcp'] === null) {
    complain('--detach: without its control, nothing could stop the run: leave out --control=false');
    return exitCode.usage;
  }
  const folder = controlFolder();
  if (!folder.ok) return failed(folder.error);
  const source = sourceOf(runOptions(request));
  const other = await findRunOf(source);
  if (other !== null) {
    const { pid } = other.status;
    return failed(
      `${sourceText(source)} is run by process ${pid} already: clusterctl stop ends it, run reload changes it`,
    );
  }
  const file = socketPath(folder.value, source).replace(/\.sock$/, '.said');
  const said = openSync(file, 'w', 0o600);
  const [program = '', ...args] = process.argv.slice(1);
  const flags = [...process.execArgv, ...closedDebuggerFlags(nodeFlags())];
  const child = spawn(process.execPath, [...flags, program, ...args], {
    cwd: from,
    env: { ...process.env, [variable]: file },
    detached: true,
    stdio: [options.procfile === '-' ? 'inherit' : 'ignore', said, said, 'ipc'],
  });
  closeSync(said);
  const outcome = await outcomeOf(child);
  process.stderr.write(readIfThere(file));
  if (typeof outcome === 'number') {
    removeIfThere(file);
    if (outcome === exitCode.ok) process.stdout.write('everything has ended already\n');
    return outcome;
  }
  const processes = outcome.processes === 1 ? '1 process is' : `${outcome.processes} processes are`;
  process.stdout.write(
    `${processes} ready under supervisor ${child.pid}; clusterctl stop${choiceOf(options, given)} ends the run\n`,
  );
  return exitCode.ok;
}

/** Returns the flags with which other commands mean the same run, as they were given. */
function choiceOf(options: Options, given: ReadonlySet<string>): string {
  const flags = [
    ['basedir', '-d'],
    ['procfile', '-f'],
    ['state-dir', '--state-dir'],
    ['members', '--members'],
    ['rpc-port', '-p'],
  ] as const;
  const chosen = flags.filter(([name]) => given.has(name));
  return chosen.map(([name, flag]) => ` ${flag} ${shellWord(String(options[name]))}`).join('');
}

/** Resolves when the other process is ready, or to its exit code if it has ended instead. */
function outcomeOf(child: ChildProcess): Promise<Ready | number> {
  return new Promise((resolve) => {
    let interrupted: NodeJS.Signals | null = null;
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      if (launch().ignoredSignals.includes(signal)) continue;
      process.on(signal, () => {
        interrupted ??= signal;
        child.kill('SIGTERM');
      });
    }
    child.once('message', (message) => resolve(message as Ready)); // it comes from this program
    child.once('error', (error) => {
      complain(`cannot start the supervisor: ${error.message}`);
      resolve(exitCode.failed);
    });
    child.once('exit', (code, signal) => {
      const by = interrupted ?? signal;
      resolve(by === null ? (code ?? exitCode.failed) : signalCode(by));
    });
  });
}

/** Returns the task of a run that was started like this, else null. Call it only once: what it starts must not take itself for one. */
export function detachedTask({ options }: RunRequest): RunTask | null {
  const file = process.env[variable];
  delete process.env[variable];
  if (file === undefined || process.send === undefined) return null;
  // After a failure the file stays, with what was printed before.
  process.once('exit', (code) => code === exitCode.ok && removeIfThere(file));
  return new DetachedTask(options.deadline ?? readyTimeoutMs);
}

class DetachedTask implements RunTask {
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  async begin(run: Run): Promise<number | null> {
    // If the other process has gone, there is nobody to report to.
    const left = () => run.stop();
    process.once('disconnect', left);
    // If there is no control, the reason has been reported already.
    const code = run.hasControl ? await becomeReady(run, this.#timeoutMs) : exitCode.failed;
    process.off('disconnect', left);
    const ready: Ready = { processes: run.supervisor.processes.length };
    if (code === null && process.connected) {
      await new Promise<void>((resolve) => process.send?.(ready, undefined, undefined, () => resolve()));
      if (process.connected) process.disconnect();
    }
    return code;
  }

  interrupt(): boolean {
    return false;
  }

  kill(): void {}
}

function failed(message: string): number {
  complain(message);
  return exitCode.failed;
}
