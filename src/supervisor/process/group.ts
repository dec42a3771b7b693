/**
 * The process group of one instance, as the operating system has it: starting its leader, signals, suspension, and what the leader leaves
 * behind. This does not use tree-kill, which misses children that have left the tree.
 */
import { existsSync } from 'node:fs';
import { errnoCode } from '../../base/go/errno.ts';
import { system } from '../../base/system/system.ts';
import { reasonOf } from '../../base/thrown.ts';
import { trySignal } from './alive.ts';
import { commandOf, type Program } from './launcher.ts';
import type { GroupLeader, TerminalSize } from './leader.ts';
import type { Exit, Signal } from './machine.ts';
import { startOnPipes } from './on-pipes.ts';
import { startOnTerminal, type TerminalLeader } from './on-terminal.ts';
import type { Pipes } from './pipes.ts';
import { groupExists, type Leftovers, outputsOf, type ProcessScan, tagVariable } from './scan.ts';
import type { ProcessSpec } from './spec.ts';

/** The explanation of the system error E2BIG. */
const tooLong =
  'its command and variables are longer than the system takes (on Linux 128 KiB each, 2 MiB together): put long values into files';

/** Adds the tag that marks everything which the process starts. A supervisor inside another one adds to the tag of that. */
export function taggedEnvironment(env: ProcessSpec['env'], tag: string): ProcessSpec['env'] {
  const outer = process.env[tagVariable];
  return { ...env, [tagVariable]: outer === undefined || outer === '' ? tag : `${outer}/${tag}` };
}

/** What standard input and output of a process are. Without pipes, they are sockets. */
export type Streams = { readonly terminal: TerminalSize } | { readonly pipes: Pipes | null };

/** Starts a command as the leader of a new group. If that fails, returns null, and calls `failed` with the exit, now or a little later. */
export function startGroup(
  program: Program,
  env: ProcessSpec['env'],
  streams: Streams,
  failed: (exit: Exit) => void,
): ProcessGroup | null {
  const { cwd, launcher } = program;
  const idOf = ({ pid }: { readonly pid: number }) => (launcher === undefined ? pid : commandOf(pid));
  try {
    if ('terminal' in streams) {
      const leader = startOnTerminal(program, env, streams.terminal);
      return new ProcessGroup(leader, idOf(leader), leader, []);
    }
    const { pipes } = streams;
    const leader = startOnPipes(program, env, pipes, (error) => failed(exitOf(error, cwd)));
    if (leader === null) return null;
    // The sockets are looked up before the process can choose other outputs.
    return new ProcessGroup(leader, idOf(leader), null, pipes === null ? outputsOf(leader.pid) : [pipes.id]);
  } catch (error) {
    failed(exitOf(error, cwd));
    return null;
  }
}

/** Returns the exit that a shell would report, with the reason. */
function exitOf(error: unknown, cwd: string): Exit {
  if (!existsSync(cwd)) return { code: 127, signal: null, failure: `there is no folder ${cwd}` };
  const code = errnoCode(error);
  if (code === 'ENOENT') return { code: 127, signal: null, failure: 'its program or the interpreter of it is missing' };
  return { code: 126, signal: null, failure: code === 'E2BIG' ? tooLong : reasonOf(error) };
}

export class ProcessGroup {
  /** The id of the group, which is also the process id of its leader. */
  readonly id: number;
  readonly leader: GroupLeader;
  /** Null if it has no terminal. */
  readonly terminal: TerminalLeader | null;
  /** The pipes or sockets that are standard output and error of the leader, as `outputsOf` returns them. */
  readonly outputs: readonly string[];
  /** The processes that had left the group at the last survey. */
  #strays: readonly number[] = [];
  #paused = false;
  /** The daemon that the leader has started, which gets all signals as well. */
  #daemon: number | null = null;
  /** The group has no member any more, so the system may give its id to another one. */
  #isGone = false;

  constructor(leader: GroupLeader, id: number, terminal: TerminalLeader | null, outputs: readonly string[]) {
    this.id = id;
    this.leader = leader;
    this.terminal = terminal;
    this.outputs = outputs;
  }

  /** The id of the daemon, if one is known, or else of the leader. */
  get pid(): number {
    return this.#daemon ?? this.id;
  }

  /** Treats this process as a part of the group, or no longer with null. */
  follow(daemon: number | null): void {
    this.#daemon = daemon;
  }

  /** Returns true at the first call that finds no member. Call this often while a daemon outlives the leader. */
  forgetIfEmpty(): boolean {
    if (this.#isGone || groupExists(this.id)) return false;
    this.#isGone = true;
    return true;
  }

  /** True if the group is suspended, and nobody has resumed it yet. */
  get paused(): boolean {
    return this.#paused;
  }

  pause(): void {
    this.#paused = true;
    this.#send('SIGSTOP');
  }

  resume(): void {
    if (this.#paused) this.#send('SIGCONT');
    this.#paused = false;
  }

  signal(signal: Signal): void {
    this.#send(signal);
    this.resume(); // a suspended process reacts to no signal but SIGKILL
  }

  /** Sends a signal to the daemon or the leader alone. */
  signalFirst(signal: Signal): void {
    if (this.#daemon !== null || !this.#isGone) trySignal(this.pid, signal);
  }

  #send(signal: NodeJS.Signals): void {
    const daemon = this.#daemon;
    if (!this.#isGone) trySignal(-this.id, signal);
    if (daemon !== null && daemon !== this.id && system.status(daemon)?.groupId !== this.id)
      trySignal(groupExists(daemon) ? -daemon : daemon, signal);
  }

  signalStrays(signal: Signal): void {
    for (const pid of this.#strays) trySignal(pid, signal);
  }

  /** Finds what is left of the instance with this tag. */
  async survey(scan: ProcessScan, tag: string): Promise<Leftovers> {
    const leftovers = await scan.leftovers({ groupId: this.id, tag, outputs: this.outputs });
    this.#strays = leftovers.strays;
    return this.#isGone ? { ...leftovers, group: false } : leftovers;
  }

  /** Names the group, and the processes that had left it at the last survey. */
  describe(): string {
    return `process group ${this.pid}${this.#strays.length === 0 ? '' : ` and process ${this.#strays.join(', ')}`}`;
  }

  /** Returns true if the group belongs to another user, so that our signals have no effect. */
  isForeign(): boolean {
    try {
      process.kill(-this.id, 0);
      return false;
    } catch (error) {
      return errnoCode(error) === 'EPERM';
    }
  }
}
