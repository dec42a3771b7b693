/** Performs a scenario on a run that is open: starts everything, carries out the steps, heals, and judges. */

import { join } from 'node:path';
import { asHint, qualifier, rowOf } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import type { Clock } from '../../base/ports.ts';
import type { EtcdUse } from '../../faults/model/etcd-use.ts';
import { meshOf, namesOf } from '../../faults/model/link-resolver.ts';
import { realAddressProblem } from '../../faults/planning/dry-run.ts';
import { clustersWithOwnAddresses } from '../../run/addresses/own-addresses.ts';
import { keepsNoConnection } from '../../run/isolation/files/frameworks/django.ts';
import type { Run } from '../../run/run.ts';
import { openFilesOf } from '../../run/state/open-files.ts';
import { withClusters } from '../../supervisor/observe/cluster-progress.ts';
import { durationText, ineffectiveWarnings } from '../../supervisor/observe/event-text.ts';
import { declaredClusters } from '../../supervisor/participant.ts';
import { fromUnixMs } from '../clock.ts';
import type { StateCaption } from '../recording/format.ts';
import { openRecording } from '../recording/recorder.ts';
import {
  type CheckReport,
  type CheckResult,
  type Outcome,
  type ProcessOutput,
  type ScenarioResult,
  severest,
} from '../result/result.ts';
import { holdMs } from '../scenario/ending.ts';
import type { Step } from '../scenario/scenario.ts';
import { scheduleOf } from '../scenario/schedule.ts';
import { projectFolderOf, type ReportedTopology } from '../topology.ts';
import { Actions } from './actions/actions.ts';
import { type Check, type EarlyEnd, isReported, type Shutdown } from './check.ts';
import { checksOf } from './checks.ts';
import { Failovers } from './clusters/failovers.ts';
import { ForgetfulMembers } from './clusters/forgetful-members.ts';
import { MemberEvents } from './clusters/member-events.ts';
import { MemberSteps } from './clusters/member-steps.ts';
import { excuseMissedProgress } from './context/missed-progress.ts';
import { StepContext } from './context/step-context.ts';
import { Crashes } from './crashes/crashes.ts';
import { Exits } from './crashes/exits.ts';
import { FaultWatch } from './faults/fault-watch.ts';
import { topologyOf } from './faults/observed-run.ts';
import { FaultTimeline } from './faults/timeline.ts';
import { inconclusive, judge } from './judge.ts';
import { ScenarioLoad } from './loads/scenario-load.ts';
import { logExcerpts } from './logs/log-excerpts.ts';
import type { LogFiles } from './logs/log-files.ts';
import { unbuffering } from './logs/unbuffered.ts';
import { faultsIn, folderOf } from './options/run-options.ts';
import { Probes } from './probes/probes.ts';
import type { ProgressListener } from './request.ts';
import { flagWords, type OpenRequest, programOf, recordingFileOf } from './request.ts';
import { callWaiter } from './startup/await-calls.ts';
import type { StartAttempts } from './startup/start-attempts.ts';
import { Startup } from './startup/startup.ts';
import { judgeUnledStart } from './startup/unled-start.ts';
import { ProgressCheck } from './steps/progress-check.ts';
import { StepRunner } from './steps/steps.ts';
import { containerDataOf, excusedByLoss } from './usage/container-data.ts';
import { Disks, unusedFolderWarnings } from './usage/disks.ts';
import { EtcdWaits } from './usage/etcd-waits.ts';
import { findIdleCuts } from './usage/idle-cuts.ts';
import { udpUsersOf } from './usage/udp-users.ts';
import { withUncalledEtcd } from './usage/uncalled-etcd.ts';
import { pause } from './waits.ts';

/** How many lines of how many processes a result quotes. The logs have the rest. */
const outputLines = 30;
const outputsMax = 3;
/** The same for each member of a cluster without a leader. */
const memberLines = 8;
/** How long the members get to report the state after a step. */
const refreshTimeoutMs = 300;

