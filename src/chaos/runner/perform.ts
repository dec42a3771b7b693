/** Performs a scenario on a run that is open: starts everything, carries out the steps, heals, and judges. */

import { dirname, join } from 'node:path';
import { invariant } from '../../base/assert.ts';
import { pause } from '../../base/pause.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { firstCluster } from '../../run/first-cluster.ts';
import { programsFolder } from '../../run/programs.ts';
import { readinessNow, untilReady } from '../../run/ready.ts';
import type { Run } from '../../run/run.ts';
import { isRestore, leaderProblem, withClusters } from '../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../supervisor/observe/event-text.ts';
import { leaderless, type Observation } from '../../supervisor/observe/model.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { runClock } from '../clock.ts';
import {
  type CheckReport,
  type CheckResult,
  onClock,
  type ProcessOutput,
  type ScenarioResult,
  severest,
} from '../evidence/result.ts';
import type { RunningLoad } from '../load/etcd/api.ts';
import { startLoad } from '../load/etcd/start-load.ts';
import { clockMs, openRecording } from '../recording/recorder.ts';
import { holdMs } from '../scenario/ending.ts';
import type { Step } from '../scenario/scenario.ts';
import { scheduleOf } from '../scenario/schedule.ts';
import type { ReportedTopology } from '../topology.ts';
import { checkAnswers } from './answers.ts';
import { enableAuth } from './auth.ts';
import { Crashes } from './crashes.ts';
import { topologyOf } from './excuses.ts';
import { historyChecks } from './history-checks.ts';
import { inconclusive, judge } from './judge.ts';
import { LeaderChecks } from './leader-checks.ts';
import type { LogFiles } from './log-files.ts';
import { Probes } from './probes.ts';
import { checkRecovery } from './recovery.ts';
import type { ProgressListener } from './request.ts';
import { flagWords, programOf, type ScenarioRequest } from './request.ts';
import { folderOf, runOptionsOf } from './run-options.ts';
import { excuseWriteGap } from './stalls.ts';
import { StepContext } from './step-context.ts';
import { StepRunner } from './steps.ts';
import { unbuffering } from './unbuffered.ts';
import { startUserLoad } from './user-load.ts';
import { startWorkload } from './workload.ts';

/** How long the application may take until it answers as expected in the end. */
const answerMs = 10_000;
/** How long a command that checks the end may take. It may compare much data, but one that hangs must not hold up a CI system. */
const commandMs = 10 * 60_000;
/** A result has so many of the last lines of so many processes. The logs have the rest. */
const outputLines = 30;
const outputsMax = 3;

/** Resolves to the result, or to null if the user has interrupted it. */
export async function perform(
  run: Run,
  stateDir: string,
  logs: LogFiles,
  request: ScenarioRequest,
): Promise<ScenarioResult | null> {
  const { folder, program, interrupted } = request;
  const startMs = clockMs();
  const recording = await openRecording({ file: join(folder, 'recording.jsonl'), observer: run.observer, program });
  const progress: ProgressListener = {
    begin(text, line) {
      request.progress.begin(text, line);
      if (line > 0) recording.step({ text, line, outcome: null, detail: '' });
    },
    end(result) {
      request.progress.end(result);
      recording.step(result);
    },
    check: (result) => request.progress.check(result),
  };
  const performance = new ScenarioRun(run, stateDir, logs, { ...request, progress }, startMs);
  try {
    await performance.perform();
    return interrupted.aborted ? null : performance.result();
  } finally {
    await performance.close();
    await recording.close();
  }
}

class ScenarioRun {
  readonly #run: Run;
  readonly #request: ScenarioRequest;
  readonly #logs: LogFiles;
  readonly #startMs: number;
  readonly #context: StepContext;
  readonly #steps: StepRunner;
  readonly #crashes: Crashes;
  readonly #probes: Probes;
  readonly #checks: CheckResult[] = [];
  readonly #leaders: LeaderChecks;
  /** Ends the listening to events of the cluster. */
  readonly #leave: () => void;
  /** The process that has failed before it was ready, if any. */
  #unstarted: SupervisedProcess | undefined;
  /** A load of the user can only be ended. */
  #load: (Pick<RunningLoad, 'finish' | 'close'> & Partial<RunningLoad>) | null = null;
  /** The names of the members that the load uses. */
  #loaded: readonly string[] = [];
  /** How often the cluster was restored since the load began. */
  #restores = 0;
  /** Who called whom in a fair scenario, while the connections were still open. */
  #topology: ReportedTopology | null = null;

