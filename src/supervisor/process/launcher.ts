/**
 * A launcher is a program between the supervisor and a command. It starts the command as a session leader, puts the
 * command's pid into its own name, as in `tap:123`, and exits with the command's status. Linux only.
 */
import { readProc } from '../../base/system/proc.ts';
import { trySignal } from './alive.ts';
import type { DirectCommand } from './direct-command.ts';
import type { ProcessSpec } from './spec.ts';

/** What a process runs, and where. */
export type Program = Pick<ProcessSpec, 'command' | 'cwd' | 'launcher' | 'wrapper' | 'sandbox'>;

/** What keeps a command of a test from outside stores. At most one is present. */
export type CommandGuard = Readonly<Partial<Record<'launcher' | 'sandbox', readonly string[] | undefined>>>;

/** A launcher needs about a millisecond to name its command. After this time it is killed. */
const timeoutMs = 10_000;
const pollMs = 0.2;

/** Returns how to start a command under the launcher, the wrapper and the sandbox of its program. */
export function underLauncher(
  { launcher = [], wrapper = [], sandbox = [] }: Program,
  command: DirectCommand,
): DirectCommand {
  return withPrefix(launcher, withPrefix(wrapper, withPrefix(sandbox, command)));
}

function withPrefix(prefix: readonly string[], command: DirectCommand): DirectCommand {
  const [file] = prefix;
  return file === undefined ? command : { file, argv: [...prefix, command.file, ...command.argv] };
}

/**
 * Returns the pid of a launcher's command, or the launcher's own if it exited without reporting one. Like `spawn`, this
 * blocks until the process exists, so that no signal can arrive too early. Throws if the launcher hangs.
 */
export function commandOf(launcherPid: number): number {
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs; Atomics.wait(sleeper, 0, 0, pollMs)) {
    const stat = readProc(`${launcherPid}/stat`) ?? ''; // empty if it has ended
    const [, pid] = /^\d+ \(\w+:(\d+)\)/.exec(stat) ?? [];
    if (pid !== undefined) return Number(pid);
    if (stat === '' || stat.includes(') Z ')) return launcherPid;
  }
  trySignal(launcherPid, 'SIGKILL');
  throw new Error(
    `the tap did not start the command within ${timeoutMs / 1_000} s: try again, or set CLUSTERCTL_TAP=off`,
  );
}
