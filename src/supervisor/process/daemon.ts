/**
 * Tracks an instance that has a pid file or a stop command. The instance's command may be only a launcher, which exits with 0 and
 * leaves a daemon. The instance then lasts until the process in the pid file exits or, without a pid file, until the
 * stop command exits.
 */

import { statSync } from 'node:fs';
import { within } from '../../base/async/within.ts';
import { type Shell, type ShellPlace, standBy } from '../../base/shell/shell.ts';
import type { LogChannel } from '../output/log-mux.ts';
import { readIfThere } from '../small-files.ts';
import { isAlive } from './alive.ts';
import { type ProcessGroup, startGroup } from './group.ts';
import { describeExit, type Exit, type Signal } from './machine.ts';
import type { ProcessSpec } from './spec.ts';

/** The polling intervals for a running daemon, and for a daemon that is starting or stopping. */
const pollMs = { steady: 200, changing: 20 };
/** A daemon that has not written its pid file this long after its launcher has exited counts as failed. */
const pidFileMs = 10_000;
/** How long a killed instance waits for its stop command, which keeps running after the timeout. */
const lastStopMs = 1_000;

export interface DaemonInstance {
  readonly spec: ProcessSpec;
  /** The environment of the stop command, with the tag of the instance. */
  readonly env: ProcessSpec['env'];
  readonly group: ProcessGroup;
  readonly log: LogChannel;
  /** What `stampOf` has returned before the start. */
  readonly stalePidFile: string;
}

export interface DaemonEvents {
  /** Returns where a path of the spec is now, if the path's folder has been renamed. */
  currentPath?(path: string): string;
  onDaemon(pid: number): void;
  /** This group or daemon id no longer belongs to the instance. */
  onGone(id: number): void;
  onChanged(): void;
  /** The instance has ended. `close` must follow. */
  onOver(exit: Exit): void;
}

/** In a test, a stop command is kept from outside servers like a ready check. */
function stopPlace({ cwd, env, readyEnv, checkLauncher: launcher }: ProcessSpec): ShellPlace {
  return { cwd, env: launcher === undefined ? env : { ...env, ...readyEnv }, launcher };
}

export class Daemon {
  readonly #instance: DaemonInstance;
  readonly #events: DaemonEvents;
  /** Runs the stop command if the supervisor is killed. The shell has no tag, or the guard would kill the shell too. */
  readonly #standby: Shell | null;
  /** How the launcher exited, and when, on the clock of `performance.now`. */
  #launcher: { readonly exit: Exit; readonly atMs: number } | null = null;
  #pid: number | null = null;
  /** The last signal that the instance was to get. */
  #told: Signal | null = null;
  #stop: 'unused' | 'running' | 'done' | 'failed' = 'unused';
  #isStopWithheld = false;
  #isLost = false;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;
  /** Resolves when the next instance may start. */
  closed: Promise<unknown> = Promise.resolve();

  /** Returns a stamp that changes whenever the pid file is written. A stale file may name an unrelated process. */
  static stampOf({ pidFile }: ProcessSpec): string {
    try {
      const stat = pidFile ? statSync(pidFile, { bigint: true }) : null;
      return stat === null ? '' : `${stat.ino} ${stat.ctimeNs}`;
    } catch {
      return '';
    }
  }

  constructor(instance: DaemonInstance, events: DaemonEvents) {
    const { stop } = instance.spec;
    this.#instance = instance;
    this.#events = events;
    this.#standby = stop === undefined ? null : standBy(stop, 'clusterctl-stop', stopPlace(instance.spec));
    instance.group.onExit((exit) => {
      this.#launcher = { exit, atMs: performance.now() };
      this.#look();
      events.onChanged();
    });
    this.#timer = setTimeout(() => this.#look(), pollMs.changing);
  }

  /** True while there is to be a pid file, but the file names no living process yet. */
  get lacksPid(): boolean {
    return this.#instance.spec.pidFile !== undefined && this.#pid === null;
  }

  get hasLaunched(): boolean {
    return this.#launcher?.exit.code === 0 && !this.lacksPid;
  }

