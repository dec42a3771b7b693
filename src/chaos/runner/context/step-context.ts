/** What the steps of a scenario act on: the cluster, and programs beside it. */

import { join } from 'node:path';
import type { QualifierCode, QualifierLevel } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { Scope } from '../../../base/shell/expand.ts';
import type { ShellPlace } from '../../../base/shell/shell.ts';
import type { MemberEndpoint } from '../../../etcd/member-endpoint.ts';
import { besideRunEnv, withVariables } from '../../../run/addresses/variables.ts';
import { relayedCommand } from '../../../run/faults/command-route.ts';
import type { Isolation } from '../../../run/isolation/isolation.ts';
import { followingEndpoints } from '../../../run/isolation/routing/etcdctl-env.ts';
import type { Run } from '../../../run/run.ts';
import { isMember, type Observation } from '../../../supervisor/observe/model.ts';
import { etcdHealth } from '../../../supervisor/ready/attempt.ts';
import type { Check } from '../../../supervisor/ready/check.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { AssertionFiles } from '../assertions/assertion-files.ts';
import { FaultWatch } from '../faults/fault-watch.ts';
import type { GapSource } from '../faults/heal-wait.ts';
import { pause, pollUntil } from '../waits.ts';
import { IdleGate } from './idle-gate.ts';
import { ListeningPorts } from './listening-ports.ts';
import { Program } from './program.ts';
import { Stalls } from './stalls.ts';

/** The timeout for member status requests. A paused or partitioned member does not respond. */
const pollTimeoutMs = 300;
const healthTimeoutMs = 2_000;
/** The longest time between two polls of the cluster. */
const pollMs = 250;
const baselineTimeoutMs = 10_000;
/** The grace period before a program is killed. */
const graceMs = 5_000;

export interface StepContextOptions {
  readonly run: Run;
  readonly clock: Clock;
  /** The folder of the run's clusters. */
  readonly stateDir: string;
  /** The folder in which programs of the user run: the scenario's folder. */
  readonly cwd: string;
  /** The folder for the output of these programs. */
  readonly logs: string;
  /** Aborted when the steps should stop. */
  readonly interrupted: AbortSignal;
  readonly scenario: Scenario;
  /** The context closes the watch. The default is a new watch. */
  readonly faults?: FaultWatch;
  /** Whether the first violation aborts `interrupted`. */
  readonly failsFast?: boolean;
  /** Returns the processes that have crashed for good. */
  readonly lost?: () => readonly string[];
  /** Keeps checks from the servers of development. Without the watch, all checks are attempted. */
  readonly calls?: Isolation['calls'];
  /**
   * Adds a qualifier to the run, and shows the qualifier at once. `line` is the line of the qualifier's cause in the
   * scenario, or 0 for all steps. The default of `level` is that of the code.
   */
  readonly qualify?: (code: QualifierCode, text: string, line?: number, level?: QualifierLevel) => void;
}

export class StepContext {
  readonly run: Run;
  readonly clock: Clock;
  readonly faults: FaultWatch;
  readonly stalls: Stalls;
  readonly idleGate: IdleGate;
  readonly ports: ListeningPorts;
  readonly assertions: AssertionFiles;
  readonly interrupted: AbortSignal;
  readonly isFair: boolean;
  readonly isFromSearch: boolean;
  /** Whether the scenario has `awaitEtcd`. Probes then get the time for a client's back-off after a long outage of etcd. */
  readonly awaitsEtcd?: boolean;
  /** The start of each polled probe's last attempt, by name. Null unless that attempt succeeded. */
  readonly goodMs = new Map<string, number | null>();
  /** The probes that have had no successful attempt yet, and have not failed. */
  readonly unprovenProbes = new Set<string>();
  /** The probes that have failed, and are still down long after their limit: by how long, and when they last failed. */
  readonly lostProbes = new Map<string, { readonly patienceMs: number; readonly failedMs: number }>();
  /** The probes that have failed since the last fault began, and have not stayed up since, with their `outage`. */
  readonly pendingProbes = new Map<string, { readonly limitMs: number; readonly isViolated: boolean }>();
  /** The probes with `put` whose attempt is under way, with their `outage`. Each attempt has another object. */
  readonly awaitedChanges = new Map<string, { readonly limitMs: number }>();
  /** By name: whether a probe that faults do not excuse any more has neither come back nor missed its limit yet. */
  readonly recoveringProbes = new Map<string, () => boolean>();
  /** The URL, port or command of each `expect` that a step has met, and the time of its good response. */
  readonly metExpectations: { readonly subject: string; readonly atMs: number }[] = [];
  /** When each step `wait: recovered` has passed. */
  readonly recoveriesMs: number[] = [];
  /** The checks for which a heal waits. */
  readonly gapSources: GapSource[] = [];
  /** The variables that describe the last action to commands and URLs. */
  actionVariables: Readonly<Record<string, string>> = {};
  readonly #violated = new AbortController();
  readonly #options: StepContextOptions;
  readonly #qualified = new Set<string>();
  readonly #programs = new Set<Program>();
  /** How many programs of each name there have been. */
  readonly #started = new Map<string, number>();

