/**
 * The entry point of a run into everything that keeps a test from development. Every run has it: `start` records its data here, so that
 * later tests can recognize that data.
 */

import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Spec } from '../../supervisor/plan.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { ServiceMonitor } from '../../supervisor/services/monitor.ts';
import type { RunPlan } from '../project/plan.ts';
import type { Report } from '../report.ts';
import { PrivateFiles } from './files/private-files.ts';
import { sharesAllData } from './policy/consent.ts';
import { type GuardedRun, type Links, PrivateServers } from './private-servers.ts';
import { CallWatch, type WatchedCallers } from './routing/call-watch.ts';
import { MovedPorts } from './routing/moved-ports.ts';
import { PortCollisions } from './routing/port-collisions.ts';
import { bypassesCluster, callerEnv, commandEnv, withTestEnv } from './routing/test-env.ts';
import { SharingCheck } from './sharing-check.ts';

export interface AttachedRun extends Omit<GuardedRun, 'copyText'>, Pick<WatchedCallers, 'calls'> {
  /** Passes on the output of the processes until the run ends. */
  listen(onOutput: (name: string, block: Buffer) => void): void;
  /** Ends the run, because one of its processes would share data or a port with development. */
  refuse(reason: string): void;
  isRefused(): boolean;
  onExit(listener: (name: string) => void): void;
}

export interface IsolationResources extends Links {
  /** A private folder of the run. Without it, calls of etcd are not observed. */
  readonly requestFolder: string | null;
  readonly services: ServiceMonitor;
}

interface Planned {
  readonly spec: Spec;
  readonly process: ProcessSpec;
}

export class Isolation {
  readonly servers: PrivateServers;
  readonly sharing: SharingCheck;
  /** Notices calls to the development copies of a test's entries, once `watchDevelopment` has been called. */
  readonly calls: CallWatch;
  readonly #plan: RunPlan;
  readonly #files: PrivateFiles;
  readonly #ports: MovedPorts;
  readonly #collisions: PortCollisions;
  #run: AttachedRun | null = null;

