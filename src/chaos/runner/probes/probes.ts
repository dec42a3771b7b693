/** Runs the probes of a scenario beside its steps. */

import { setMaxListeners } from 'node:events';
import type { Relay } from '../../../faults/links/relay.ts';
import { firstCluster } from '../../../run/etcd/first-cluster.ts';
import type { Run } from '../../../run/run.ts';
import type { CallFacts } from '../../../supervisor/observe/model.ts';
import { targetOf } from '../../../supervisor/ready/check.ts';
import type { CheckReport, ProbeResult } from '../../result/result.ts';
import { isInstanceOf, type Probe } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { expandCheck } from '../context/timed-attempt.ts';
import { Disruptions } from '../faults/disruptions.ts';
import type { AwaitedGap, PendingHeal } from '../faults/heal-wait.ts';
import { type ObservedRun, topologyOf } from '../faults/observed-run.ts';
import { withClause } from '../faults/under-fault.ts';
import { pause } from '../waits.ts';
import { type BoundProbe, bindProbe, type ProbeContext, withChanges } from './bound-probe.ts';
import { outageEndedByHeal, whileProbeCanRecover } from './ended-by-heal.ts';
import { type FollowedFaults, followFaults } from './excuses.ts';
import { LogWatch } from './log-probe.ts';
import { type ProbeProgress, type ProbeReport, type ProbeStartup, pollProbe } from './polled-probe.ts';
import { ProbeRecovery } from './probe-recovery.ts';
import { comebackMs, patienceMs } from './probe-tally.ts';
import { isStuckSince, stuckPoolOf, stuckWatchMs, withStuckPool } from './stuck-pool.ts';

type ProbesContext = ProbeContext &
  Pick<
    StepContext,
    | 'stalls'
    | 'faults'
    | 'idleGate'
    | 'interrupted'
    | 'isFair'
    | 'awaitsEtcd'
    | 'goodMs'
    | 'unprovenProbes'
    | 'lostProbes'
    | 'pendingProbes'
    | 'awaitedChanges'
    | 'recoveringProbes'
    | 'metExpectations'
    | 'recoveriesMs'
    | 'isFromSearch'
    | 'gapSources'
    | 'noteViolation'
    | 'admits'
  > & {
    readonly run: ObservedRun &
      Parameters<typeof firstCluster>[0] &
      Pick<Run, 'listen' | 'allUnfinished'> & { readonly relay: Pick<Relay, 'freshCalls'> | null };
  };

interface StartOptions {
  readonly lingerMs?: number | undefined;
  readonly readyWithinMs?: number;
}

export class Probes {
  readonly #context: ProbesContext;
  readonly #startMs: number;
  readonly #polled: readonly BoundProbe[];
  readonly #watches: readonly LogWatch[];
  readonly #ending = new AbortController();
  readonly #interrupted = new AbortController();
  /** Output is still read after a crash has stopped the polling. */
  readonly #listening = new AbortController();
  readonly #results: ProbeResult[] = [];
  readonly #polls: Promise<ProbeReport>[] = [];
  readonly #recoveries = new Map<string, ProbeRecovery>();
  /** The probes that have failed for certain, or are not polled any more. */
  readonly #decided = new Set<string>();
  readonly #disruptions: Disruptions;
  readonly #progress = new Map<string, ProbeProgress>();
  /** The probes for which a heal waits. */
  readonly #awaited = new Set<string>();
  #failed: readonly BoundProbe[] = [];
  #hasStarted = false;
  #isSettling = false;
  #isLate = false;

