/** Runs commands with /bin/sh. Each gets a session of its own, so Ctrl-C in the terminal does not end it halfway. */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { messageOf } from '../thrown.ts';

export interface ShellPlace {
  readonly cwd: string;
  readonly env: Readonly<NodeJS.ProcessEnv>;
  /** The launcher of the tap, or a sandbox, with its first arguments. It keeps the shell in its process group. */
  readonly launcher?: readonly string[] | undefined;
}

export interface ShellOptions extends ShellPlace {
  /** The default is neither input nor output. */
  readonly stdio?: StdioOptions;
  /** Runs the shell with `-e`. */
  readonly stopsAtFailure?: boolean;
  /** `$0`, `$1` and so on. */
  readonly args?: readonly string[];
  /** Kills the process group if it aborts while the shell runs. */
  readonly signal?: AbortSignal;
}

export interface Shell {
  readonly child: ChildProcess;
  /** Resolves when the shell has exited, even if its output is still open. `failure` says why it could not start. */
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null; readonly failure?: string }>;
  /** Sends a signal to what is left of its process group. */
  kill(signal: NodeJS.Signals): void;
}

/** Throws if the command or the options cannot be passed to a process at all. */
export function runShell(command: string, options: ShellOptions): Shell {
  const { cwd, env, stdio = 'ignore', args = [], stopsAtFailure = false, signal, launcher } = options;
  const [file = '/bin/sh', ...before] = launcher === undefined ? [] : [...launcher, '/bin/sh', '/bin/sh'];
  const child = spawn(file, [...before, stopsAtFailure ? '-ec' : '-c', command, ...args], {
    cwd,
    env,
    stdio,
    detached: true,
  });
  child.stdin?.on('error', () => {}); // `exited` reports a shell that is gone
  const kill = (name: NodeJS.Signals) => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, name);
    } catch {
      // The group has ended.
    }
  };
  const abort = () => kill('SIGKILL');
  signal?.addEventListener('abort', abort);
  const exited: Shell['exited'] = new Promise((resolve) => {
    child.once('error', (error) => resolve({ code: 127, signal: null, failure: messageOf(error) }));
    child.once('exit', (code, by) => resolve({ code, signal: by }));
  });
  return { child, kill, exited: exited.finally(() => signal?.removeEventListener('abort', abort)) };
}

/**
 * Starts a shell that runs `command` when its input ends without a line. So it runs even if this process is killed, unless a line has
 * called it off. `name` shows in the list of processes.
 */
export function standBy(command: string, name: string, place: ShellPlace): Shell {
  const script = 'read -r _ || exec /bin/sh -c "$1"';
  const shell = runShell(script, { ...place, args: [name, command], stdio: ['pipe', 'ignore', 'ignore'] });
  shell.child.unref();
  return shell;
}
