/**
 * The process group of one instance, as the operating system has it: starting its leader, signals, suspension, and what the leader leaves
 * behind. This does not use tree-kill, which misses children that have left the tree.
 */

import { existsSync } from 'node:fs';
import { errnoCode } from '../../base/go/errno.ts';
import type { ProcessStatus, ProcessTable } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { reasonOf } from '../../base/thrown.ts';
import { isAlive, trySignal } from './alive.ts';
import { receiversOf } from './behind-shell.ts';
import { groupMembers, nameOf } from './inspect.ts';
import { commandOf, type Program } from './launcher.ts';
import type { GroupLeader, TerminalSize } from './leader.ts';
import type { Exit, Signal } from './machine.ts';
import { startOnPipes } from './on-pipes.ts';
import { startOnTerminal, type TerminalLeader } from './on-terminal.ts';
import { partsOf, type RunningInstance, sharedTable } from './parts.ts';
import type { Pipes } from './pipes.ts';
import { groupExists, type Leftovers, outputsOf, type ProcessScan, tagVariable } from './scan.ts';
import { fallbackOf, type StopSettings, stopMethod } from './servers.ts';
import { isSimpleCommand, programBehind } from './simple-command.ts';
import type { ProcessSpec } from './spec.ts';
import { DaemonStop } from './stop-daemon.ts';
import { GroupStop, ignoredStopEvents, type StopEvents } from './stop-group.ts';

/** The explanation of the system error E2BIG. */
const tooLong =
  'its command and variables exceed the limit of the system (on Linux 128 KiB each, 2 MiB together): put long values into files';

/** A pause looks this often for processes that were started while it was suspending the others. */
const pauseRoundsMax = 10;
/** A fault has just searched for its server, and a second search would only delay its signal. */
const partsFreshMs = 20;

/** By what the orphans of an instance are recognised. */
type Origin = Pick<RunningInstance, 'tag' | 'launcherId'>;

export interface StrayPolicy {
  /** Whether they outlive the instance. */
  areKept(): boolean;
  /** Called before each signal that is meant to end them. */
  onEnding(pids: readonly number[]): void;
}

/** Adds the tag that marks all descendants of the process. A nested supervisor extends the outer tag. */
export function taggedEnvironment(env: ProcessSpec['env'], tag: string): ProcessSpec['env'] {
  const outer = process.env[tagVariable];
  return { ...env, [tagVariable]: outer === undefined || outer === '' ? tag : `${outer}/${tag}` };
}

/** What standard input and output of a process are. Without pipes, they are sockets. */
export type Streams = { readonly terminal: TerminalSize } | { readonly pipes: Pipes | null };

/** Starts a command as the leader of a new group. On failure, returns null and calls `failed`, possibly later. */
export function startGroup(
  program: Program,
  env: ProcessSpec['env'],
  streams: Streams,
  failed: (exit: Exit) => void,
): ProcessGroup | null {
  const { cwd, launcher } = program;
  const idOf = ({ pid }: { readonly pid: number }) => (launcher === undefined ? pid : commandOf(pid));
  const tag = env[tagVariable]?.split('/').at(-1) ?? '';
  const originOf = ({ pid }: { readonly pid: number }) => ({ tag, launcherId: launcher === undefined ? null : pid });
  try {
    if ('terminal' in streams) {
      const leader = startOnTerminal(program, env, streams.terminal);
      const group = new ProcessGroup(leader, idOf(leader), leader, [], originOf(leader));
      group.hasOneChild = isSimpleCommand(program.command, env);
      return group;
    }
    const { pipes } = streams;
    const leader = startOnPipes(program, env, pipes, (error) => failed(exitOf(error, cwd)));
    if (leader === null) return null;
    // The sockets are looked up before the process can choose other outputs.
    const group = new ProcessGroup(
      leader,
      idOf(leader),
      null,
      pipes === null ? outputsOf(leader.pid) : [pipes.id],
      originOf(leader),
    );
    group.hasOneChild = leader.hasShell && isSimpleCommand(program.command, env);
    return group;
  } catch (error) {
    failed(exitOf(error, cwd));
    return null;
  }
}

