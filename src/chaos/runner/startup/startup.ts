/** Starts the processes of a scenario in their order: etcds, the setup, other processes, and the application. */

import { dirname } from 'node:path';
import { err, ok, type Result } from '../../../base/result.ts';
import { clustersWithOwnAddresses } from '../../../run/addresses/own-addresses.ts';
import { firstCluster } from '../../../run/etcd/first-cluster.ts';
import { readinessNow, untilReady } from '../../../run/processes/ready.ts';
import type { Run } from '../../../run/run.ts';
import { leaderProblem, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { isMember, leaderless, type Observation } from '../../../supervisor/observe/model.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { CheckReport } from '../../result/result.ts';
import type { Step } from '../../scenario/scenario.ts';
import { CampaignLog } from '../clusters/no-leader.ts';
import type { StepContext } from '../context/step-context.ts';
import { inconclusive } from '../judge.ts';
import { runOptionsOf } from '../options/run-options.ts';
import type { ScenarioRequest } from '../request.ts';
import { pollUntil } from '../waits.ts';
import { enableAuth } from './auth.ts';
import { unmatchedGraceMs, unmatchedRolesText } from './unmatched-roles.ts';

interface Setup {
  run(steps: readonly Step[]): Promise<void>;
  awaitAimedKills(): Promise<void>;
  hasFailed(): boolean;
}

export class Startup {
  /** The process that failed before it was ready, if any. */
  failedProcess: SupervisedProcess | undefined;
  /** The declared cluster that has got no leader, if any. */
  unled: CampaignLog | undefined;
  #wasInterrupted = false;
  readonly #killsInFirstPass: string[] = [];
  readonly #run: Run;
  readonly #request: ScenarioRequest;
  readonly #context: StepContext;
  readonly #setup: Setup;
  readonly #tlsRestarts = new Map<SupervisedProcess, Promise<boolean>>();

  constructor(request: ScenarioRequest, context: StepContext, setup: Setup) {
    this.#run = context.run;
    this.#request = request;
    this.#context = context;
    this.#setup = setup;
  }

  /** Whether a kill has interrupted the first start of a process. A failure to start is then a failure to recover. */
  get wasInterrupted(): boolean {
    return this.#wasInterrupted || this.#killsInFirstPass.some((id) => this.#run.faults.firingOf(id) !== undefined);
  }

  /**
   * After a failed start: returns the declared cluster that its own addresses may have kept from forming, if any. Such
   * a cluster has no leader, a member is not ready, or a task that depends on a member, such as a join, has not
   * finished.
   */
  unformedCluster(): string | undefined {
    const now = this.#run.observer.observation();
    const { processes } = this.#run.supervisor;
    return clustersWithOwnAddresses(this.#run).find((cluster) => {
      const members = processes.filter(({ spec, starts }) => spec.participant.cluster === cluster && starts > 0);
      const isMemberName = (name: string) => members.some(({ spec }) => spec.name === name);
      const tasks = processes.filter(({ spec }) => spec.ready.type === 'finished' && spec.dependsOn.some(isMemberName));
      const needed = [...members, ...tasks];
      if (members.length === 0) return false;

      // A process that exits before any connection to a member has a problem of its own, such as a wrong command.
      if (this.failedProcess !== undefined)
        return needed.includes(this.failedProcess) && now.calls?.some(({ server }) => isMemberName(server));
      return readinessNow(needed).type !== 'ready' || leaderProblem(withClusters(now, [cluster])) !== null;
    });
  }

  /** Resolves to what has not started, or to null. Stops early, with null, after an interrupt or a failed setup. */
  async start(): Promise<CheckReport | null> {
    const { interrupted } = this.#request;
    // Stopping the run ends every wait for its processes.
    const stop = () => this.#run.stop();
    interrupted.addEventListener('abort', stop);
    try {
      if (interrupted.aborted) return null;
      const ready = await this.#startCluster();
      const started = ready.ok && !this.#setup.hasFailed() ? await this.#untilLed() : ready;
      if (interrupted.aborted) return null;
      if (!started.ok) return inconclusive('start', started.error);
      return this.#setup.hasFailed() ? null : await this.#startApplication();
    } finally {
      interrupted.removeEventListener('abort', stop);
    }
  }

  /**
   * Call this when the first instance of a process has exited. If the relay has declined the TLS that the process
   * requires, and no fault has been injected, this method starts the process again and resolves to true. Never rejects.
   */
  restartWithTls(process: SupervisedProcess): Promise<boolean> {
    return this.#tlsRestarts.getOrInsertComputed(process, () => this.#restartIfDeclined(process));
  }

  async #restartIfDeclined(process: SupervisedProcess): Promise<boolean> {
    const [{ relay, supervisor }, { name }] = [this.#run, process.spec];
    const recordsWrites = this.#request.scenario.actions.some(({ atomic }) => atomic);
    if (relay === null || !recordsWrites || this.#context.faults.periods.length > 0) return false;
    // A failure of the relay is reported by the next step that needs the relay.
    const fallbacks = await relay.calls.tlsFallbacks().catch(() => []);
    if (!fallbacks.some(({ caller }) => caller === name)) return false;
    await supervisor.execute({ command: 'start', names: [name] });
    return process.starts > 1;
  }

  /**
   * Starts all processes but the application. Only the etcds and what the etcds wait for start before authentication
   * and the setup.
   */
  async #startCluster(): Promise<Result<void, string>> {
    const { scenario, progress } = this.#request;
    const { supervisor, application } = this.#run;
    const all = supervisor.processes.filter((candidate) => candidate !== application);
    progress.begin(this.#run.remote === null ? 'start the cluster' : 'reach the cluster', 0);
    const { auth } = scenario.cluster;
    if (scenario.setup.length === 0 && auth === null) {
      await this.#run.start(all);
      return this.#untilReady(all);
    }
    const etcds = all.filter(({ spec }) => spec.endpoint !== null);
    const early = scenario.setup.filter(isAimedAtStart);
    const later = scenario.setup.filter((step) => !early.includes(step));
    await this.#run.start(early.length === 0 ? etcds : []);
    if (early.length > 0) {
      await this.#setup.run(early);
      if (this.#setup.hasFailed()) return ok(undefined);
      const started = await this.#startNew(etcds);
      if (!started.ok || this.#setup.hasFailed()) return started;
    }
    const ready = await this.#untilReady(
      all.filter((candidate) => candidate.starts > 0 || !candidate.isDown || etcds.includes(candidate)),
    );
    if (!ready.ok) return ready;
    const secured = auth === null ? ready : await enableAuth(await firstCluster(this.#run), auth);
    if (!secured.ok) return secured;
    await this.#setup.run(later);
    if (this.#setup.hasFailed()) return ready;
    const others = all.filter((candidate) => candidate.starts === 0 && !candidate.dormant);
    const started = await this.#startNew(others);
    return started.ok && !this.#setup.hasFailed() ? this.#untilReady(others) : started;
  }

  /**
   * Starts the processes that have never run. If a kill is aimed at the start of such a process, waits for the kill and
   * heals the kill.
   */
  async #startNew(processes: readonly SupervisedProcess[]): Promise<Result<void, string>> {
    const { supervisor, faults } = this.#run;
    const names = processes.flatMap(({ starts, dormant, spec }) => (starts === 0 && !dormant ? spec.name : []));
    if (names.length === 0) return ok(undefined);
    const ids = faults
      .faults()
      .filter(
        ({ type, effectiveMs, targets }) =>
          type === 'kill' && effectiveMs === null && targets.some((name) => names.includes(name)),
      )
      .map(({ id }) => id);
    const starting = supervisor.execute({ command: 'start', names });
    if (ids.length === 0) return starting.then((started) => (started.ok ? ok(undefined) : started));
    if (await this.#leavesKillsToLoad(ids, processes)) {
      this.#killsInFirstPass.push(...ids);
      return starting.then((started) => (started.ok ? ok(undefined) : started));
    }
    await this.#setup.awaitAimedKills();
    this.#wasInterrupted = !this.#setup.hasFailed();
    const healed = await faults.execute({ type: 'heal', ids });
    await starting;
    // Processes that waited for the killed process may have given up.
    return healed.ok ? this.#startNew(processes) : healed;
  }

  /** Resolves to true if the processes become ready before the kills, whose calls only a workload can then cause. */
  async #leavesKillsToLoad(ids: readonly string[], processes: readonly SupervisedProcess[]): Promise<boolean> {
    const { load, setup, cluster } = this.#request.scenario;
    const healThemselves = setup.filter(isAimedAtStart).every(({ action }) => action.type === 'fault' && action.time);
    const haveChecks = processes.every(({ spec }) => spec.data === undefined || spec.ready.type !== 'started');
    if (load.type !== 'workload' || !healThemselves || !haveChecks) return false;
    const hasFired = () => ids.some((id) => this.#run.faults.firingOf(id) !== undefined);
    const areReady = () => processes.every(({ starts }) => starts > 0) && readinessNow(processes).type === 'ready';
    const { clock, interrupted: signal } = this.#context;
    await pollUntil(() => hasFired() || areReady(), { timeoutMs: cluster.readyWithinMs, signal, clock });
    return !hasFired() && areReady();
  }

  async #untilReady(processes: readonly SupervisedProcess[]): Promise<Result<void, string>> {
    const ready = await untilReady(this.#run, this.#request.scenario.cluster.readyWithinMs, processes);
    if (ready.ok) return ready;
    const { type, reason, words } = ready.error;
    if (type === 'late') return err(`${reason} (cluster.readyWithin sets the limit)`);
    const readiness = readinessNow(processes);
    const failed = processes.find(({ spec }) => readiness.type === 'failed' && spec.name === readiness.name);
    if (failed?.starts === 1 && (await this.restartWithTls(failed))) return this.#untilReady(processes);
    this.failedProcess = failed;
    return err(`${reason}${this.#folderHint()}${words === '' ? '' : `: ${words}`}`);
  }

  /**
   * A process that does not find its files may expect to run in the folder of its Procfile, as commands run in the
   * folder of the scenario.
   */
  #folderHint(): string {
    const { scenario, file, flags } = this.#request;
    const { procfile } = runOptionsOf(scenario, file, flags);
    const spec = this.failedProcess?.spec;
    if (procfile == null || spec?.endpoint !== null || spec.cwd !== process.cwd()) return '';
    return spec.cwd === dirname(procfile)
      ? ''
      : ` (it runs in ${spec.cwd}, not beside the Procfile; clusterctl.yaml can set its cwd)`;
  }

  /**
   * Waits until the declared clusters have a leader, and a cluster that runs elsewhere is whole. An etcd here has a
   * leader when it is ready.
   */
  async #untilLed(): Promise<Result<void, string>> {
    const { observer, remote } = this.#run;
    if (observer.observation().clusters === undefined && remote === null) return ok(undefined);
    const { readyWithinMs } = this.#request.scenario.cluster;
    const campaigns = new Map<string, CampaignLog>();
    const problemOf = (now: Observation) => {
      for (const { name } of now.clusters ?? []) {
        const log = campaigns.getOrInsertComputed(name, () => new CampaignLog());
        log.note(withClusters(now, [name]).processes.filter(isMember));
      }
      const away = now.processes.find((candidate) => candidate.remote !== undefined && !candidate.ready);
      if (away === undefined) return leaderProblem(withClusters(now));
      return `${away.name} is not ready at ${away.member?.clientUrl}: ${away.member?.clientError ?? leaderless}`;
    };
    const hint = this.#context.clock.after(Math.min(unmatchedGraceMs, readyWithinMs / 2), () => this.#hintAtPatterns());
    const led = await this.#context.until(readyWithinMs, problemOf).finally(() => hint.cancel());
    if (!led.ok)
      this.unled = campaigns.get(observer.observation().clusters?.find(({ leader }) => leader === null)?.name ?? '');
    return led.ok ? led : err(`${led.error} (cluster.readyWithin sets the limit)`);
  }

  #hintAtPatterns(): void {
    const { observer } = this.#run;
    for (const { name, leader } of observer.observation().clusters ?? []) {
      const text = leader === null ? unmatchedRolesText(name, observer.unmatchedResponses(name)) : null;
      if (text !== null) this.#context.qualify('unmatched-role', `${name} has no leader yet, and ${text}`);
    }
  }

  async #startApplication(): Promise<CheckReport | null> {
    const { scenario, progress } = this.#request;
    const { application } = this.#run;
    if (application === undefined || scenario.app === null) return null;
    const { ready: check, readyWithinMs } = scenario.app;
    progress.begin(check === null ? 'start the application' : 'wait until the application is ready', 0);
    const started = await this.#run.supervisor.execute({ command: 'start', names: [application.spec.name] });
    if (started.ok && check === null) return null;
    const ready = await untilReady(this.#run, readyWithinMs, [application]);
    if (ready.ok) return null;
    const { type, reason } = ready.error;
    const detail = type === 'late' ? `${reason} (run.readyWithin sets the limit)` : reason;
    return inconclusive('application', detail);
  }
}

/** Such a step of the setup runs even before the etcds start. */
function isAimedAtStart({ action }: Step): boolean {
  return action.type === 'fault' && action.command.type === 'kill' && action.command.before?.during === 'start';
}
