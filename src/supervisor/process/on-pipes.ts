/**
 * Runs a command with pipes for its output. This does not use execa, which reports an exit only when the pipes are closed, and a surviving
 * child may hold them open.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { type DirectCommand, directCommand, inShell } from './direct-command.ts';
import { type Program, underLauncher } from './launcher.ts';
import type { GroupLeader } from './leader.ts';
import { closeEnds, markDescriptor, type Pipes } from './pipes.ts';
import type { ProcessSpec } from './spec.ts';

/** How many bytes of input wait for a process that does not read. */
const unreadInputMax = 1024 * 1024;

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
      child.stdin?.on('error', () => {}); // the process may have closed it
      const type = (text: string) => send(child.stdin, text);
      return { pid, hasShell, stdout: child.stdout, stderr: child.stderr, once, type };
    }
    const [stdin, stdout, stderr] = pipes.ours;
    // Most processes never get input, so the stream is made for the first.
    let input: Socket | null = null;
    let hasExited = false;
    child.once('exit', () => {
      hasExited = true;
      if (input === null) closeEnds([stdin]);
      else input.destroy();
    });
    const type = (text: string) => {
      if (hasExited) return false;
      input ??= new Socket({ fd: stdin, readable: false, writable: true }).on('error', () => {});
      return send(input, text);
    };
    return { pid, hasShell, stdout: readFrom(stdout), stderr: readFrom(stderr), once, type };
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

/** Never blocks. What the pipe does not take waits in the stream. */
function send(input: Writable | null, text: string): boolean {
  if (input === null || !input.writable || input.writableLength > unreadInputMax) return false;
  input.write(text);
  return true;
}

function withMark({ theirs }: Pipes): (number | 'ignore')[] {
  return [...theirs, ...Array<'ignore'>(markDescriptor - theirs.length).fill('ignore'), theirs[0]];
}

function readFrom(descriptor: number): Socket {
  return new Socket({ fd: descriptor, readable: true, writable: false });
}