  constructor(run: Run, stateDir: string, logs: LogFiles, request: ScenarioRequest, startMs: number) {
    this.#run = run;
    this.#request = request;
    this.#logs = logs;
    this.#startMs = startMs;
    this.#crashes = new Crashes(run, logs);
    this.#context = new StepContext({
      run,
      stateDir,
      cwd: folderOf(request.scenario, request.file),
      logs: join(request.folder, 'logs'),
      interrupted: AbortSignal.any([request.interrupted, run.ending, this.#crashes.fatal]),
      isFair: request.scenario.isFair,
      failsFast: request.failsFast ?? false,
    });
    this.#steps = new StepRunner(this.#context, request.progress, (restore) => {
      const cluster = run.faults.faults().length === 0 ? 'whole' : 'broken';
      return this.#load?.restoring?.(cluster, restore) ?? restore();
    });
    this.#probes = new Probes(request.scenario.probes, this.#context, startMs);
    const unbuffered = request.scenario.probes.some(({ type }) => type === 'log') ? unbuffering(stateDir) : null;
    run.supervisor.instanceVariables = ({ name, env, endpoint }) => ({
      ...(endpoint === null && this.#probes.reads(name) && unbuffered?.(env)),
      ...this.#context.assertions.open(name),
    });
    this.#leaders = new LeaderChecks(run.observer, request.scenario.expect);
    this.#leave = run.observer.follow((event) => {
      if (this.#load !== null && isRestore(event)) this.#restores++;
      if (event.type === 'member-started') this.#load?.setEndpoints?.(this.#endpointsOfLoad());
    });
  }

  async perform(): Promise<void> {
    const { interrupted } = this.#request;
    // A step may wait for the effect of a command for long.
    const heal = () => void this.#run.faults.close();
    if (this.#run.remote !== null) interrupted.addEventListener('abort', heal);
    await this.#runSteps().finally(() => interrupted.removeEventListener('abort', heal));
    if (this.#request.scenario.isFair) this.#topology = topologyOf(this.#run);
    if (!interrupted.aborted) await this.#judgeOutput();
  }

  /** Judges what the processes have written. It stops them first, because they may hold something back until they end. */
  async #judgeOutput(): Promise<void> {
    const { assertions } = this.#context;
    const stopMs = clockMs();
    await this.#stop((one) => one === this.#run.application);
    // The others stay for now, so that these have no reason to complain.
    await this.#stop(({ spec }) => this.#probes.reads(spec.name));
    for (const check of this.#probes.judgeOutput(stopMs)) this.#check(check);
    assertions.read();
    await this.#stop(({ spec }) => assertions.tally.hasReported(spec.name));
    assertions.close();
    for (const check of assertions.tally.checks()) this.#check(check);
  }

  /** Stops the chosen processes, but no etcd. Resolves when all of their output has been read. */
  async #stop(isChosen: (process: SupervisedProcess) => boolean): Promise<void> {
    const { supervisor } = this.#run;
    const chosen = supervisor.processes.filter((one) => one.spec.endpoint === null && !one.over && isChosen(one));
    if (chosen.length === 0) return;
    const names = chosen.map(({ spec }) => spec.name);
    this.#request.progress.begin(`stop ${names.join(', ')}`, 0);
    await supervisor.execute({ command: 'stop', names });
  }

  async #runSteps(): Promise<void> {
    const { scenario, progress, interrupted } = this.#request;
    if (!(await this.#start()) || !(await this.#startLoad())) return;
    if (scenario.probes.length > 0) progress.begin('ask the probes for the first time', 0);
    await this.#probes.start();
    this.#leaders.start();
    this.#crashes.start();
    await this.#carryOut(scenario.steps);
    await this.#holdLastFault();
    progress.begin('heal', 0);
    const healed = await this.#steps.heal(interrupted);
    if (interrupted.aborted) return;
    if (this.#run.ending.aborted) return this.#check(inconclusive('cluster', 'somebody else has stopped the cluster'));
    if (!healed.ok) this.#check(inconclusive('heal', healed.error));
    await this.#judge();
    // This comes last, because a process may also crash while the cluster recovers, when clients connect again.
    await this.#checkCrashes();
  }

  async #holdLastFault(): Promise<void> {
    const { scenario, progress } = this.#request;
    const untimed = this.#run.faults.faults().flatMap(({ type, healsMs }) => (healsMs === null ? [type] : []));
    const ms = holdMs(scenario, untimed);
    if (ms === 0 || this.#steps.hasStopped) return;
    progress.begin(`keep the last fault for ${durationText(ms)}, so that the probes can notice it`, 0);
    await pause(ms, this.#context.interrupted);
  }

  /** Starts everything. Returns false if the steps cannot begin, after saying why. */
  async #start(): Promise<boolean> {
    const { interrupted } = this.#request;
    // Stopping the run ends every wait for its processes.
    const stop = () => this.#run.stop();
    interrupted.addEventListener('abort', stop);
    try {
      if (interrupted.aborted) return false;
      const ready = await this.#startCluster();
      const started = ready.ok && !this.#steps.hasStopped ? await this.#untilLed() : ready;
      if (interrupted.aborted) return false;
      if (!started.ok) this.#check(inconclusive('start', started.error));
      return started.ok && !this.#steps.hasStopped && (await this.#startApplication());
    } finally {
      interrupted.removeEventListener('abort', stop);
    }
  }

  /** Starts all processes but the application. Only the etcds and what they wait for start before authentication and the setup. */
  async #startCluster(): Promise<Result<void, string>> {
    const { scenario, progress } = this.#request;
    const { supervisor, application } = this.#run;
    const all = supervisor.processes.filter((one) => one !== application);
    progress.begin(this.#run.remote === null ? 'start the cluster' : 'reach the cluster', 0);
    const { auth } = scenario.cluster;
    if (scenario.setup.length === 0 && auth === null) {
      await this.#run.start(all);
      return this.#untilReady(all);
    }
    const etcds = all.filter(({ spec }) => spec.endpoint !== null);
    await this.#run.start(etcds);
    const ready = await this.#untilReady(all.filter((one) => one.starts > 0 || !one.over || etcds.includes(one)));
    if (!ready.ok) return ready;
    const secured = auth === null ? ready : await enableAuth(await firstCluster(this.#run), auth);
    if (!secured.ok) return secured;
    await this.#carryOut(scenario.setup);
    if (this.#steps.hasStopped) return ready;
    const others = all.filter((one) => one.starts === 0 && !one.dormant);
    const started = await supervisor.execute({ command: 'start', names: others.map(({ spec }) => spec.name) });
    return started.ok ? this.#untilReady(others) : started;
  }

  async #untilReady(processes: readonly SupervisedProcess[]): Promise<Result<void, string>> {
    const ready = await untilReady(this.#run, this.#request.scenario.cluster.readyWithinMs, processes);
    if (ready.ok) return ready;
    const { type, reason, words } = ready.error;
    if (type === 'late') return err(`${reason} (cluster.readyWithin sets the limit)`);
    const readiness = readinessNow(processes);
    if (readiness.type === 'failed') this.#unstarted = processes.find(({ spec }) => spec.name === readiness.name);
    return err(`${reason}${this.#folderHint()}${words === '' ? '' : `: ${words}`}`);
  }

  /** A process that does not find its files may expect to run in the folder of its Procfile, as commands run in that of the scenario. */
  #folderHint(): string {
    const { scenario, file, flags } = this.#request;
    const { procfile } = runOptionsOf(scenario, file, flags);
    const spec = this.#unstarted?.spec;
    if (procfile == null || spec?.endpoint !== null || spec.cwd !== process.cwd()) return '';
    return spec.cwd === dirname(procfile)
      ? ''
      : ` (it runs in ${spec.cwd}, not beside the Procfile; clusterctl.yaml can set its cwd)`;
  }

  /** Waits until the declared clusters have a leader, and one that runs elsewhere is whole. An etcd here has a leader when it is ready. */
  async #untilLed(): Promise<Result<void, string>> {
    const { observer, remote } = this.#run;
    if (observer.observation().clusters === undefined && remote === null) return ok(undefined);
    const { readyWithinMs } = this.#request.scenario.cluster;
    const problemOf = (now: Observation) => {
      const away = now.processes.find((one) => one.remote !== undefined && !one.ready);
      if (away === undefined) return leaderProblem(withClusters(now));
      return `${away.name} is not ready at ${away.member?.clientUrl}: ${away.member?.clientError ?? leaderless}`;
    };
    const led = await this.#context.until(readyWithinMs, problemOf);
    return led.ok ? led : err(`${led.error} (cluster.readyWithin sets the limit)`);
  }

  /** Returns false if the application does not become ready, after saying why. */
  async #startApplication(): Promise<boolean> {
    const { scenario, progress, interrupted } = this.#request;
    const { application } = this.#run;
    if (application === undefined || scenario.app === null) return true;
    const { ready: url, readyWithinMs } = scenario.app;
    progress.begin(url === null ? 'start the application' : `wait until ${url} answers`, 0);
    const started = await this.#run.supervisor.execute({ command: 'start', names: [application.spec.name] });
    if (started.ok && url === null) return true;
    const ready = await untilReady(this.#run, readyWithinMs, [application]);
    if (ready.ok || interrupted.aborted) return ready.ok;
    const { type, reason } = ready.error;
    await this.#checkCrashes();
    const detail = type === 'late' ? `${reason} (run.readyWithin sets the limit)` : reason;
    if (!this.#checks.some(({ kind }) => kind === 'application')) this.#check(inconclusive('application', detail));
    return false;
  }

  #carryOut(steps: readonly Step[]): Promise<void> {
    const now = this.#run.observer.observation();
    const { processes: members } = withClusters(now);
    const names = (members.length > 0 ? members : now.processes).map(({ name }) => name);
    return this.#steps.carryOut(scheduleOf({ steps }, this.#request.seed, names));
  }

  async #checkCrashes(): Promise<void> {
    for (const check of await this.#crashes.checks()) this.#check(check);
  }

  result(): ScenarioResult {
    const { scenario, file, seed, flags } = this.#request;
    const { results: steps } = this.#steps;
    const { processes } = this.#run.observer.observation();
    const version = processes.find(({ member }) => member?.version != null)?.member?.version ?? 'unknown';
    const outcome = severest([...steps, ...this.#checks].map((one) => one.outcome));
    return {
      version: 1,
      name: scenario.name,
      file,
      seed,
      outcome,
      startedAt: new Date(this.#startMs).toISOString(),
      startMs: this.#startMs,
      durationMs: clockMs() - this.#startMs,
      etcd: { program: programOf(this.#request), version },
      members: [...this.#context.members.keys()],
      steps,
      checks: this.#checks,
      probes: this.#probes.results,
      faults: this.#context.faults.periods,
      output: outcome === 'passed' ? [] : this.#output(),
      flags: flagWords(flags),
      ...(this.#topology !== null && { topology: this.#topology }),
    };
  }

  /** Returns the last lines of the processes that a check blames, of the application, and then of others that are no etcds. */
  #output(): readonly ProcessOutput[] {
    const { supervisor, application } = this.#run;
    const specs = supervisor.processes.map(({ spec }) => spec);
    const blamed = this.#checks.filter(({ kind, outcome }) => kind === 'process' && outcome !== 'passed');
    const names = new Set([
      ...(this.#unstarted === undefined ? [] : [this.#unstarted.spec.name]),
      ...blamed.flatMap(({ subject }) => subject ?? []),
      ...this.#context.assertions.tally.culprits,
      ...(application === undefined ? [] : [application.spec.name]),
      ...this.#probes.culprits,
      ...specs.filter(({ endpoint }) => endpoint === null).map(({ name }) => name),
    ]);
    return [...names]
      .map((name) => ({ name, lines: this.#logs.lastLines(name, outputLines) }))
      .filter(({ lines }) => lines.length > 0)
      .slice(0, outputsMax);
  }

  /** Stops the clients, the commands and the application, which may need the cluster to end in good order. */
  async close(): Promise<void> {
    this.#leave();
    this.#leaders.close();
    await this.#steps.close();
    await this.#probes.close();
    await this.#load?.close();
    const names = this.#run.application === undefined ? [] : [this.#run.application.spec.name];
    await Promise.all([this.#context.close(), this.#run.supervisor.execute({ command: 'stop', names })]);
  }

  #check(report: CheckReport): void {
    const result = judge(report);
    this.#checks.push(result);
    this.#request.progress.check(result);
  }

  /** Returns false if the load cannot start, after saying why. The usual load is left out if there is no etcd. */
  async #startLoad(): Promise<boolean> {
    const { scenario, seed, folder } = this.#request;
    const { load } = scenario;
    const history = join(folder, 'history.jsonl');
    if (load.type === 'none' || (load.type === 'plan' && this.#context.members.size === 0)) return true;
    if (load.type === 'command') {
      this.#load = startUserLoad(load.command, history, this.#context);
      return true;
    }
    if (load.type === 'workload') {
      this.#request.progress.begin('try the client without faults', 0);
      const started = await startWorkload({ plan: load.plan, seed, history }, this.#context);
      if (started.ok) this.#load = started.value;
      else if (!this.#request.interrupted.aborted) {
        this.#check(inconclusive('load', started.error));
        await this.#checkCrashes();
      }
      return started.ok;
    }
    const target = await firstCluster(this.#run);
    this.#loaded = [...this.#context.members].flatMap(([name, { url }]) =>
      target.endpoints.includes(url) ? [name] : [],
    );
    try {
      const program = join(programsFolder, 'load.js');
      const prefix = this.#run.remote?.prefix;
      invariant(prefix !== null, 'a load on a cluster that runs elsewhere has a prefix');
      this.#load = await startLoad({
        program,
        target: { ...target, ...(prefix !== undefined && { prefix }) },
        plan: load.plan,
        seed,
        history,
      });
      return true;
    } catch (error) {
      this.#check(inconclusive('load', messageOf(error)));
      return false;
    }
  }

  /** A member that starts may have replaced another one at a new address. */
  #endpointsOfLoad(): readonly string[] {
    return this.#loaded.flatMap((name) => this.#context.members.get(name)?.url ?? []);
  }

  async #judge(): Promise<void> {
    const { scenario, folder, progress } = this.#request;
    const { expect } = scenario;
    if (this.#request.failsFast && this.#context.interrupted.aborted) {
      for (const check of await this.#probes.judgeAnswers()) this.#check(check);
      return;
    }
    const watchers = { crashes: this.#crashes, probes: this.#probes, steps: this.#steps };
    this.#check(await checkRecovery(this.#request, this.#context, watchers));
    if (!this.#context.interrupted.aborted) {
      const nowMs = clockMs();
      const answers = await checkAnswers(expect, this.#context, nowMs + answerMs, nowMs + commandMs);
      for (const answer of answers) this.#check(answer);
    }
    // Probes end before the history is checked, because that keeps this thread busy and would look like an outage.
    if (scenario.probes.length > 0) progress.begin('ask the probes once more', 0);
    for (const check of await this.#probes.judgeAnswers()) this.#check(check);
    for (const check of this.#leaders.judge(this.#context.stalls)) this.#check(check);
    if (this.#load === null) return;
    if (this.#restores > (this.#load.restores ?? 0)) {
      const detail = 'the cluster was restored behind the back of the load: use the step fault: restore';
      return this.#check(inconclusive('load', detail));
    }
    progress.begin('read all keys once more, and check the history', 0);
    try {
      await this.#load.finish();
    } catch (error) {
      return this.#check(inconclusive('load', messageOf(error)));
    }
    const missed = this.#load.tally?.missed ?? 0;
    if (missed > 0) {
      const detail = `${missed} operations were not started, because too many others had no answer yet: lower the rates`;
      this.#check(inconclusive('load', detail));
    }
    const toRun = runClock(this.#startMs);
    for (const found of historyChecks(join(folder, 'history.jsonl'), expect))
      this.#check(excuseWriteGap(onClock(found, toRun), expect.writeGapMs, this.#context.stalls));
  }
}
