/**
 * Runs a workload: the first pass, the clients during the steps, the recovery, and the final reads. The workload needs
 * no thread of its own: a delay in this thread only makes an operation look longer, which cannot fail a correct store.
 */

import { pause } from '../../../base/async/pause.ts';
import { pollUntil } from '../../../base/async/poll-until.ts';
import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import type { Result } from '../../../base/result.ts';
import type { Coverage } from '../../history/coverage.ts';
import type { WitnessEntry } from '../../history/verdict.ts';
import { hasChanged, isWrite, type Workload } from '../../history/workloads/history.ts';
import type { ReadKeys, WriteOptions, Written } from '../chosen-writes.ts';
import { Pause } from '../pause.ts';
import { Client, type ClientContext, now } from './client.ts';
import { Exposure } from './exposure.ts';
import { drain, readUntilSettled } from './final-reads.ts';
import { FirstPass } from './first-pass.ts';
import type { Lanes } from './key-reader.ts';
import { WriteLedger } from './ledger.ts';
import { Padding } from './padding.ts';
import { furtherLanes, type Placement, placeClients } from './placement.ts';
import type { Attempt, StoreNode, WorkloadPlan } from './plan.ts';
import { ReadRefusals } from './read-refusals.ts';
import { Recorder } from './recorder.ts';
import { firstKey, Requests } from './requests.ts';
import { unusualAdvice } from './response-advice.ts';
import { ResponseForms } from './response-forms.ts';
import { type Regression, Survey } from './survey.ts';
import { LockTraffic } from './traffic/lock.ts';
import { QueueTraffic } from './traffic/queue.ts';
import type { Traffic, TrafficContext } from './traffic/traffic.ts';
import { ValueTraffic } from './traffic/values.ts';
import { Visits } from './visits.ts';

export interface WorkloadSpec extends Partial<Pick<ClientContext, 'runningMs'>> {
  readonly plan: WorkloadPlan;
  readonly nodes: readonly StoreNode[];
  readonly seed: number;
  /** The path of the history file. */
  readonly history: string;
  /** Once a stale read has decided the verdict, the store gets only `cutShortMs` to recover. */
  readonly failsFast?: boolean;
}

const trafficKinds: Readonly<Record<Workload, new (context: TrafficContext) => Traffic>> = {
  register: ValueTraffic,
  set: ValueTraffic,
  counter: ValueTraffic,
  queue: QueueTraffic,
  lock: LockTraffic,
};

/** A client that has exited is replaced after this time, so that a crash loop does not take a whole CPU. */
const restartMs = 500;
/** How long after a heal the store still counts as disturbed. */
const aftermathMs = 5_000;
/** Enough to tell a lagging copy from a lost write. */
const cutShortMs = 5_000;
const sequenceFault = 'sequence';

export class WorkloadRun {
  readonly #plan: WorkloadPlan;
  readonly #failsFast: boolean;
  readonly #requests: Requests;
  readonly #ledger: WriteLedger;
  readonly #exposure: Exposure;
  readonly #recorder: Recorder;
  readonly #traffic: Traffic;
  readonly #survey: Survey;
  readonly #context: ClientContext;
  readonly #clients: ReadonlyMap<Client, Placement>;
  /** One client of each node. */
  readonly #finalReaders: readonly Client[];
  readonly #finalLanes: Lanes;
  readonly #steps = new Pause();
  readonly #life = new Pause();
  /** The pause between turns. The pause ends early when the faults change. */
  #rest = new Pause();
  #loops: Promise<PromiseSettledResult<void>[]> = Promise.resolve([]);
  readonly #visits: Visits;
  readonly #padding: Padding;
  #injections = 0;
  #isInSequence = false;
  /** The latest call of a write that was served. */
  #writtenMs = 0;
  /** The key of the last acknowledged write, which a new leader is the likeliest to lack. */
  #writtenKey = firstKey;

