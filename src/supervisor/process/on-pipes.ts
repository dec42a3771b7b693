/**
 * Runs a command with pipes for its output. This does not use execa, which reports an exit only when the pipes are closed, and a surviving
 * child may hold them open.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { Socket } from 'node:net';
import { type DirectCommand, directCommand, inShell } from './direct-command.ts';
import { type Program, underLauncher } from './launcher.ts';
import type { GroupLeader } from './leader.ts';
import { closeEnds, markDescriptor, type Pipes } from './pipes.ts';
import type { ProcessSpec } from './spec.ts';

/**
 * Starts the command as the leader of a session, and closes the pipes in time. If `pipes` is null, Node makes sockets. If the start fails,
 * throws an error, or returns null and calls `failed` a little later.
 */
export function startOnPipes(
  program: Program,
  env: ProcessSpec['env'],
  pipes: Pipes | null,
  failed: (error: Error) => void,
): (GroupLeader & { readonly pid: number; readonly hasShell: boolean }) | null {
  let pid: number | undefined;
  try {
    const direct = directCommand(program.command, program.cwd, env['PATH']);
    const hasShell = direct === null;
    const child = spawnLeader(program, direct, env, pipes);
    pid = child.pid;
    // Once the process runs, only kill() could report an error here, and nobody calls it.
    child.on('error', (error) => pid === undefined && failed(error));
    if (pid === undefined) return null;
    const once: GroupLeader['once'] = (event, listener) => child.once(event, listener);
    if (pipes === null) {
      child.stdin?.on('error', () => {}); // nothing is ever written to it
      return { pid, hasShell, stdout: child.stdout, stderr: child.stderr, once };
    }
    const [stdin, stdout, stderr] = pipes.ours;
    child.once('exit', () => closeEnds([stdin]));
    return { pid, hasShell, stdout: readFrom(stdout), stderr: readFrom(stderr), once };
  } finally {
    if (pipes !== null) closeEnds(pid === undefined ? [...pipes.theirs, ...pipes.ours] : pipes.theirs);
  }
}

function spawnLeader(
  program: Program,
  direct: DirectCommand | null,
  env: ProcessSpec['env'],
  pipes: Pipes | null,
): ChildProcess {
  const { command, cwd } = program;
  const { file, argv } = underLauncher(program, direct ?? inShell(command));
  const [argv0 = file, ...args] = argv;
  return spawn(file, args, {
    argv0,
    cwd,
    // A shell would correct the PWD that it inherits, so we do it here.
    env: direct !== null && env['PWD'] !== undefined ? { ...env, PWD: cwd } : env,
    // Stdin stays open while the process lives, because watchers such as `esbuild --watch` exit at EOF.
    stdio: pipes === null ? 'pipe' : withMark(pipes),
    detached: true, // a session and group of its own: Ctrl-C reaches it only through us
  });
}

function withMark({ theirs }: Pipes): (number | 'ignore')[] {
  return [...theirs, ...Array<'ignore'>(markDescriptor - theirs.length).fill('ignore'), theirs[0]];
}

function readFrom(descriptor: number): Socket {
  return new Socket({ fd: descriptor, readable: true, writable: false });
}