/** Returns the exit that a shell would report, with the reason. */
function exitOf(error: unknown, cwd: string): Exit {
  if (!existsSync(cwd)) return { code: 127, signal: null, failure: `there is no folder ${cwd}` };
  const code = errnoCode(error);
  if (code === 'ENOENT') return { code: 127, signal: null, failure: 'its executable or interpreter was not found' };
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
  /** Null if the group has no process. */
  readonly #origin: Origin | null;
  /** What `findParts` has last found. */
  #parts: ReadonlyMap<number, ProcessStatus> = new Map();
  #partsFoundMs = Number.NEGATIVE_INFINITY;
  #paused = false;
  /** The daemon that the leader has started, which gets all signals as well. */
  #daemon: number | null = null;
  /** The group has no member any more, so the system may give its id to another one. */
  #isGone = false;
  /** Null until `stop` is called. */
  #stop: GroupStop | null = null;
  /** Null unless a daemon outside the group is stopping, and has a fallback signal. */
  #daemonStop: DaemonStop | null = null;
  /** True if the leader is a shell that only runs one program. */
  hasOneChild = false;
  #child: number | null = null;
  stopEvents: StopEvents = ignoredStopEvents;
  /** Decides on the processes that have left the group. Its daemon is not among them. */
  strayPolicy: StrayPolicy = { areKept: () => false, onEnding() {} };

  constructor(
    leader: GroupLeader,
    id: number,
    terminal: TerminalLeader | null,
    outputs: readonly string[],
    origin: Origin | null = null,
  ) {
    this.#origin = origin;
    this.id = id;
    this.leader = leader;
    this.terminal = terminal;
    this.outputs = outputs;
  }

  /** The id of the daemon, if one is known, or else of the leader. */
  get pid(): number {
    return this.#daemon ?? this.id;
  }

  /** The pid to which a user should send a signal. */
  get programPid(): number {
    // A child that has exited may have been a command substitution.
    if (this.hasOneChild && !this.#isGone && (this.#child === null || !isAlive(this.#child)))
      this.#child = programBehind(this.id);
    return this.#daemon ?? this.#child ?? this.id;
  }

  /** Treats this process as a part of the group, or no longer with null. */
  follow(daemon: number | null): void {
    this.#daemon = daemon;
    if (daemon === null) this.#daemonStop?.close('exited');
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

  /**
   * Returns the ids of all processes of the instance, also of those that have left the group. They are remembered for `signalParts`, and
   * end with the instance. This reads all processes of the machine.
   */
  findParts(table = sharedTable()): readonly number[] {
    if (this.#origin === null) return [];
    const known = [...this.#livingOutsiders(table), ...(this.#daemon === null ? [] : [this.#daemon])];
    this.#parts = partsOf(
      { ...this.#origin, groupId: this.#isGone ? 0 : this.id, outputs: this.outputs, known },
      table,
    );
    this.#partsFoundMs = performance.now();
    return [...this.#parts.keys()];
  }

  /** Sends a signal to the group, and to the other processes that `findParts` has just found. */
  signalParts(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#send(signal);
    for (const [pid, { groupId }] of this.#parts) if (groupId !== this.id) trySignal(pid, signal);
  }

  /** Returns whether the kernel has suspended all that `findParts` has found, or null if the system does not tell. */
  isSuspended(): boolean | null {
    const table = system.processes();
    const living = [...this.#parts.keys()].flatMap((pid) => table.status(pid) ?? []);
    return table.ids().length === 0 ? null : living.length > 0 && living.every(({ isSuspended }) => isSuspended);
  }

  /** Returns the remembered parts outside of the group whose ids have not gone to other processes. */
  #livingOutsiders(table: Pick<ProcessTable, 'status'> = system.processes()): readonly number[] {
    return [...this.#parts].flatMap(([pid, { groupId, startedAt }]) =>
      groupId !== this.id && table.status(pid)?.startedAt === startedAt ? pid : [],
    );
  }

  /** Call this before a signal that ends the instance: some children are known only by their parent. */
  rememberParts(): void {
    if (performance.now() - this.#partsFoundMs > partsFreshMs) this.findParts();
  }

  /** Suspends all processes of the instance, those that have left the group within this turn of the event loop. */
  pause(): void {
    this.#paused = true;
    this.#send('SIGSTOP');
    // The search must not delay the signals to the other targets of a fault.
    queueMicrotask(() => this.#pauseOutsiders());
  }

  #pauseOutsiders(): void {
    const told = new Set<number>();
    for (let round = 0; this.#paused && round < pauseRoundsMax; round++) {
      const fresh = this.findParts().filter((pid) => this.#parts.get(pid)?.groupId !== this.id && !told.has(pid));
      if (fresh.length === 0) return;
      this.signalParts('SIGSTOP');
      for (const pid of fresh) told.add(pid);
    }
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    // The children come first, or their parents could notice that they are suspended.
    for (const pid of this.#livingOutsiders().toReversed()) trySignal(pid, 'SIGCONT');
    this.#send('SIGCONT');
  }

  /** Calls `listener` when the leader has exited. During a stop, it also waits for the programs behind the leader. */
  onExit(listener: (exit: Exit) => void): void {
    this.leader.once('exit', (code, signal) => {
      this.#stop?.wake();
      if (this.#stop === null) listener({ code, signal });
      else
        void this.#stop.done.then(() => {
          // The shell of a simple command ends by our signal, whatever its program has done.
          const ofProgram = this.hasOneChild && signal !== null ? this.#stop?.childExit : null;
          listener(this.#stop?.isOverdue ? { code: null, signal: 'SIGKILL' } : (ofProgram ?? { code, signal }));
        });
    });
  }

  /** Sends the stop signal to each process once: programs first, then the readers of their output, then wrappers. */
  stop(signal: Signal, settings: StopSettings): void {
    if (signal === 'SIGKILL' || this.#origin === null) {
      this.signal(signal);
      return;
    }
    this.resume();
    if (!this.#isGone)
      this.#stop ??= new GroupStop({ pid: this.id, scope: 'group', signal, settings }, this.stopEvents);
    const pid = this.#outsideDaemon();
    if (pid === null) return;
    const name = nameOf(pid);
    const method = stopMethod(name, settings);
    const fallback = fallbackOf(name, method.signal ?? signal, signal, settings);
    if (fallback !== null) this.#daemonStop ??= new DaemonStop({ pid, name }, fallback, this.stopEvents);
    this.#sendToDaemon(method.signal ?? signal, method.signalChildren);
  }

  /** True if a web server gets its fast shutdown before the end of its grace period. */
  get isStopShortened(): boolean {
    return this.#stop?.isShortened === true || this.#daemonStop?.isShortened === true;
  }

  /** Ends the current grace period. Returns true if a stop is in progress, which then raises one of `stopEvents`. */
  expireGrace(): boolean {
    return [this.#stop?.expire(), this.#daemonStop?.expire()].includes(true);
  }

  /** Returns the processes that may still run: the daemon, the members of the group, and strays. */
  survivors(): readonly number[] {
    if (this.#origin === null) return [];
    const members = this.#isGone ? [] : groupMembers(this.id);
    return [...new Set([...(this.#daemon === null ? [] : [this.#daemon]), ...members, ...this.#strays])];
  }

  /** Sends a signal to all processes of the group at once. */
  signal(signal: Signal): void {
    const own = signal === 'SIGKILL' ? this.#groupOfProgram() : null;
    this.#send(signal);
    if (own !== null) trySignal(-own, signal);
    if (signal === 'SIGKILL') {
      this.#stop?.signal(signal);
      this.#daemonStop?.close('killed');
      if (!this.strayPolicy.areKept())
        this.#endStrays(
          this.#livingOutsiders().filter((pid) => this.#parts.get(pid)?.groupId !== own),
          signal,
        );
    }
    this.resume(); // a suspended process reacts to no signal but SIGKILL
  }

  /** Returns the group that the program behind the shell has made for itself, or null. It has not detached: the shell waits for it. */
  #groupOfProgram(): number | null {
    const pid = this.hasOneChild && this.#daemon === null && !this.#isGone ? this.programPid : this.id;
    return pid !== this.id && groupExists(pid) ? pid : null;
  }

  /** Sends a signal to the daemon or the leader alone, or to the program behind a leader that is a shell. */
  signalFirst(signal: Signal): void {
    if (this.#daemon !== null || !this.#isGone) for (const pid of receiversOf(this.pid, signal)) trySignal(pid, signal);
  }

  #send(signal: NodeJS.Signals): void {
    if (!this.#isGone) trySignal(-this.id, signal);
    this.#sendToDaemon(signal);
  }

  #sendToDaemon(signal: NodeJS.Signals, signalChildren = true): void {
    const daemon = this.#outsideDaemon();
    if (daemon !== null) trySignal(signalChildren && groupExists(daemon) ? -daemon : daemon, signal);
  }

  /** Returns the daemon, unless a signal to the group reaches it. */
  #outsideDaemon(): number | null {
    const daemon = this.#daemon;
    return daemon !== null && daemon !== this.id && system.status(daemon)?.groupId !== this.id ? daemon : null;
  }

  signalStrays(signal: Signal): void {
    this.#endStrays(this.#strays, signal);
  }

  #endStrays(pids: readonly number[], signal: Signal): void {
    if (pids.length > 0) this.strayPolicy.onEnding(pids.filter((pid) => pid !== this.#daemon));
    for (const pid of pids) trySignal(pid, signal);
  }

  /** Finds what is left of the instance with this tag. */
  async survey(scan: ProcessScan, tag: string): Promise<Leftovers> {
    const leftovers = await scan.leftovers({ groupId: this.id, tag, outputs: this.outputs });
    this.#strays = this.strayPolicy.areKept() ? [] : [...new Set([...leftovers.strays, ...this.#livingOutsiders()])];
    return { group: leftovers.group && !this.#isGone, strays: this.#strays };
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