/**
 * Resolves to the result, to `retry` if the scenario must start afresh, or to null if the user has interrupted the
 * scenario.
 */
export async function perform(
  run: Run,
  stateDir: string,
  logs: LogFiles,
  request: OpenRequest,
  clock: Clock,
  attempts: StartAttempts,
): Promise<Redacted<ScenarioResult> | 'retry' | null> {
  const { program, interrupted, redactor, viewer } = request;
  const startMs = clock.monotonicMs();
  request.progress.start?.(startMs);
  const recording = await openRecording({
    file: recordingFileOf(request),
    observer: run.observer,
    program,
    redactor,
  });
  const unwatchLogs = viewer && run.observer.watchRaftLogs();
  const reached = async (caption: StateCaption) => {
    await run.observer.refreshRoles(namesOf(run.participants), refreshTimeoutMs);
    recording.state(caption);
    viewer?.reached?.(caption);
  };
  const progress: ProgressListener = {
    ...(viewer && { reached }),
    begin(text, line) {
      request.progress.begin(text, line);
      if (line > 0) recording.step({ text, line, outcome: null, detail: '' });
    },
    end(result) {
      request.progress.end(result);
      recording.step(result);
    },
    say: (sentence) => request.progress.say?.(sentence),
    check: (result) => request.progress.check(result),
  };
  const performance = new ScenarioRun(run, stateDir, logs, { ...request, progress }, clock, startMs, attempts);
  try {
    await performance.perform();
    if (interrupted.aborted) {
      request.onResult?.(redactor.redact(performance.interruptedResult()));
      return null;
    }
    if (performance.isAbandoned) return 'retry';
    const result = performance.result();
    const failures = [...result.steps, ...result.checks].filter(({ outcome }) => outcome !== 'passed');
    if (result.outcome !== 'passed') run.explainFailure(failures.map(({ detail }) => detail).join('\n'));
    return redactor.redact(result);
  } finally {
    await performance.close();
    unwatchLogs?.();
    await recording.close();
  }
}

class ScenarioRun {
  /** Whether the start of this attempt has failed, and another attempt replaces this attempt. */
  isAbandoned = false;
  readonly #attempts: StartAttempts;
  readonly #run: Run;
  readonly #request: OpenRequest;
  readonly #logs: LogFiles;
  #sizesBeforeFault: Readonly<Record<string, number>> | undefined;
  readonly #startMs: number;
  readonly #context: StepContext;
  readonly #steps: StepRunner;
  readonly #members: MemberSteps;
  readonly #actions: Actions;
  readonly #crashes: Crashes;
  readonly #exits: Exits;
  readonly #disks: Disks;
  readonly #probes: Probes;
  readonly #checkList: readonly Check[];
  readonly #checks: CheckResult[] = [];
  readonly #forgetful: ForgetfulMembers | null;
  readonly #memberEvents: MemberEvents;
  readonly #startup: Startup;
  readonly #stateDir: string;
  readonly #untilStarted: () => Promise<void>;
  readonly #load: ScenarioLoad;
  /** Null during the setup, whose faults do not wait for the application. */
  #etcdWaits: EtcdWaits | null = null;
  /** Who called whom in a fair scenario, while the connections were still open. */
  #topology: ReportedTopology | null = null;
  #interruption: EarlyEnd | undefined;
  #finalHealMs: number | undefined;
  /** Aborted when a member has crashed that the remaining steps need. */
  readonly #memberLost = new AbortController();
  /** The details of the crashes that were shown when they happened. */
  readonly #shownCrashes = new Set<string>();

