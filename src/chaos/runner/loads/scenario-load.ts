/** Runs the load of a scenario, of whichever kind, and turns its errors into check reports. */

import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Result } from '../../../base/result.ts';
import { messageOf } from '../../../base/thrown.ts';
import { clusterNames } from '../../../supervisor/participant.ts';
import { runClock } from '../../clock.ts';
import type { ReadKeys, WriteOptions, Written } from '../../load/chosen-writes.ts';
import { type CheckReport, onClock, type Span } from '../../result/result.ts';
import type { LoadChoice } from '../../scenario/scenario.ts';
import type { FailoverClient } from '../clusters/failovers.ts';
import type { FaultImpact } from '../clusters/fault-impact.ts';
import type { MemberClient } from '../clusters/member-requests.ts';
import { excuseWriteGap } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { withWriteGapClause } from '../expect/history-checks.ts';
import { MemberWrites, probeKey } from '../expect/member-writes.ts';
import { type AwaitedGap, beyondLimitMs, type PendingHeal } from '../faults/heal-wait.ts';
import { topologyOf } from '../faults/observed-run.ts';
import { gapEndedByHeal, uncheckedCluster, whileQuorumIsLeft } from '../faults/under-fault.ts';
import { inconclusive } from '../judge.ts';
import type { OpenRequest } from '../request.ts';
import { commandLoad } from './command-load.ts';
import { etcdLoad } from './etcd-load.ts';
import { HistoryCoverage } from './history-coverage.ts';
import type { AroundFault, AroundSequence, Load, LoadOptions } from './load.ts';
import { workloadLoad } from './workload.ts';

type Choices = { [Choice in LoadChoice as Choice['type']]: Choice };

const loadKinds: { [Type in keyof Choices]: (choice: Choices[Type], options: LoadOptions) => Load | null } = {
  none: () => null,
  plan: ({ plan }, options) => (options.context.members.size === 0 ? null : etcdLoad(plan, options)),
  workload: ({ plan }, options) => workloadLoad(plan, options),
  command: ({ command }, options) => commandLoad(command, options),
};

function createLoad<Type extends keyof Choices>(choice: Choices[Type] & { type: Type }, options: LoadOptions) {
  return loadKinds[choice.type](choice, options);
}

/** A cancelled job has only seconds for its report, and the checkers block this thread. */
const interruptedBytesMax = 32 * 2 ** 20;

export class ScenarioLoad implements FailoverClient, MemberClient {
  readonly #request: OpenRequest;
  readonly #context: StepContext;
  #load: Load | null = null;
  /**
   * The restores before the load, and the restores of fault steps. A history cannot be checked across other restores.
   */
  #knownRestores = 0;
  #startMs = 0;
  #onWritten = (_span: Span) => {};

