/** The newest instance of a process: starts its group, signals the group, and finds the processes that survive the group. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { listed } from '../../base/text/english.ts';
import { plainText } from '../../base/text/plain-text.ts';
import type { RequestScreen } from '../containers/owned-containers.ts';
import type { ProcessContainers } from '../containers/process-containers.ts';
import type { LogChannel } from '../output/log-mux.ts';
import { Daemon } from './daemon.ts';
import { GracePeriod } from './grace-period.ts';
import { type ProcessGroup, type Streams, startGroup, taggedEnvironment } from './group.ts';
import { InProcessGroup } from './in-process-group.ts';
import { nameOf } from './inspect.ts';
import type { Effect, Exit, Input, Signal, State } from './machine.ts';
import { closeEnds } from './pipes.ts';
import type { ProcessTerminal } from './process-terminal.ts';
import type { ProcessScan } from './scan.ts';
import { hasDaemon, type ProcessSpec } from './spec.ts';

export interface ProcessEvents {
  /** Returns why no instance may start now, or null. The start then fails with that reason. */
  startProblem?(spec: ProcessSpec): string | null;
  /** Returns where a path of the spec is now, if the path's folder has been renamed. */
  currentPath?(path: string): string;
  /** An instance is about to start. Returns the variables that the instance gets in addition to the variables of its spec. */
  onStarting(): EnvironmentVariables;
  /** The process has started as the leader of this group. `outputs` are as `outputsOf` returns them. */
  onStarted(groupId: number, outputs: readonly string[]): void;
  /** The main process has exited. Other processes of its group may still be alive. */
  onExited(exit: Exit): void;
  /** The process has left a daemon with this id behind. */
  onDaemon(pid: number): void;
  /** No process of the group, or no daemon with this id, is alive any more. */
  onGone(groupId: number): void;
  /**
   * All processes of the instance have exited, and their output has been read. `wanted`: the stop was requested.
   * `again`: the process will restart automatically.
   */
  onEnded(exit: Exit, wanted: boolean, again: boolean): void;
  /** The process's state, or whether the process is ready, may have changed. */
  onChanged(): void;
  /** Decides on each request of a client about a container. Without this callback, all requests pass. */
  readonly onContainerRequest?: RequestScreen;
}

const straysNamedMax = 10;

type SignalEffect = Extract<Effect, { type: 'signal' }>;

interface Owner {
  readonly spec: ProcessSpec;
  readonly state: State;
  readonly containers: ProcessContainers;
  readonly terminal: ProcessTerminal;
}

interface InstanceTools {
  readonly tag: string;
  readonly log: LogChannel;
  readonly scan: ProcessScan;
  readonly events: ProcessEvents;
  readonly feed: (input: Input) => void;
  onLeaderOver(): void;
}

export class Instance {
  /** Null if the instance could not be started, and before the start. */
  group: ProcessGroup | null = null;
  /** Null unless the instance has a stop command or a pid file. */
  daemon: Daemon | null = null;
  /** Some of the instance's processes have survived SIGKILL. */
  isLeftBehind = false;
  readonly grace: GracePeriod;
  readonly #owner: Owner;
  readonly #tools: InstanceTools;
  /** `group`, until the exit of its leader is known. */
  #led: ProcessGroup | null = null;

  constructor(owner: Owner, tools: InstanceTools) {
    this.#owner = owner;
    this.#tools = tools;
    this.grace = new GracePeriod(tools.log);
  }

  /** Signals only the program or its daemon, while the program or the daemon runs. */
  forward(signal: Signal): void {
    this.#led?.signalFirst(signal);
  }