  constructor(
    run: Run,
    stateDir: string,
    logs: LogFiles,
    request: OpenRequest,
    clock: Clock,
    startMs: number,
    attempts: StartAttempts,
  ) {
    this.#attempts = attempts;
    this.#run = run;
    this.#request = request;
    this.#logs = logs;
    this.#startMs = startMs;
    const faults = new FaultWatch(run.observer, clock, new FaultTimeline(() => run.faults.absentMembers));
    this.#crashes = new Crashes(run, logs, clock, faults.timeline, (process) => this.#startup.restartWithTls(process));
    this.#exits = new Exits(run, clock, faults.timeline);
    this.#disks = new Disks(run, request.scenario.listsFileCalls === true);
    this.#context = new StepContext({
      run,
      clock,
      faults,
      stateDir,
      cwd: folderOf(request.scenario, request.file),
      logs: join(request.rawFolder, 'logs'),
      interrupted: AbortSignal.any([request.interrupted, run.ending, this.#crashes.fatal, this.#memberLost.signal]),
      lost: () => this.#crashes.lost,
      scenario: request.scenario,
      failsFast: request.failsFast ?? false,
      calls: run.isolation.calls,
      qualify(code, text, line, level) {
        const place = line === undefined ? null : line === 0 ? request.file : `${request.file}:${line}`;
        const item = qualifier(code, text, place);
        // A search has chosen the timing of its steps on purpose.
        const isHint = level === 'hint' || (request.scenario.isFromSearch && rowOf(code).isOfSteps);
        request.report(isHint ? asHint(item) : item);
      },
    });
    this.#load = new ScenarioLoad(request, this.#context);
    this.#untilStarted = callWaiter(request.scenario, this.#context);
    this.#stateDir = stateDir;
    this.#actions = new Actions(request.scenario, this.#context, () => logs.sizes(), request.drive !== undefined);
    const failovers = new Failovers(request.scenario, this.#context, this.#load);
    const members = new MemberSteps(this.#context, this.#load, request.scenario);
    this.#members = members;
    const progress = new ProgressCheck(request.scenario.expect.progress, this.#context, members.requests);
    this.#steps = new StepRunner(this.#context, request.progress, {
      aroundFault: this.#load.aroundFault,
      untilStarted: () => this.#beforeFault(),
      actions: this.#actions,
      failovers,
      steering: { members, progress, around: this.#load.aroundSequence },
    });
    run.beforeFaultCommand = (command) => this.#steps.beforeFaultCommand(command);
    run.faults.beforeTimedHeal = (forMs) => this.#context.untilProbesDecide(forMs);
    this.#startup = new Startup(request, this.#context, {
      run: (steps) => this.#carryOut(steps),
      awaitAimedKills: () => this.#steps.awaitAimedKills(),
      hasFailed: () => this.#steps.hasStopped,
    });
    this.#probes = new Probes(request.scenario.probes, this.#context, startMs);
    const unbuffered = request.scenario.probes.some(({ type }) => type === 'log') ? unbuffering(stateDir) : null;
    run.supervisor.instanceVariables = ({ name, env, endpoint }) => ({
      ...(endpoint === null && this.#probes.reads(name) && unbuffered?.(env)),
      ...this.#context.assertions.open(name),
    });
    this.#forgetful =
      request.scenario.isFair && declaredClusters(run.participants).length > 0
        ? new ForgetfulMembers(run.observer)
        : null;
    this.#memberEvents = new MemberEvents(run, clock);
    this.#checkList = checksOf({
      request,
      context: this.#context,
      steps: this.#steps,
      actions: this.#actions,
      crashes: this.#crashes,
      probes: this.#probes,
      load: this.#load,
      failovers,
      progress,
      etcdWaits: () => this.#etcdWaits,
    });
  }

  async perform(): Promise<void> {
    const { interrupted } = this.#request;
    const interrupt = () => {
      this.#interruption = { cause: 'interruption', atMs: this.#context.clock.monotonicMs() };
      this.#crashes.interrupt();
      void this.#load.cutShort();
      // A fault or its heal can keep a step waiting for minutes.
      void this.#run.faults.close();
    };
    interrupted.addEventListener('abort', interrupt);
    await this.#startAndRun().finally(() => interrupted.removeEventListener('abort', interrupt));
    if (this.isAbandoned) return;
    if (this.#request.scenario.isFair) {
      const isBaseline = this.#isBaseline;
      const { processes } = this.#run.supervisor;
      const sharingData = processes.flatMap(({ spec }) => (spec.shareData === true ? spec.name : []));
      const developmentServers = processes.flatMap(({ spec }) => (keepsNoConnection(spec.command) ? spec.name : []));
      const { copiedPaths } = this.#run.isolation;
      const containerData = isBaseline ? await containerDataOf(this.#run, this.#stateDir) : [];
      this.#topology = {
        ...topologyOf(this.#run),
        ...(this.#followsEtcd && { etcdUses: await this.#etcdUses() }),
        ...(clustersWithOwnAddresses(this.#run).length > 0 && { hasOwnAddresses: true }),
        undeclared: await this.#run.undeclared(),
        ...(isBaseline && {
          openFiles: openFilesOf(processes, this.#stateDir).map(({ spec, path }) => ({ process: spec.name, path })),
          udpUsers: udpUsersOf(this.#run),
        }),
        ...(isBaseline && sharingData.length > 0 && { sharingData }),
        ...(isBaseline && copiedPaths.length > 0 && { copiedPaths }),
        ...(developmentServers.length > 0 && { developmentServers }),
        ...(containerData.length > 0 && { containerData }),
      };
    }
    await (interrupted.aborted ? this.#judgeOutputSoFar() : this.#judgeOutput());
  }

  /** Shows a crash at once, and ends what would wait for a crashed member. */
  #onCrash(report: CheckReport): void {
    const result = this.#judged(report);
    this.#shownCrashes.add(result.detail);
    this.#request.progress.check(result);
    if (this.#context.lostMembers.length === 0) return;

    if (this.#context.failsFast || this.#steps.isInSequence) this.#memberLost.abort();
    if (!this.#context.interrupted.aborted) return;
    // A change of members would be retried for minutes without a quorum.
    this.#crashes.stop();
    void this.#run.faults.close();
  }

  async #beforeFault(): Promise<string | null> {
    await this.#untilStarted();
    await this.#run.isolation.calls.look();
    this.#sizesBeforeFault ??= this.#logs.sizes();
    // A fault during another fault is meant to meet a disturbed application.
    return this.#run.faults.faults().length > 0 ? null : (this.#etcdWaits?.beforeFault() ?? null);
  }

  get #isBaseline(): boolean {
    return this.#request.scenario.steps.every(({ action }) => action.type !== 'fault' && action.type !== 'sequence');
  }

  get #followsEtcd(): boolean {
    return this.#request.scenario.awaitEtcd !== undefined && this.#context.members.size > 0;
  }

  /** Leaves out the scenario's own commands. */
  async #etcdUses(): Promise<readonly EtcdUse[]> {
    const uses = (await this.#run.relay?.calls.etcdUses()) ?? [];
    return uses.filter(({ process }) => this.#run.supervisor.processes.some(({ spec }) => spec.name === process));
  }

  async #judgeOutput(): Promise<void> {
    const shutdown: Shutdown = { startMs: this.#context.clock.monotonicMs(), stop: (isChosen) => this.#stop(isChosen) };
    await shutdown.stop((name) => name === this.#run.application?.spec.name);

    for (const check of this.#checkList)
      for (const report of (await check.judgeOutput?.(shutdown)) ?? []) this.#check(report);
  }

  /**
   * After an interruption: stops no process, and keeps only failures with a time. A line from the shutdown has no time.
   */
  async #judgeOutputSoFar(): Promise<void> {
    const startMs = this.#interruption?.atMs ?? this.#context.clock.monotonicMs();
    for (const check of this.#checkList)
      for (const report of (await check.judgeOutput?.({ startMs, stop: async () => {} })) ?? [])
        if (report.outcome === 'failed' && report.when !== undefined) this.#check(report);
  }

  async #stop(isChosen: (name: string) => boolean): Promise<void> {
    const { supervisor } = this.#run;
    const chosen = supervisor.processes.filter(
      (process) => process.spec.endpoint === null && !process.isDown && isChosen(process.spec.name),
    );
    if (chosen.length === 0) return;
    const names = chosen.map(({ spec }) => spec.name);
    this.#request.progress.begin(`stop ${names.join(', ')}`, 0);
    await supervisor.execute({ command: 'stop', names });
  }

  async #startAndRun(): Promise<void> {
    await this.#run.isolation.watchDevelopment('scenario', this.#run.sharedEnvironment({}));
    if (!this.#probes.areAdmitted()) return this.#check(inconclusive('start', 'the test was refused'));
    await this.#actions.prepare(this.#request.redactor);
    if (this.#followsEtcd) await this.#run.relay?.calls.followEtcdClients([...this.#context.members.keys()]);
    if (this.#request.scenario.isFair && this.#isBaseline) await this.#run.relay?.calls.watchForWrites();
    if (!(await this.#start())) return;
    await this.#run.lookForHarm('before');
    if (this.#run.refusal !== null) return this.#check(inconclusive('start', 'the test was refused'));
    const doubt = this.#attempts.doubt();
    if (doubt !== null) this.#check(doubt);
    const [unavailable] = faultsIn(this.#request.scenario.steps).flatMap(
      (fault) => realAddressProblem(fault, this.#run.participants) ?? [],
    );
    if (unavailable !== undefined)
      return this.#check(inconclusive('run', `the scenario has link faults, but ${unavailable}`));

    this.#etcdWaits = new EtcdWaits(this.#request.scenario.awaitEtcd, this.#context, () => this.#etcdUses());
    const unfollow = this.#run.observer.follow((event) => {
      if (event.type !== 'fault-injected') return;
      for (const message of this.#run.isolation.calls.addressedAmong(event.fault.targets))
        this.#run.reportOnce(qualifier('reaches-development', message));
    });
    const idleCuts = await findIdleCuts(this.#context, () => this.#runSteps()).finally(unfollow);
    if (this.#request.interrupted.aborted) return;
    await this.#run.lookForHarm('after');
    if (this.#run.refusal !== null) return this.#check(inconclusive('run', 'the test was refused'));
    // A fault may have been effective before a connection escaped the fault.
    const missed = this.#run.relay?.missedAmong(this.#run.participants.map(({ name }) => name)) ?? null;
    if (missed !== null) this.#check(inconclusive('run', missed));
    // A `fault` step without an effect is inconclusive, but a command's `clusterctl fault` succeeds.
    const hasCommands = this.#request.drive === undefined && this.#steps.results.some(({ action }) => action === 'run');
    const ineffective = hasCommands ? ineffectiveWarnings(this.#context.faults.withoutEffect) : [];
    if (this.#outcome === 'passed') {
      for (const text of idleCuts) this.#context.qualify('idle-cut', text);
      for (const text of ineffective) this.#context.qualify('no-effect', text);
    }
    if (this.#context.faults.periods.length === 0)
      for (const text of unusedFolderWarnings(this.#run, this.#stateDir)) this.#context.qualify('unused-folder', text);
    for (const text of this.#run.remote?.faults.returns ?? []) this.#context.qualify('member-returned', text, 0);
  }

  async #runSteps(): Promise<void> {
    const { scenario, progress, interrupted } = this.#request;
    this.#crashes.follow((report) => this.#onCrash(report));
    if (scenario.isFair && this.#isBaseline) await this.#run.relay?.calls.beginSteps();
    for (const check of this.#checkList) await check.start?.();
    if (this.#probes.isLate) return this.#judgeLateProbes();
    await this.#disks.enter('steps');
    // A process may make its first call only for an action.
    if (scenario.steps[0]?.action.type !== 'action') await this.#untilStarted();
    await (this.#request.drive?.(this.#actions, (violation) => this.#resultWith(violation)) ??
      this.#carryOut(scenario.steps));
    // The topology of a run without faults must have the processes that start slowly.
    if (this.#isBaseline && scenario.awaitCalls === true && !this.#steps.hasStopped) await this.#untilStarted();
    await this.#disks.enter('end');
    await this.#holdLastFault();
    progress.begin('heal', 0);
    this.#finalHealMs = this.#context.clock.monotonicMs();
    const healed = await this.#steps.heal(interrupted);
    if (interrupted.aborted) return this.#judge();
    if (this.#run.refusal !== null) return;
    if (this.#run.ending.aborted)
      return this.#check(inconclusive('cluster', 'the cluster was stopped from outside the scenario'));
    if (!healed.ok) this.#check(inconclusive('heal', healed.error));
    await this.#judge();
  }

  /** Without steps, only failures mean anything. */
  async #judgeLateProbes(): Promise<void> {
    const probes = await withUncalledEtcd(await this.#probes.judgeAnswers(), this.#run);
    for (const report of [...probes, ...(await this.#crashes.checks())])
      if (report.outcome === 'failed') this.#check(report);
  }

  async #holdLastFault(): Promise<void> {
    const { scenario, progress } = this.#request;
    const untimed = this.#run.faults.faults().flatMap(({ type, healsMs }) => (healsMs === null ? [type] : []));
    const ms = holdMs(scenario, untimed);
    if (ms === 0 || this.#steps.hasStopped) return;
    progress.begin(`keep the last fault for ${durationText(ms)}, so that the probes can notice it`, 0);
    await pause(ms, this.#context.interrupted, this.#context.clock);
  }

  /** Starts the processes and the load. Returns false if the steps cannot begin, after reporting why. */
  async #start(): Promise<boolean> {
    const { interrupted } = this.#request;
    let failure = await this.#startup.start();
    await this.#disks.enter('preparation');
    if (failure === null && !interrupted.aborted && !this.#steps.hasStopped) failure = await this.#load.start();
    if (interrupted.aborted) return false;
    if (failure === null) return !this.#steps.hasStopped;
    if (failure.kind === 'start' && !this.#startup.wasInterrupted) failure = await this.#judgeFailedStart(failure);
    if (this.isAbandoned) return false;
    if (this.#startup.wasInterrupted)
      failure = excuseMissedProgress<CheckReport>(
        {
          kind: 'recovery',
          outcome: 'failed',
          code: 'not-recovered',
          detail: failure.detail,
          when: { fromMs: this.#startMs, toMs: this.#context.clock.monotonicMs() },
        },
        this.#context,
      );
    failure = excuseMissedProgress(failure, this.#context, { stage: 'inTheEnd' });
    if (failure.kind !== 'start') for (const crash of await this.#crashes.checks()) this.#check(crash);
    // A crash of the application already explains why the application is not ready.
    if (!this.#checks.some(({ kind }) => kind === failure.kind)) this.#check(failure);
    return false;
  }

  /** Resolves to the verdict on the start. Abandons this attempt if the relay may have kept a cluster from forming. */
  async #judgeFailedStart(start: CheckReport): Promise<CheckReport> {
    const { unled } = this.#startup;
    const cluster = this.#startup.unformedCluster();
    const hasTraffic = unled !== undefined && (await this.#run.faults.traffic(meshOf(unled.members))) > 0;
    const isDirect = this.#run.participants.some(({ hasRealAddresses }) => hasRealAddresses);
    const directPeers = isDirect && this.#attempts.peersAreReachable ? 'had their real addresses' : null;
    const report =
      unled !== undefined && this.#request.scenario.isFair
        ? await judgeUnledStart(start, unled, hasTraffic ? 'exchanged traffic' : directPeers, this.#load)
        : start;
    if (cluster === undefined || !this.#attempts.mayRetry || this.#run.ending.aborted) return report;

    // A failed assertion counts with any addresses.
    const { assertions } = this.#context;
    assertions.read();
    if (assertions.tally.culprits.length > 0) return start;

    this.isAbandoned = true;
    this.#context.qualify('start-repeated', this.#attempts.retry({ cluster, report, hasTraffic }));
    return report;
  }

  #carryOut(steps: readonly Step[]): Promise<void> {
    const now = this.#run.observer.observation();
    const { processes: members } = withClusters(now);
    const names = (members.length > 0 ? members : now.processes).map(({ name }) => name);
    return this.#steps.carryOut(scheduleOf({ steps }, this.#request.seed, names));
  }

  get #outcome(): Outcome {
    return severest([...this.#steps.results, ...this.#checks].map(({ outcome }) => outcome));
  }

  #resultWith(violation: CheckReport | null): Redacted<ScenarioResult> {
    const result = this.result(violation === null ? [] : [judge(violation)]);
    return this.#request.redactor.redact({ ...result, topology: topologyOf(this.#run) });
  }

  /** The result never passes. The result's last check says that the run was interrupted. */
  interruptedResult(): ScenarioResult {
    return this.result([...this.#checks, judge(inconclusive('run', 'interrupted'))]);
  }

  result(checks: readonly CheckResult[] = this.#checks): ScenarioResult {
    const { shownTrial, spans: actionSpans, trialSpan } = this.#actions;
    const exits = this.#exits.all;
    const { scenario, file, seed, flags } = this.#request;
    const steps = this.#steps.results.map((step) => {
      const loss = step.outcome === 'failed' ? this.#lossBefore(step.endMs) : null;
      return loss === null ? step : excusedByLoss(step, loss);
    });
    const { measuredElectionMs: electionTimeoutMs } = this.#members;
    const { results: disks } = this.#disks;
    const forgetfulMembers = this.#forgetful?.names ?? [];
    const { processes } = this.#run.observer.observation();
    const { failedOver } = this.#memberEvents;
    const version = processes.find(({ member }) => member?.version != null)?.member?.version ?? 'unknown';
    const outcome = severest([...steps, ...checks].map((result) => result.outcome));
    const memberEvents = outcome === 'failed' ? this.#memberEvents.all : [];
    return {
      version: 1,
      name: scenario.name,
      file,
      seed,
      outcome,
      startedAt: new Date(this.#startMs).toISOString(),
      startMs: this.#startMs,
      durationMs: this.#context.clock.monotonicMs() - this.#startMs,
      etcd: { program: programOf(this.#request), version },
      members: [...this.#context.members.keys()],
      platform: this.#run.platform,
      steps,
      checks,
      probes: this.#probes.results,
      ...(actionSpans.length > 0 && { actionSpans }),
      ...(exits.length > 0 && { exits }),
      ...(trialSpan && { trialSpan }),
      ...(this.#finalHealMs !== undefined && { finalHealMs: this.#finalHealMs }),
      faults: this.#context.faults.periods,
      ...(electionTimeoutMs !== null && { electionTimeoutMs }),
      ...(disks.length > 0 && { disks }),
      output: outcome === 'passed' ? [] : this.#output(),
      ...(outcome === 'failed' && { excerpts: this.#excerpts(checks), logSizes: this.#logs.sizes() }),
      ...(outcome === 'failed' && forgetfulMembers.length > 0 && { forgetfulMembers }),
      ...(failedOver.length > 0 && { failedOver }),
      ...(memberEvents.length > 0 && { memberEvents }),
      flags: flagWords(flags),
      folder: process.cwd(),
      ...(shownTrial && { calls: shownTrial.calls }),
      ...(shownTrial && outcome === 'failed' && { logStarts: shownTrial.logStarts }),
      ...(this.#topology !== null && { topology: this.#topology }),
    };
  }

  /**
   * Returns the last lines of the processes that a check blames, of the application, and then of other processes that
   * are not etcd members.
   */
  #output(): readonly ProcessOutput[] {
    const { supervisor, application } = this.#run;
    const specs = supervisor.processes.map(({ spec }) => spec);
    const { failedProcess, unled } = this.#startup;
    if (unled !== undefined)
      return unled.members
        .map((name) => ({ name, lines: this.#logs.lastLines(name, memberLines) }))
        .filter(({ lines }) => lines.length > 0);
    const blamed = this.#checks.filter(({ kind, outcome }) => kind === 'process' && outcome !== 'passed');
    const names = new Set([
      ...(failedProcess === undefined ? [] : [failedProcess.spec.name]),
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

  /** Returns the lines that the processes had not printed before the faults. An etcd is quoted only if it has crashed. */
  #excerpts(checks: readonly CheckResult[]): readonly ProcessOutput[] {
    const crashed =
      checks.find(({ kind, outcome }) => kind === 'process' && outcome === 'failed')?.subject ?? undefined;
    const sizes = this.#actions.shownTrial?.logStarts ?? this.#sizesBeforeFault ?? {};
    const others = this.#run.supervisor.processes.flatMap(({ spec }) => (spec.endpoint === null ? spec.name : []));
    const callers = (this.#run.observer.observation().calls ?? []).map(({ caller }) => caller);
    const names = new Set(
      [crashed ?? [], this.#probes.culprits, others.filter((name) => callers.includes(name)), others].flat(),
    );
    const logs = [...names].map((name) => ({ name, parts: this.#logs.linesAround(name, sizes[name] ?? 0) }));
    return logExcerpts(
      logs.map(({ name, parts: [lines] }) => ({ name, lines })),
      logs.map(({ name, parts: [, lines] }) => ({
        // After a trial, the last line is from a later execution than the faulted one.
        ...(this.#actions.shownTrial && { untilVerdict: [] }),
        name,
        lines,
        project: projectFolderOf(name, topologyOf(this.#run)),
      })),
      crashed,
    );
  }

  /** Stops the clients, the commands and the application, which may need the cluster for a clean shutdown. */
  async close(): Promise<void> {
    this.#forgetful?.close();
    await this.#steps.close();
    await Promise.all(this.#checkList.map((check) => check.close?.()));
    const names = this.#run.application === undefined ? [] : [this.#run.application.spec.name];
    await Promise.all([this.#context.close(), this.#run.supervisor.execute({ command: 'stop', names })]);
  }

  #check(report: CheckReport): void {
    const result = this.#judged(report);
    this.#checks.push(result);
    if (!this.#shownCrashes.has(result.detail)) this.#request.progress.check(result);
  }

  #judged(report: CheckReport): CheckResult {
    const loss = report.outcome === 'failed' ? this.#lossBefore(report.when?.toMs) : null;
    return judge(
      loss === null ? report : { ...excusedByLoss(report, loss), outcome: 'inconclusive', code: 'undecided' },
    );
  }

  /** Describes the fault that has removed the files of a container by this time. Null if none has. */
  #lossBefore(atMs = Number.POSITIVE_INFINITY): string | null {
    const loss = this.#run.faults.dataLoss;
    return loss && fromUnixMs(loss.atMs, this.#context.clock) <= atMs ? loss.text : null;
  }

  async #judge(): Promise<void> {
    const hasViolation = this.#request.failsFast === true && this.#actions.hasEnded;
    const reports: CheckReport[] = [];
    const violation = hasViolation
      ? ({ cause: 'violation', atMs: this.#context.clock.monotonicMs() } as const)
      : undefined;
    for (const check of this.#checkList) {
      const earlyEnd = this.#interruption ?? violation;
      if (earlyEnd !== undefined && check.afterViolation === undefined) continue;
      for await (const found of (await check.judge?.({ reports, earlyEnd, hasFailed: this.#outcome === 'failed' })) ??
        []) {
        // A refusal has stopped the cluster, so no further check can be judged.
        if (this.#run.refusal !== null) return;
        const report = excuseMissedProgress(found, this.#context, { stage: 'inTheEnd' });
        // The interruption may have come during this check.
        if (!isReported(report, check, this.#interruption ?? violation)) continue;
        reports.push(report);
        this.#check(report);
      }
    }
  }
}