  /**
   * Begins to read the output of the processes, so that a line counts even if the line is printed during the processes'
   * start.
   */
  constructor(probes: readonly Probe[], context: ProbesContext, startMs: number) {
    this.#context = context;
    this.#startMs = startMs;
    this.#disruptions = new Disruptions(context.faults.timeline, context.run.observer, context.clock);
    const specs = context.run.supervisor.processes.map(({ spec }) => spec);
    this.#polled = probes
      .filter((probe) => probe.type === 'polled')
      .map((probe) => withChanges(bindProbe(probe, context, specs), context, () => firstCluster(context.run)));
    const ownName = (given: string | null) =>
      given === null || specs.some(({ name }) => isInstanceOf(name, given))
        ? given
        : (specs.find(({ etcdName }) => etcdName === given)?.name ?? given);
    this.#watches = probes
      .filter((probe) => probe.type === 'log')
      .map((probe) => new LogWatch({ ...probe, process: ownName(probe.process) }, startMs));
    setMaxListeners(0, this.#ending.signal, this.#interrupted.signal, this.#listening.signal);
    if (this.#watches.length > 0)
      context.run.listen((name, block) => this.#onOutput(name, block), this.#listening.signal);
  }

  /** The observations of the probes that have been judged. */
  get results(): readonly ProbeResult[] {
    return this.#results.map((result) => {
      const probe = this.#polled.find(({ name }) => name === result.name);
      return probe === undefined ? result : { ...result, processes: this.#processesOf(probe) };
    });
  }

  /** The processes at whose PORT a probe has failed, and the processes that have printed a forbidden line. */
  get culprits(): readonly string[] {
    const asked = this.#failed.flatMap((probe) => this.#processesOf(probe));
    return [...asked, ...this.#watches.flatMap(({ culprit }) => culprit ?? [])];
  }

  #processesOf({ process, ports }: BoundProbe): readonly string[] {
    return this.#context.run.supervisor.processes.flatMap(({ spec: { name, port } }) =>
      process === name || (port !== null && ports.includes(port)) ? name : [],
    );
  }

  /**
   * Returns false, and ends the run, if a probe names a server of development. A ready check is exempt, because it has
   * variables of its own.
   */
  areAdmitted(): boolean {
    const context = this.#context;
    return this.#polled.every(
      ({ name, check, process }) =>
        process !== undefined || context.admits(expandCheck(check, context), `the probe ${name}`),
    );
  }

  /** Whether a probe reads the output of this process. */
  reads(process: string): boolean {
    return this.#watches.some((watch) => watch.reads(process));
  }