  constructor(request: OpenRequest, context: StepContext) {
    this.#request = request;
    this.#context = context;
    context.gapSources.push((heal) => this.#gapsBefore(heal));
  }

  /** A load whose writes cannot be followed gets its whole limit under the faults. */
  #gapsBefore({ lastFaultMs, isNeedless }: PendingHeal): readonly AwaitedGap[] {
    const { run, stalls } = this.#context;
    const { writeGapMs } = this.#request.scenario.expect;
    if (this.#load === null || writeGapMs === null) return [];
    const { groups = clusterNames(run.participants) } = this.#load;
    if (!isNeedless(whileQuorumIsLeft(groups, topologyOf(run)))) return [];
    const hasWritten = this.#load.watchWrites?.();
    const endMs = (hasWritten ? stalls.runningMs() : stalls.runningMs(lastFaultMs)) + writeGapMs + beyondLimitMs;
    return [{ name: 'writeGap', isOver: () => hasWritten?.() === true || stalls.runningMs() > endMs }];
  }

  /** Resolves to null, or to the reason why the load cannot start. */
  async start(): Promise<CheckReport | null> {
    const { progress } = this.#request;
    this.#load = this.#create();
    if (this.#load === null) return null;
    this.#startMs = this.#context.clock.monotonicMs();
    this.#knownRestores = this.#restores;
    progress.begin('start the load, without faults', 0);
    return this.#load.start().then(() => null, reportError);
  }

  /** See `Load.tryWrites`. */
  async tryWrites(members: readonly string[]): Promise<Result<string, string> | null> {
    this.#load = this.#create();
    return (await this.#load?.tryWrites?.(members).catch(() => null)) ?? null;
  }

  #create(): Load | null {
    const { scenario, seed } = this.#request;
    return createLoad(scenario.load, { context: this.#context, seed, history: this.#history });
  }

  get #history(): string {
    return join(this.#request.rawFolder, 'history.jsonl');
  }

  get #restores(): number {
    return this.#context.faults.timeline.records.filter(({ fault }) => fault.type === 'restore').length;
  }

  readonly aroundFault: AroundFault = (command, execute) => {
    if (this.#load !== null && command.type === 'restore') this.#knownRestores++;
    return this.#load?.aroundFault?.(command, execute) ?? execute();
  };

  readonly aroundSequence: AroundSequence = (execute) => this.#load?.aroundSequence?.(execute) ?? execute();

  /** Sets the listener for each time span in which a write of `sendWrites` was both sent and acknowledged. */
  followWrites(onWritten: (span: Span) => void): void {
    this.#onWritten = onWritten;
  }

  sendWrites(member: string, count: number, options: WriteOptions): Promise<Written> | null {
    const { clock } = this.#context;
    const fromMs = clock.monotonicMs();
    const noted = (written: Written) => {
      if (written.acknowledged > 0) this.#onWritten({ fromMs, toMs: clock.monotonicMs() });
      return written;
    };
    return this.#sendWrites(member, count, options)?.then(noted) ?? null;
  }

  /** Without a load, only etcd takes writes. A single write then fills a Raft message, so that logs stay short. */
  #sendWrites(member: string, count: number, options: WriteOptions): Promise<Written> | null {
    if (this.#load !== null) return this.#load.sendWrites?.(member, count, options) ?? null;
    const { members, prefix, clock } = this.#context;
    const endpoint = members.get(member);
    if (endpoint === undefined) return null;
    return new MemberWrites(endpoint, `${prefix}${probeKey}`, options.signal, clock).send(count, options);
  }

  sendReads(member: string, keys: ReadKeys, signal: AbortSignal): Promise<Written> | null {
    return this.#load?.sendReads?.(member, keys, signal) ?? null;
  }

  async prepareReads(signal: AbortSignal): Promise<void> {
    await this.#load?.prepareReads?.(signal);
  }

  readerStartMs(member: string): number {
    return this.#load?.readerStartMs?.(member) ?? 0;
  }

  restUntil(signal: AbortSignal): void {
    this.#load?.restUntil?.(signal);
  }

  writeAt(member: string): Promise<Result<string, string>> | null {
    return this.#load?.writeAt?.(member) ?? null;
  }

  readonly readAt: NonNullable<FailoverClient['readAt']> = async (member, written) =>
    this.#load?.readAt?.(member, written);

  /** Finishes the load, and checks its history. All faults must be healed. `waitedMs` is as for `Load.finish`. */
  async check(impact: FaultImpact, waitedMs: number): Promise<readonly CheckReport[]> {
    const { progress, interrupted } = this.#request;
    if (this.#load === null) return [];
    if (this.#restores > this.#knownRestores)
      return [
        inconclusive(
          'load',
          'the cluster was restored outside the steps, so the history cannot be checked: use the step fault: restore',
        ),
      ];
    progress.begin('read all keys once more, and check the history', 0);
    const error = await this.#load.finish(waitedMs).then(() => null, reportError);
    if (interrupted.aborted) return this.checkUnfinished(impact);
    if (error === null) return this.#checkHistory(this.#load, impact, false);
    // A crash cancels a workload. After any other error, the history may lack writes.
    return this.#context.interrupted.aborted ? [error, ...(await this.checkUnfinished(impact))] : [error];
  }

  /**
   * Stops the clients at once, unless stopping them would spoil the history. Never rejects: `close` reports the error.
   */
  async cutShort(): Promise<void> {
    if (this.#load?.recordsPending) await this.#load.close().catch(() => {});
  }

  /** Checks the history so far, without final reads. No check passes. */
  async checkUnfinished(impact: FaultImpact): Promise<readonly CheckReport[]> {
    if (!this.#load?.recordsPending || this.#restores > this.#knownRestores) return [];
    const error = await this.#load.close().then(() => null, reportError);
    if (error !== null) return [error];
    if (this.#request.interrupted.aborted && statSync(this.#history).size > interruptedBytesMax) {
      this.#request.report(
        'the history is too long to be checked after an interruption: with --report, pass its history.jsonl to clusterctl chaos check',
      );
      return [];
    }
    return this.#checkHistory(this.#load, impact, true)
      .filter(({ kind }) => kind === 'history')
      .map((report) =>
        report.outcome === 'passed'
          ? { ...report, outcome: 'inconclusive', code: 'ended-early', detail: `the run ended early; ${report.detail}` }
          : report,
      );
  }

  #checkHistory(load: Load, impact: FaultImpact, isUnfinished: boolean): readonly CheckReport[] {
    const { scenario } = this.#request;
    const toRunClock = runClock(this.#startMs);
    const counts = new HistoryCoverage(
      { fromMs: this.#startMs, toMs: this.#context.clock.monotonicMs() },
      this.#context.faults.periods,
      toRunClock,
    );
    const { groups = clusterNames(this.#context.run.participants) } = load;
    const excusedMs = (fromMs: number, toMs: number) =>
      impact.lostMs(groups, { fromMs: toRunClock(fromMs), toMs: toRunClock(toMs) });
    const { run, faults } = this.#context;
    const clauses: (string | null)[] = [];
    const onGap = (fromMs: number, toMs: number) => {
      const gap = { check: 'history', fromMs: toRunClock(fromMs), toMs: toRunClock(toMs) } as const;
      clauses.push(gapEndedByHeal(gap, faults.timeline.records, whileQuorumIsLeft(groups, topologyOf(run))));
    };
    const unchecked =
      scenario.load.type === 'plan' ? uncheckedCluster(faults.timeline.records, run.observer.observation()) : null;
    if (unchecked !== null) this.#context.qualify(unchecked.code, unchecked.text, 0);
    return load
      .check({ ...scenario.expect, isUnfinished, excusedMs, onGap }, counts)
      .map((report) => withWriteGapClause(report, clauses))
      .map((report) =>
        excuseWriteGap(onClock(report, toRunClock), scenario.expect.writeGapMs, this.#context, (span) =>
          impact.lostMs(groups, span),
        ),
      );
  }

  async close(): Promise<void> {
    await this.#load?.close();
  }
}

function reportError(error: unknown): CheckReport {
  return inconclusive('load', messageOf(error));
}