  private constructor(
    plan: RunPlan,
    servers: PrivateServers,
    { requestFolder, services }: IsolationResources,
    report: Report,
  ) {
    [this.#plan, this.servers] = [plan, servers];
    this.sharing = new SharingCheck(plan.options, requestFolder, services, report);
    this.#files = new PrivateFiles(plan.options, report);
    this.#ports = new MovedPorts(report);
    this.#collisions = new PortCollisions(plan.options, report);
    this.calls = new CallWatch(this.sharing.copies, {
      processes: () => this.#run?.processes() ?? [],
      services: () => services.declared,
      router: servers,
      calls: async () => this.#run?.calls() ?? [],
    });
  }

  /** Whether the calls of this plan's processes need verdicts. */
  static readonly guards = PrivateServers.guards;

  /** Call this before any process of the run can listen. */
  static async open(plan: RunPlan, resources: IsolationResources, report: Report): Promise<Isolation> {
    return new Isolation(plan, await PrivateServers.open(plan, resources, report), resources, report);
  }

  attach(run: AttachedRun): void {
    this.#run = run;
    this.sharing.onRefused = run.refuse;
    this.servers.attach({ ...run, copyText: (caller, port) => this.calls.copyText(caller, port) });
    this.#files.attach(run.ownFolder);
    if (this.#collisions.isWatching) run.listen((name, block) => this.#collisions.readOutput(name, block));
    run.onExit((name) => this.#collisions.noteExit(name));
    if (this.servers.needsWatch) run.listen((name, block) => this.servers.readOutput(name, block));
  }

  /** Starts the private servers, and resolves to the specs with the ports that the test can have. */
  async provide(plan: RunPlan, specs: readonly Spec[]): Promise<Result<readonly Spec[], string>> {
    const moved = await this.#ports.move(specs, plan, this.sharing.copies);
    const provided = await this.servers.provide(plan, this.#ports.moves);
    return provided.ok ? ok(moved) : provided;
  }

  /** Resolves to whether the endpoints in its variables would lead this process past the test's cluster. */
  async bypassesCluster({ process, spec }: Planned, all: readonly ProcessSpec[], plan: RunPlan): Promise<boolean> {
    await this.sharing.probeDefaultPort();
    return bypassesCluster(process, spec, all, plan, this.sharing);
  }

  /** Resolves to the processes with the files and variables of a test, or to everything that the test must not share. */
  async admit<T extends Planned>(
    planned: readonly T[],
    starting: readonly Spec[],
    plan: RunPlan,
  ): Promise<Result<readonly T[], string>> {
    const { sharing } = this;
    await this.#files.provide(
      planned.map(({ process }) => process),
      plan,
      this.servers.copiesRows,
    );
    const prepared = planned.map((one) => ({ ...one, process: this.#ports.lead(this.#files.lead(one.process)) }));
    const all = prepared.map(({ process }) => process);
    const added = prepared.flatMap(({ spec, process }) => (starting.includes(spec) ? process : []));
    for (const spec of added) await this.#collisions.watch(spec, this.#ports.isMoved(spec.name), sharing.copies);
    const accepted: T[] = [];
    const refusals: string[] = [];
    await sharing.survey(all);
    for (const one of prepared) {
      const process = await sharing.admit(
        withTestEnv(one.process, one.spec, all, plan, sharing),
        starting.includes(one.spec),
      );
      if (process.ok) accepted.push({ ...one, process: process.value });
      else refusals.push(process.error);
    }
    return refusals.length === 0 ? ok(accepted) : err(refusals.join('\n'));
  }

  /**
   * Call this in a test. The test is refused if it reaches the development copy of one of its entries. No consent to shared data
   * lets a scenario go on, because its faults would miss that server. `env` is the environment of the test's commands; null leaves out the hints.
   */
  async watchDevelopment(kind: 'scenario' | 'test', env: EnvironmentVariables | null): Promise<void> {
    await this.sharing.advise(env);
    if (kind === 'scenario' || !sharesAllData())
      await this.calls.begin((text) => this.sharing.reportOnce(qualifier('reaches-development', text)));
  }

  /** Refuses a test that uses what is not its own. */
  async lookForHarm(ending: AbortSignal): Promise<void> {
    await Promise.all([this.calls.look(), this.servers.look()]);
    if (this.#run?.isRefused() === false) await this.#files.look(this.#run.processes(), ending);
    if (this.#run?.isRefused() === false) await this.sharing.lookForDatabases(this.#run.processes(), this.copiedPaths);
  }

  /** Returns `env`, changed so that etcdctl, clusterctl and the clients of private servers reach this run, which is a test. */
  commandEnvironment(env: EnvironmentVariables, role: 'test' | 'step' = 'step'): EnvironmentVariables {
    const led = { ...env, ...this.servers.variablesFor(env, role) };
    return commandEnv({ ...led, ...this.#files.variablesFor(led) }, this.#specs, this.#plan, this.sharing);
  }

  /** Returns the variables that do the same for the programs that a user of the library starts. */
  callerEnvironment(): Readonly<Record<string, string>> {
    return {
      ...this.servers.variablesFor(process.env, 'library'),
      ...this.#files.variablesFor(process.env),
      ...callerEnv(this.#specs, this.#plan, this.sharing),
    };
  }

  /** Returns the names of the variables in `env` that name a server or a file of which the test has its own. */
  replacedVariablesIn(env: EnvironmentVariables): readonly string[] {
    const replaced = { ...this.servers.replacedIn(env), ...this.#files.movedIn(env, process.cwd()) };
    return Object.keys(replaced).filter((name) => env[name] !== undefined);
  }

  /** The real paths of development's files and folders of which the test has copies. */
  get copiedPaths(): readonly string[] {
    return this.#files.originals;
  }

  /** Call this when the processes have ended. */
  async close(): Promise<void> {
    this.sharing.close();
    await Promise.all([this.servers.close(), this.#files.close(), this.#ports.close()]);
  }

  get #specs(): readonly ProcessSpec[] {
    return this.#run?.processes().map(({ spec }) => spec) ?? [];
  }
}