  /** Returns the instance's environment, or null if the instance cannot be started. `onGroup` is called before the instance's exit can be noticed. */
  start(
    variables: EnvironmentVariables,
    streams: Streams,
    onGroup: (group: ProcessGroup, env: EnvironmentVariables) => void,
  ): EnvironmentVariables | null {
    const { spec, containers, terminal } = this.#owner;
    const { tag, log, events, feed } = this.#tools;
    this.isLeftBehind = false;
    this.grace.forget();
    const { inProcess, adminSocket, observeContainers = true } = spec;
    const env = taggedEnvironment({ ...spec.env, ...variables, ...events.onStarting() }, tag);
    const stalePidFile = Daemon.stampOf(spec);
    this.daemon = null;
    const onFailure = (exit: Exit) => feed({ type: 'exited', exit });
    const failure = events.startProblem?.(spec) ?? null;
    if (failure !== null) {
      if ('pipes' in streams && streams.pipes !== null) closeEnds([...streams.pipes.ours, ...streams.pipes.theirs]);
      onFailure({ code: 127, signal: null, failure });
      return null;
    }
    const group =
      inProcess !== undefined
        ? new InProcessGroup(inProcess, spec.command, env)
        : startGroup(
            spec,
            containers.begin(env, observeContainers && adminSocket === null, spec.screensStops),
            streams,
            onFailure,
          );
    if (group === null) return null;
    this.group = group;
    this.#led = group;
    group.stopEvents = {
      onTurn: () => this.#led === group && this.grace.restart(),
      onFallback: (program, fallback) => this.grace.noteFallback(program, fallback),
      onEndedByFallback: (program, fallback) => this.grace.noteEndedByFallback(program, fallback),
      onOverdue: (pids) => this.#noteOverdue(pids),
      onStuck: () => this.#led === group && feed({ type: 'graceElapsed' }),
    };
    const named = new Set<number>();
    group.strayPolicy = {
      areKept: () => this.#owner.spec.keepDetached === true,
      onEnding: (pids) => {
        this.#noteStrays(pids.filter((pid) => !named.has(pid)));
        for (const pid of pids) named.add(pid);
      },
    };
    terminal.replace(group.terminal, group.leader);
    events.onStarted(group.id, group.outputs);
    const { stdout, stderr } = group.leader;
    if (stdout !== null) log.attach(stdout, 'stdout', group.id);
    if (stderr !== null) log.attach(stderr, 'stderr', group.id);
    onGroup(group, env);
    const onOver = (exit: Exit) => {
      if (this.#led !== group) return; // the group was given up long ago
      this.leaderOver(exit);
      feed({ type: 'exited', exit });
    };
    if (!hasDaemon(spec)) group.onExit(onOver);
    else
      this.daemon = new Daemon(
        { spec, env: containers.stopEnvironment(env), group, log, stalePidFile },
        { ...events, onOver },
      );
    return env;
  }

  signal(effect: SignalEffect): void {
    this.#signalContainers(effect);
    if (effect.target === 'strays') this.group?.signalStrays(effect.signal);
    else if (this.#led === null) this.group?.signal(effect.signal);
    else if (this.daemon === null) this.#led.stop(effect.signal, this.#owner.spec);
    else this.daemon.end(effect.signal);
  }

  /** A client passes the stop signal on to its containers. Containers that outlive the client are stopped like strays. */
  #signalContainers({ signal, target }: SignalEffect): void {
    const { owned } = this.#owner.containers;
    const { graceMs, isGraceChosen = false, stopSignal } = this.#owner.spec;
    const grace = { graceMs, isGraceChosen };
    if (signal === 'SIGKILL') owned?.kill();
    else if (target === 'strays') owned?.stop(grace);
    else {
      if (this.group?.paused) owned?.setPaused(false);
      owned?.expectStop({
        ...grace,
        signal,
        isSignalChosen: stopSignal !== null,
        note: (text) => this.#tools.log.note(text),
      });
    }
  }

  leaderOver(exit: Exit): void {
    this.daemon?.close();
    this.#led = null;
    this.#tools.onLeaderOver();
    // Processes that the leader leaves behind must not stay suspended, or they would miss the stop signal.
    if (this.group?.paused) this.#owner.containers.owned?.setPaused(false);
    this.#owner.containers.owned?.release();
    this.group?.resume();
    this.#tools.events.onExited(exit);
  }

  survey(): void {
    const found =
      this.group?.survey(this.#tools.scan, this.#tools.tag) ?? Promise.resolve({ group: false, strays: [] });
    void found.then(async ({ group, strays }) => {
      const { owned } = this.#owner.containers;
      const hasContainers = owned !== null && (await owned.survivors()).length > 0;
      const state = this.#owner.state;
      const isFirstAfterSuccess = state.type === 'sweeping' && !state.told && !state.graced && state.exit.code === 0;
      if (isFirstAfterSuccess && (group || strays.length > 0) && this.daemon === null)
        this.#tools.log.note(
          'terminating its remaining child processes; to keep a daemon, set pidFile or stop in clusterctl.yaml',
        );
      this.#tools.feed({ type: 'surveyed', group, strays: strays.length > 0 || hasContainers });
    });
  }

  graceElapsed(): void {
    if (this.#led?.expireGrace()) return;
    this.#noteOverdue(this.group?.survivors() ?? []);
    this.#tools.feed({ type: 'graceElapsed' });
  }

  /** One of the strays may be the browser that a development server has opened. */
  #noteStrays(pids: readonly number[]): void {
    if (pids.length === 0) return;
    const shown = pids.slice(0, straysNamedMax).map((pid) => `${plainText(nameOf(pid))} (process ${pid})`.trim());
    const more = pids.length > straysNamedMax ? [`${pids.length - straysNamedMax} more`] : [];
    this.#tools.log.note(
      `ending ${listed([...shown, ...more], 'and')}, which had left its process group: ` +
        'with keepDetached: true in clusterctl.yaml, start keeps such processes',
    );
  }

  #noteOverdue(pids: readonly number[]): void {
    this.grace.noteKill(this.#describe(), pids);
  }

  #describe(): string {
    const containers = this.#owner.containers.running.map(({ name }) => `container ${name}`);
    return [this.group?.describe() ?? 'it', ...containers].join(' and ');
  }

  abandon(): void {
    const reason = this.group?.isForeign() === true ? ': it belongs to another user' : '';
    this.#tools.log.note(`left behind: ${this.#describe()} survives SIGKILL${reason}`);
    this.isLeftBehind = true;
  }
}