  /** Runs the stop command. Sends the signal instead if there is no stop command, if the command fails, or for SIGKILL. */
  end(signal: Signal): void {
    const { stop = null } = this.#instance.spec;
    this.#told = signal;
    if (stop === null || this.#isStopWithheld || signal === 'SIGKILL')
      this.#instance.group.stop(signal, this.#instance.spec);
    else this.#runStop(stop, signal);
    this.#lookIn(0);
  }

  /** The stop command will not run for this instance, not even if the supervisor is killed. */
  withholdStop(): void {
    this.#isStopWithheld = true;
    this.#standby?.child.stdin?.end('\n');
  }

  /** Call this when the instance is over. Without a pid, only the stop command can end a killed or lost daemon. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    const standby = this.#isStopWithheld ? null : this.#standby;
    const isNeeded = this.#pid === null && this.#stop === 'unused' && (this.#told === 'SIGKILL' || this.#isLost);
    if (standby !== null && isNeeded) this.closed = within(standby.exited, lastStopMs);
    standby?.child.stdin?.end(isNeeded ? '' : '\n');
    const { group } = this.#instance;
    group.follow(null);
    if (this.#pid !== null && this.#pid !== group.id) this.#events.onGone(this.#pid);
    if (this.#stop === 'done') group.signal('SIGTERM'); // what is left of the group has had no signal yet
  }

  #runStop(command: string, signal: Signal): void {
    const { spec, group, log } = this.#instance;
    const ended = (exit: Exit) => {
      if (this.#isClosed) return;
      this.#stop = exit.code === 0 ? 'done' : 'failed';
      if (exit.code !== 0) {
        log.note(`the stop command has failed (${describeExit(exit)}): sending ${signal}`);
        group.stop(signal, spec);
      }
      this.#lookIn(0);
    };
    this.#stop = 'running';
    group.resume();
    // At the old path, the command could stop the server of another checkout.
    const cwd = this.#events.currentPath?.(spec.cwd) ?? spec.cwd;
    const { env, launcher: wrapper = [] } = stopPlace({ ...spec, env: this.#instance.env });
    const stopper = startGroup({ command, cwd, wrapper }, env, { pipes: null }, ended);
    if (stopper === null) return;
    const { leader, id } = stopper;
    if (leader.stdout !== null) log.attach(leader.stdout, 'stdout', id);
    if (leader.stderr !== null) log.attach(leader.stderr, 'stderr', id);
    leader.once('exit', (code, by) => ended({ code, signal: by }));
  }

  #lookIn(delayMs: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => this.#look(), delayMs);
  }

  #look(): void {
    if (this.#isClosed) return;
    const { group } = this.#instance;
    if (this.lacksPid) this.#readPid();
    if (this.#launcher !== null && group.forgetIfEmpty()) this.#events.onGone(group.id);
    const exit = this.#exit();
    if (exit !== null) this.#events.onOver(exit);
    else this.#lookIn(this.#told !== null || this.lacksPid ? pollMs.changing : pollMs.steady);
  }

  #readPid(): void {
    const { spec, group, stalePidFile } = this.#instance;
    if (Daemon.stampOf(spec) === stalePidFile) return;
    // PostgreSQL writes more lines after the first.
    const pid = Number(/^\s*(\d{1,9})(?:\s|$)/.exec(readIfThere(this.#instance.spec.pidFile ?? ''))?.[1] ?? 0);
    if (pid <= 1 || pid === process.pid || !isAlive(pid)) return;
    this.#pid = pid;
    if (pid !== group.id) {
      group.follow(pid);
      this.#events.onDaemon(pid);
      // The daemon has missed the signal.
      if (this.#told !== null && this.#stop !== 'running' && this.#stop !== 'done') group.stop(this.#told, spec);
    }
    this.#events.onChanged();
  }

  /** Returns the instance's exit, or null. A daemon's exit code is unknown, so an unexpected exit counts as 1. */
  #exit(): Exit | null {
    const { group, log } = this.#instance;
    const isKilled = this.#told === 'SIGKILL';
    if (this.#launcher === null || (this.#stop === 'running' && !isKilled)) return null;
    const { exit, atMs } = this.#launcher;
    if (this.#pid === group.id || (this.#pid === null && exit.code !== 0)) return exit;
    if (this.#pid !== null && isAlive(this.#pid)) return null;
    if (isKilled) return { code: null, signal: 'SIGKILL' };
    if (!this.lacksPid && this.#told !== null) return exit;
    if (this.#pid !== null) log.note(`its daemon (process ${this.#pid}) has ended, which counts as a failure`);
    else if (this.lacksPid && performance.now() - atMs > pidFileMs) {
      this.#isLost = true;
      log.note(
        `no daemon wrote its process id to ${this.#instance.spec.pidFile} within ${pidFileMs / 1000} s: check pidFile`,
      );
    } else return this.#stop === 'done' ? exit : null;
    return { code: 1, signal: null };
  }
}