  /** Throws if the plan has too few clients, or if the history cannot be written. */
  constructor({ plan, nodes: given, seed, history, runningMs = now, failsFast = false }: WorkloadSpec) {
    this.#failsFast = failsFast;
    this.#padding = new Padding(plan.padding ?? 0, seed);
    const nodes = given.map((node) => this.#padding.around(node));
    const placements = placeClients(plan, nodes);
    const names = nodes.map(({ name }) => name);
    this.#plan = plan;
    this.#requests = new Requests(plan, seed);
    this.#ledger = new WriteLedger(plan);
    this.#exposure = new Exposure(plan, names);
    this.#recorder = new Recorder(history, plan, this.#ledger);
    this.#context = this.#clientContext(runningMs, new ResponseForms(nodes.length));
    this.#clients = new Map(placements.map((place) => [new Client(place.node, place.side, this.#context), place]));
    this.#finalReaders = nodes.flatMap((node) => this.#clientsAt(node).slice(0, 1));
    this.#finalLanes = [this.#finalReaders, ...furtherLanes(plan, nodes, this.#clients)];
    this.#traffic = new trafficKinds[plan.workload]({
      plan,
      nodes: names,
      requests: this.#requests,
      ledger: this.#ledger,
      exposure: this.#exposure,
      stopped: this.#steps.signal,
      isInjecting: () => this.#injections > 0,
      isDisturbed: () => this.#isDisturbed,
    });
    this.#visits = new Visits(placements, this.#traffic, this.#context, this.#steps.signal);
    this.#survey = new Survey(this.#finalReaders, this.#traffic, this.#context);
  }

  /**
   * Resolves when the store has data, and the clients are at work, to warnings about how the store's responses are
   * read. Rejects with what the first pass has found.
   */
  async start(): Promise<readonly Qualifier[]> {
    const { isAmbiguous, warnings } = await new FirstPass(
      [...this.#clients.keys()],
      this.#requests,
      this.#context,
    ).run();
    this.#record(this.#context.refusals.decide(isAmbiguous));
    await this.#survey.takeBaseline();
    const [writer] = this.#plan.operations.filter(isWrite).flatMap((type) => this.#survey.clientsWith(type));
    if (writer !== undefined) await this.#traffic.prepare?.(this.#clientsAt(writer.node));
    this.#ledger.startPeriod();
    const planned = [...this.#clients.values()].filter(({ isStandby }) => !isStandby);
    const turnMs = (1_000 * planned.length) / this.#plan.perSecond;
    this.#loops = Promise.allSettled([...this.#clients].map(([client, place]) => this.#work(client, place, turnMs)));
    return qualifiersOf('ambiguous-response', warnings);
  }

  /** Calls `inject` as soon as the store has something to lose, and at the latest after the timeout of a request. */
  async aroundInjection<T>(inject: () => Promise<T>): Promise<T> {
    this.#injections++;
    try {
      if (this.#traffic.isReadyForFault === false) this.#wake();
      await this.#until(() => this.#traffic.isReadyForFault !== false, this.#plan.timeoutMs);
      return await inject();
    } finally {
      this.#injections--;
    }
  }

  /**
   * Waits once until the store has something to lose. The sequence counts as a fault that overlaps each of its own
   * faults.
   */
  async aroundSequence<T>(execute: () => Promise<T>): Promise<T> {
    await this.aroundInjection(async () => this.faultInjected(sequenceFault, sequenceFault));
    this.#isInSequence = true;
    return execute().finally(() => {
      this.#isInSequence = false;
      this.faultHealed(sequenceFault);
    });
  }

  /**
   * Resolves to the key of an acknowledged write at this node, or to the error. Null if the workload cannot write
   * there.
   */
  writeAt(node: string): Promise<Result<string, string>> | null {
    return this.#visits.write(node);
  }

  /** Returns a function that says whether a write that was sent after this call has been acknowledged. */
  watchWrites(): () => boolean {
    const startMs = now();
    return () => this.#writtenMs >= startMs;
  }

  /** See `Visits.askMany`. */
  sendWrites(node: string, count: number, options: WriteOptions): Promise<Written> | null {
    if (options.isAlone) this.restUntil(options.signal);
    const next = this.#requests.loneWrites(options.values?.overwrite);
    return this.#visits.askMany(node, count, options, () => this.#padding.mark(next(), options));
  }

  /** Reads each of the keys that `which` selects once. Null if the workload cannot read at this node. */
  sendReads(node: string, which: ReadKeys, signal: AbortSignal): Promise<Written> | null {
    const keys = which === 'last' ? [this.#writtenKey] : [...this.#ledger.usedKeys];
    const next = () => ({ type: 'read', key: keys.pop() ?? firstKey }) as const;
    return this.#visits.askMany(node, keys.length, { isBurst: false, signal, isRead: true }, next);
  }

  /** See `Visits.prepareReads`. */
  prepareReads(signal: AbortSignal): Promise<void> {
    return this.#visits.prepareReads(this.#writtenKey, signal);
  }

  /** Returns how long the next read at this node will wait for its client program to start. */
  readerStartMs(node: string): number {
    return this.#visits.readers.startMsAt(node);
  }

  /** The planned clients begin no operation until `signal` aborts. */
  restUntil(signal: AbortSignal): void {
    this.#exposure.restUntil(signal);
  }

  /** Reads the key at this node until the node responds. Resolves after the first attempt. */
  readAt(node: string, key: string): Promise<void> {
    return this.#visits.read(node, key);
  }

  /** Reads the last written key at every node, again and again, until `signal` aborts. */
  keepReading(signal: AbortSignal): void {
    this.#visits.keepReading(() => this.#writtenKey, signal, this.#isInSequence);
  }

  faultInjected(id: string, command: string): void {
    this.#exposure.injected(id, command, this.#traffic.stake ?? 0, now());
    this.#recorder.faultsChanged();
    this.#wake();
  }

  faultHealed(id: string): void {
    this.#exposure.healed(id, now());
    this.#ledger.startPeriod();
    this.#recorder.faultsChanged();
    this.#wake();
  }

  /**
   * Ends a fault that keeps these nodes down for good. The nodes' clients fail each further request, and need not
   * recover.
   */
  retire(id: string, nodes: readonly string[]): void {
    for (const client of this.#clients.keys()) client.isRetired ||= nodes.includes(client.node.name);
    this.faultHealed(id);
  }

  /**
   * Resolves to what has not recovered, or to null, when the history is complete. All faults must be healed. `waitedMs`
   * is the part of `settleWithin` that the caller has already waited in vain.
   */
  async finish(waitedMs = 0): Promise<Regression | null> {
    const { workload, timeoutMs } = this.#plan;
    const isStale = () => this.#failsFast && this.#ledger.hasStaleRead;
    const isCutShort = isStale();
    const settleWithinMs = Math.max(
      Math.min(isCutShort ? cutShortMs : Infinity, this.#plan.settleWithinMs - waitedMs),
      Math.min(timeoutMs, this.#plan.settleWithinMs),
    );
    const context = { ...this.#context, plan: { ...this.#plan, settleWithinMs } };
    // The clients continue until a write succeeds, so that the history has the end of the last write gap.
    const startMs = now();
    this.#wake();
    const isWritable = await this.#until(() => this.#writtenMs >= startMs, settleWithinMs);
    if (isWritable) await this.#until(() => !this.#traffic.isObserving, settleWithinMs);
    this.#steps.end();
    this.#wake();
    for (const loop of await this.#loops) if (loop.status === 'rejected') throw loop.reason;
    await this.#visits.ended();
    // A client that stays connected to a queue may hold back values that it has prefetched.
    const others = [...this.#clients.keys()].filter((client) => !this.#finalReaders.includes(client));
    await Promise.all(others.map((client) => client.close()));
    const regression = await this.#survey.untilRecovered(isWritable ? settleWithinMs : timeoutMs);
    const decidedMs = now() + cutShortMs;
    // A node that has not recovered has had its time. Only a weaker consistency allows the others to lag for longer.
    const isStuck = regression !== null && this.#plan.guarantees.consistency === 'linearizable';
    const isDecided = () => (isStale() || isStuck) && now() >= decidedMs;
    if (workload === 'queue') await drain(this.#survey.clientsWith('definite'), this.#ledger, context);
    else if (workload !== 'lock') await readUntilSettled(this.#finalLanes, this.#ledger, context, isDecided);
    await this.close();
    return regression && isCutShort
      ? { ...regression, doubt: 'the wait was cut short after a stale read' }
      : regression;
  }

  /** Returns how the response to one of these operations was read, if the response may have been a rejection. */
  adviceOn(witness: readonly Pick<WitnessEntry, 'callMs'>[]): string | null {
    const [unusual] = witness.flatMap(({ callMs }) => this.#context.forms.unusualAt(callMs) ?? []);
    return unusual === undefined ? null : unusualAdvice(unusual);
  }

  coverage(): Coverage {
    return [...this.#exposure.coverage(), ...(this.#traffic.requirements ?? [])];
  }

  /** Counts the nodes on which each operation has succeeded again. Call this method after `finish`. */
  recoveryCoverage(): Coverage {
    const after = {
      phase: 'after',
      required: 1,
      advice: 'raise load.settleWithin if the store needs more time',
    } as const;
    return [
      { ...after, what: 'responding nodes', seen: this.#survey.clientsWith('response').length },
      ...this.#plan.operations.map((type) => ({
        ...after,
        what: `nodes serving ${type}`,
        seen: this.#survey.clientsWith(type).length,
      })),
      ...(this.#plan.guarantees.allow.includes('lost')
        ? [{ ...after, what: 'new values read back', seen: this.#ledger.readBacks }]
        : []),
    ];
  }

  /** The nodes that have served no operation in the end. Such nodes may be followers, or misconfigured. */
  get idleNodes(): readonly string[] {
    const serving = this.#plan.operations.flatMap((type) => this.#survey.clientsWith(type));
    return this.#finalReaders
      .filter((client) => !client.isRetired && !serving.includes(client))
      .map(({ node }) => node.name);
  }

  /** Ends all waits, so that `start` and `finish` reject. */
  cancel(): void {
    this.#steps.end();
    this.#life.end();
    this.#wake();
  }

  /** Safe to repeat. */
  async close(): Promise<void> {
    this.cancel();
    await Promise.all([this.#loops, this.#visits.ended()]);
    await Promise.all([...this.#clients.keys()].map((client) => client.close()));
    this.#record(this.#context.refusals.decide(false));
    this.#recorder.close();
  }

  async #work(client: Client, { role, isStandby }: Placement, turnMs: number): Promise<void> {
    const takeTurn = this.#traffic.turnsOf(client, role);
    while (!this.#steps.isOver) {
      const { signal } = this.#rest;
      // Jitter keeps the clients from marching in step.
      const dueMs = now() + turnMs * (0.5 + this.#requests.random.below(1_000) / 1_000);
      const isIdle = isStandby && !this.#isDisturbed && !this.#traffic.isObserving;
      const pauseMs = isIdle ? aftermathMs : this.#exposure.isResting ? 0 : await takeTurn();
      await pause(Math.max(dueMs - now(), pauseMs, client.isConnected ? 0 : restartMs), signal);
    }
  }

  get #isDisturbed(): boolean {
    return this.#injections > 0 || this.#exposure.hasActiveFault || now() < this.#exposure.changedMs + aftermathMs;
  }

  #wake(): void {
    this.#rest.end();
    this.#rest = new Pause();
  }

  #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    return pollUntil(condition, { timeoutMs, signal: this.#life.signal, nowMs: this.#context.runningMs });
  }

  #clientsAt(node: StoreNode): readonly Client[] {
    return [...this.#clients.keys()].filter((client) => client.node === node);
  }

  #clientContext(runningMs: () => number, forms: ResponseForms): ClientContext {
    let sessions = 0;
    const refusals = new ReadRefusals();
    return {
      plan: this.#plan,
      signal: this.#life.signal,
      runningMs,
      forms,
      refusals,
      newNumber: () => ++sessions,
      begin: (request, node) => {
        this.#ledger.begin(request);
        this.#exposure.begin(request, node);
      },
      record: (attempt) => {
        forms.record(attempt);
        this.#record(refusals.admit(attempt));
      },
    };
  }

  #record(attempts: readonly Attempt[]): void {
    for (const attempt of attempts) {
      this.#ledger.record(attempt);
      this.#exposure.record(attempt);
      this.#recorder.record(attempt);
      if (hasChanged(attempt)) this.#writtenKey = attempt.key;
      if (hasChanged(attempt) || (attempt.type === 'acquire' && attempt.outcome === 'ok'))
        this.#writtenMs = Math.max(this.#writtenMs, attempt.call);
    }
  }
}