  /** Whether a probe has had no success within `readyWithinMs`. No step may begin then. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /**
   * Starts polling. Resolves after each probe's first success, which is the baseline without faults, or after
   * `readyWithinMs`. Without that option, or if a probe cannot succeed yet, its first attempt is the baseline.
   */
  async start({ lingerMs = 0, readyWithinMs }: StartOptions = {}): Promise<void> {
    const { interrupted } = this.#context;
    this.#hasStarted = true;
    this.#context.gapSources.push((heal) => this.#gapsBefore(heal));
    if (interrupted.aborted) this.#abort();
    interrupted.addEventListener('abort', () => this.#abort());
    const options = {
      startMs: this.#startMs,
      ending: this.#ending.signal,
      interrupted: this.#interrupted.signal,
      faults: () => this.#context.faults.periods,
      idleGate: this.#context.idleGate,
      lingerMs,
      isSettling: () => this.#isSettling,
      disruption: () => this.#disruptions.current(),
    };
    const askOnce = (probe: BoundProbe) =>
      new Promise<void>((asked) => {
        const context = this.#context;
        const fairness = followFaults(probe, context, this.#listening.signal);
        if (fairness.isRecovering) context.recoveringProbes.set(probe.name, fairness.isRecovering);
        context.unprovenProbes.add(probe.name);
        const onAttempt = (goodMs: number | null, isViolated: boolean) => {
          context.goodMs.set(probe.name, goodMs);
          if (goodMs !== null || isViolated) context.unprovenProbes.delete(probe.name);
          if (isViolated) this.#decided.add(probe.name);
          if (isViolated) context.noteViolation();
          asked();
        };
        const recovery = new ProbeRecovery(probe, context.stalls);
        this.#recoveries.set(probe.name, recovery);
        const attempt = (signal: AbortSignal) => {
          const limitMs = probe.limits.outageMs ?? probe.timeoutMs;
          if (probe.put !== undefined) context.awaitedChanges.set(probe.name, { limitMs });
          return recovery.follow(context.clock.monotonicMs(), probe.attempt(signal));
        };
        const polled = pollProbe({ ...probe, attempt }, context, {
          ...options,
          ...fairness,
          startup: readyWithinMs === undefined ? undefined : this.#startupOf(probe, readyWithinMs),
          onAttempt,
          isAwaited: () => this.#awaited.has(probe.name),
          onProgress: (progress) => this.#onProgress(probe, progress),
        }).finally(() => {
          this.#decided.add(probe.name);
          context.pendingProbes.delete(probe.name);
          context.awaitedChanges.delete(probe.name);
          probe.close?.();
          asked();
        });
        this.#polls.push(polled.then((report) => withSuccessor(report, fairness)));
      });
    await Promise.all(this.#polled.map(askOnce));
  }

  #onProgress({ name, limits }: BoundProbe, progress: ProbeProgress): void {
    const { lostProbes, pendingProbes, awaitedChanges } = this.#context;
    awaitedChanges.delete(name);
    this.#progress.set(name, progress);
    if (progress.isPending) pendingProbes.set(name, { limitMs: limits.outageMs ?? 0, isViolated: progress.isViolated });
    else pendingProbes.delete(name);
    if (progress.lostAtMs === null) lostProbes.delete(name);
    else lostProbes.set(name, { patienceMs: patienceMs(limits), failedMs: progress.lostAtMs });
  }

  /** Whether the probe has stayed up under the current faults. Until it has, it repeats sooner. */
  #isSteady({ name, limits }: BoundProbe): boolean {
    const progress = this.#progress.get(name);
    const isSteady =
      limits.outageMs === null || (progress?.isSteady === true && progress.disruption === this.#disruptions.current());
    this.#awaited[isSteady ? 'delete' : 'add'](name);
    return isSteady;
  }

  /** A ready check has succeeded already. A fault of the setup may be active until a step heals it. */
  #startupOf(probe: BoundProbe, withinMs: number): ProbeStartup | undefined {
    const { run } = this.#context;
    if (probe.process !== undefined || run.faults.faults().length > 0) return undefined;
    const names = this.#processesOf(probe);
    return {
      withinMs,
      canSucceed: () => !run.supervisor.processes.some(({ spec, isDown }) => isDown && names.includes(spec.name)),
      onLate: () => {
        this.#isLate = true;
      },
    };
  }

  #gapsBefore({ lastFaultMs, isNeedless }: PendingHeal): readonly AwaitedGap[] {
    const { run, clock, recoveringProbes } = this.#context;
    const dueMs = clock.monotonicMs();
    return this.#polled.flatMap((probe) => {
      const { name } = probe;
      const recovery = this.#recoveries.get(name);
      if (!recovery || !isNeedless(whileProbeCanRecover(probe, topologyOf(run), run.observer.observation()))) return [];
      // In a fair scenario, the limit counts from the end of the probe's excuse.
      const hasMissedLimit = () => recovery.hasMissedLimit && recoveringProbes.get(name)?.() !== true;
      const hasRecovered = () => this.#isSteady(probe) && recovery.hasRecovered(lastFaultMs, dueMs);
      const isOver = () => this.#decided.has(name) || hasRecovered() || hasMissedLimit();
      return { name: `probe ${name}`, isOver };
    });
  }

  /** Keeps polling for this long, without counting successes toward percentages. */
  async settle(ms: number): Promise<void> {
    this.#isSettling = true;
    await pause(ms, this.#context.interrupted, this.#context.clock);
    this.#isSettling = false;
  }

  /** Makes the final attempts. Resolves to a check for each polled probe. */
  async judgeAnswers(): Promise<readonly CheckReport[]> {
    await this.#watchStuckPool();
    this.#ending.abort();
    const polled = await Promise.all(this.#polls);
    const { faults, clock } = this.#context;
    const calls = await this.#calls();
    const pool = stuckPoolOf(faults.timeline.records, calls);
    const healedMs = clock.now() - (clock.monotonicMs() - (pool?.healMs ?? Number.POSITIVE_INFINITY));
    const reports = polled.map((polledReport, at): ProbeReport => {
      const outageMs = this.#polled[at]?.limits.outageMs ?? null;
      const report = withStuckPool(polledReport, outageMs, pool);
      const isStuck = isStuckSince(calls, healedMs + (outageMs ?? comebackMs));
      return isStuck && report.verdict.outcome === 'failed'
        ? { ...report, verdict: { ...report.verdict, isCertain: true } }
        : report;
    });
    this.#failed = this.#polled.filter((_, at) => reports[at]?.verdict.outcome === 'failed');
    return this.#checksOf(reports.map((report, at) => this.#withHealClause(report, this.#polled[at])));
  }

  async #calls(): Promise<readonly CallFacts[]> {
    return (await this.#context.run.relay?.freshCalls()) ?? [];
  }

  /** Keeps polling until a read-only connection could fail each probe, unless a probe has failed already. */
  async #watchStuckPool(): Promise<void> {
    const { clock, faults, lostProbes } = this.#context;
    const pool = stuckPoolOf(faults.timeline.records, await this.#calls());
    if (pool === null || this.#ending.signal.aborted || lostProbes.size > 0) return;
    const limitsMs = this.#polled.flatMap(({ limits }) => limits.outageMs ?? []);
    const leftMs = pool.healMs + Math.max(...limitsMs) + stuckWatchMs - clock.monotonicMs();
    if (leftMs > 0) await this.settle(leftMs);
  }

  /** A search chooses short faults on purpose, and tests the failover in other trials. */
  #withHealClause(report: ProbeReport, probe: BoundProbe | undefined): ProbeReport {
    const { run, faults, metExpectations, recoveriesMs, isFromSearch } = this.#context;
    if (isFromSearch || !probe || report.verdict.outcome !== 'passed' || !report.gaps?.length) return report;
    // An `expect` sends a GET, whose success says nothing about another request to that URL.
    const target = probe.check.type === 'http' && probe.check.request !== undefined ? null : targetOf(probe.check);
    const clause = outageEndedByHeal(probe, report.gaps, {
      records: faults.timeline.records,
      topology: topologyOf(run),
      now: run.observer.observation(),
      expectedMs: [
        ...recoveriesMs,
        ...(this.#recoveries.get(probe.name)?.recoveriesMs ?? []),
        ...metExpectations.flatMap(({ subject, atMs }) => (subject === target ? atMs : [])),
      ].sort((a, b) => a - b),
    });
    return { ...report, verdict: { ...report.verdict, detail: withClause(report.verdict.detail, [clause]) } };
  }

  /** Returns a check for each log probe. Shutdown began at `stopMs`. Silence proves nothing if the run ended early. */
  judgeOutput(stopMs: number): readonly CheckReport[] {
    for (const { name, bytes } of this.#context.run.allUnfinished()) this.#onOutput(name, bytes);
    const started = this.#context.run.supervisor.processes.flatMap(({ spec, starts }) => (starts > 0 ? spec.name : []));
    const checks = this.#checksOf(
      this.#watches.map((watch) => watch.report(started, this.#context.clock.monotonicMs(), stopMs)),
    );
    if (this.#hasStarted && !this.#interrupted.signal.aborted) return checks;
    return checks.map((check) =>
      check.outcome === 'passed'
        ? { ...check, outcome: 'inconclusive', code: 'ended-early', detail: `the run ended early; ${check.detail}` }
        : check,
    );
  }

  /** Resolves when no probe runs any more. */
  async close(): Promise<void> {
    this.#listening.abort();
    this.#abort();
    await Promise.all(this.#polls);
  }

  #abort(): void {
    this.#interrupted.abort();
    this.#ending.abort();
  }

  #onOutput(name: string, output: Buffer): void {
    const text = output.toString();
    for (const watch of this.#watches) watch.onOutput(name, text, this.#context.clock.monotonicMs());
    if (this.#watches.some(({ culprit }) => culprit !== null)) this.#context.noteViolation();
  }

  #checksOf(reports: readonly ProbeReport[]): readonly CheckReport[] {
    this.#results.push(...reports.map(({ result }) => result));
    return reports.map(({ result, verdict }) => ({ kind: 'probe', subject: result.name, ...verdict }));
  }
}

/** Roles cannot show that a successor blocks on purpose, so the failure names the setting that says so. */
function withSuccessor(report: ProbeReport, { successorIn }: FollowedFaults): ProbeReport {
  const { verdict } = report;
  if (verdict.outcome !== 'failed' || (verdict.code !== 'not-recovered' && verdict.code !== 'outage')) return report;
  const successor = verdict.when && successorIn?.(verdict.when);
  if (successor === undefined) return report;

  const { name, cluster } = successor;
  const detail = `${verdict.detail}; ${name} had taken over by then (if ${cluster} cannot serve without a majority, set clusters.${cluster}.needsMajority to true)`;
  return { ...report, verdict: { ...verdict, detail } };
}