  constructor(options: StepContextOptions) {
    this.run = options.run;
    this.clock = options.clock;
    this.stalls = new Stalls(this.clock, () => options.run.awaitsCopy);
    this.idleGate = new IdleGate(this.clock);
    this.interrupted = AbortSignal.any([options.interrupted, this.#violated.signal]);
    this.ports = new ListeningPorts(
      options.run,
      options.cwd,
      options.scenario.cluster.readyWithinMs,
      this.interrupted,
      this.clock,
      (text) => this.qualify('slow-start', text),
    );
    this.isFair = options.scenario.isFair;
    this.isFromSearch = options.scenario.isFromSearch === true;
    this.awaitsEtcd = options.scenario.awaitEtcd !== undefined;
    this.faults = options.faults ?? new FaultWatch(options.run.observer, this.clock);
    this.assertions = new AssertionFiles(options.logs, this.clock, () => this.noteViolation());
    this.#options = options;
    this.stalls.start();
  }

  get failsFast(): boolean {
    return this.#options.failsFast === true;
  }

  /**
   * The members of any cluster that have crashed for good. The run has failed, and no wait for these members can
   * succeed.
   */
  get lostMembers(): readonly string[] {
    const lost = this.#options.lost?.() ?? [];
    if (lost.length === 0) return [];
    return this.run.observer
      .observation()
      .processes.flatMap((one) => (isMember(one) && lost.includes(one.name) ? one.name : []));
  }

  /** The same code, text and line count once, as in a repeated step. */
  qualify(code: QualifierCode, text: string, line?: number, level?: QualifierLevel): void {
    const key = JSON.stringify([code, text, line]);
    if (!this.#qualified.has(key)) this.#options.qualify?.(code, text, line, level);
    this.#qualified.add(key);
  }

  /**
   * Returns false, and ends the run, if an expanded check names a server of development. `name` says whose check this
   * is.
   */
  admits(check: Check, name = 'a check of the scenario'): boolean {
    return this.#options.calls?.admits(name, check, () => this.run.sharedEnvironment(this.#variables())) ?? true;
  }

  /** Call this as soon as a check is certain to fail. */
  noteViolation(): void {
    if (this.#options.failsFast) this.#violated.abort();
  }

  /** Where clients reach the members, by name. */
  get members(): ReadonlyMap<string, MemberEndpoint> {
    const all = this.run.everybody;
    return new Map(
      all.flatMap(({ spec: { name, endpoint } }) => (endpoint === null ? [] : [[name, endpoint] as const])),
    );
  }

  /** The prefix of the keys that checks write. Null if they may write none. */
  get prefix(): string | null {
    return this.run.remote === null ? '' : this.run.remote.prefix;
  }

  /** Replaces `$CLUSTERCTL_…` in an address, and `$PORT` with the port of the application. */
  expand(url: string): string {
    return withVariables(url, this.#variables());
  }

  /** Looks up a variable in the environment of the scenario's commands. */
  readonly variable: Scope = (name) => this.run.sharedEnvironment(this.#variables())[name];

  #variables(): Readonly<Record<string, string>> {
    const specs = this.run.everybody.map(({ spec }) => spec);
    const { stateDir } = this.#options;
    const user = process.env['ETCDCTL_USER'];
    const port = this.run.application?.spec.port ?? null;
    return {
      ...besideRunEnv(specs, stateDir),
      ...this.ports.variables,
      CLUSTERCTL_STATE_DIR: stateDir,
      ...this.actionVariables,
      // The login of the run wins over a login in `.env`, whose user the setup may have yet to add.
      ...(user !== undefined && { ETCDCTL_USER: user }),
      ...(port !== null && { PORT: String(port) }),
    };
  }

  /** Where programs of the user run, the folder for the programs' output, and the variables that the programs get. */
  get place() {
    return { cwd: this.#options.cwd, logs: this.#options.logs, variables: this.#variables() };
  }

  poll(): Promise<Observation> {
    return this.run.observer.poll(pollTimeoutMs);
  }

  /**
   * Like `until`, for a condition on roles. If the condition holds already, a fault does not wait for the health of all
   * members.
   */
  async untilRoles(
    withinMs: number,
    problemOf: (observation: Observation) => string | null,
  ): Promise<Result<void, string>> {
    const isMet = problemOf(await this.run.observer.pollRoles(pollTimeoutMs)) === null;
    return isMet ? ok(undefined) : this.until(withinMs, problemOf);
  }

  /** Gives the probes time for their first successful attempts. Only the first fault waits for these attempts. */
  async untilBaseline(): Promise<void> {
    const problemOf = () => (this.unprovenProbes.size === 0 ? null : 'a probe has no good answer yet');
    if (problemOf() !== null) await this.until(baselineTimeoutMs, problemOf);
    this.unprovenProbes.clear();
  }

  /**
   * Holds a fault whose time is over until the change that a probe has written under it has arrived, or is overdue. A
   * trial also holds it until each probe that has failed under it is steady or over its limit. Otherwise the heal would
   * end a failure before it counts. A fault whose `for` is below a probe's limit is short on purpose.
   *
   * Example: with a throttle of 5 s, the first write under a fault of 13 s comes after 5 s. Without the wait, a dead
   * watch would look like an outage of 8 s, and pass a limit of 10 s.
   */
  async untilProbesDecide(forMs = Number.POSITIVE_INFINITY): Promise<void> {
    const changes = [...this.awaitedChanges].filter(([, { limitMs }]) => limitMs < forMs);
    const areDecided = () =>
      changes.every(([name, change]) => this.awaitedChanges.get(name) !== change) &&
      (!this.isFromSearch ||
        this.pendingProbes.values().every(({ limitMs, isViolated }) => isViolated || limitMs >= forMs));
    await pollUntil(areDecided, { timeoutMs: Number.POSITIVE_INFINITY, signal: this.interrupted, clock: this.clock });
  }

  /** Polls the cluster until `problemOf` finds no problem. Fails with the last problem when the time is up. */
  async until(
    withinMs: number,
    problemOf: (observation: Observation) => string | null,
    signal = this.interrupted,
  ): Promise<Result<void, string>> {
    const { observer } = this.run;
    /** Null until the first poll has ended: `problemOf` must not see the state before the call. */
    let wake: (() => void) | null = null;
    // A poll costs every member some requests, so the next poll comes early only if the latest state looks promising.
    const leave = observer.subscribe(() => {
      if (wake !== null && problemOf(observer.observation()) === null) wake();
    });
    const poll = async () => {
      const problem = problemOf(await this.poll());
      return problem === null ? ok(undefined) : err(problem);
    };
    const untilNews = () =>
      new Promise<void>((resolve) => {
        wake = resolve;
        void pause(pollMs, signal, this.clock).then(resolve);
      });
    try {
      return await pollUntil(poll, { timeoutMs: withinMs, pause: untilNews, signal, clock: this.clock });
    } finally {
      leave();
    }
  }

  /** Resolves to the problem that a running but unready member reports, in brackets. Empty if there is none. */
  async memberTrouble(): Promise<string> {
    const unready = this.run.supervisor.processes.find(
      ({ spec, state, ready, paused }) => spec.endpoint !== null && state.type === 'running' && !ready && !paused,
    );
    if (unready?.spec.endpoint == null) return '';
    const health = await etcdHealth(unready.spec.endpoint, healthTimeoutMs);
    if (health.ok) return '';
    return health.error.includes('NOSPACE')
      ? ' (the cluster has the alarm NOSPACE and refuses writes: raise quota-backend-bytes in cluster.flags, or compact, defrag and run etcdctl alarm disarm)'
      : ` (${health.error})`;
  }

  /** Starts a program of the user. The program's log file gets this name, with a number if the name is taken. */
  start(command: string, name: string, env: EnvironmentVariables = {}): Program {
    const number = (this.#started.get(name) ?? 0) + 1;
    this.#started.set(name, number);
    return this.startAppending(command, `${name}${number === 1 ? '' : `-${number}`}`, env);
  }

  /**
   * Starts a program that appends its output to the log file of this name. It stops at its first failed command, unless
   * it has a `place` of its own: then it is the ready check of a process, and runs as it does for the supervisor.
   */
  startAppending(command: string, name: string, env: EnvironmentVariables = {}, place?: ShellPlace): Program {
    const { run, cwd, logs } = this.#options;
    const tag = run.supervisor.newTag();
    const base = place?.env ?? run.sharedEnvironment(this.#variables());
    const program = new Program(
      {
        command,
        cwd: place?.cwd ?? cwd,
        env: {
          ...base,
          ...this.assertions.open(name, tag),
          ...followingEndpoints(base, env),
        },
        log: join(logs, `${name}.log`),
        tag,
        stopsAtFailure: place === undefined,
        launcher: run.commandLauncher,
      },
      this.clock,
    );
    this.#programs.add(program);
    return program;
  }

  /** Resolves to a function that starts the command like `startAppending`, as this caller of the relay. */
  async relayed(command: string, name: string, caller: string): Promise<() => Program> {
    const { run, stateDir } = this.#options;
    const relayed = await relayedCommand(command, caller, run.sharedEnvironment(this.#variables()), stateDir, run);
    // A process that has chosen its own port does not listen behind its address in the relay.
    return () => this.startAppending(relayed.command, name, { ...relayed.env, ...this.ports.variables });
  }

  /** Stops a program, and resolves when all its processes have exited. */
  async end(program: Program): Promise<void> {
    await program.end(graceMs);
    this.assertions.finish(program.tag);
    this.#programs.delete(program);
  }

  /** Stops all programs. */
  async close(): Promise<void> {
    this.faults.close();
    this.stalls.close();
    this.assertions.close();
    await Promise.all([...this.#programs].map((program) => this.end(program)));
  }
}
