/** `awaitEtcd`: a fault waits for the application's calls, watches and leases, and these must return after it. */

import { err, ok, type Result } from '../../../base/result.ts';
import { listed } from '../../../base/text/english.ts';
import { type EtcdUse, lastingMs } from '../../../faults/model/etcd-use.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { watchEventsCount } from '../../etcd-uses.ts';
import type { CheckReport } from '../../result/result.ts';
import { type AwaitedEtcd, isInstanceOf, type Scenario } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { inconclusive } from '../judge.ts';
import { pause, pollUntil } from '../waits.ts';

type Uses = readonly EtcdUse[];
type Context = Pick<StepContext, 'clock' | 'interrupted'> & { readonly faults: Pick<StepContext['faults'], 'periods'> };

const pollMs = 100;
const startTimeoutMs = 20_000;
/** Enough for gRPC's keep-alives to detect a dead connection. The longest fault is added, for the client's back-off. */
const returnTimeoutMs = 30_000;
const firstRenewalTimeoutMs = 12_000;

export class EtcdWaits {
  readonly #awaited: Scenario['awaitEtcd'];
  readonly #context: Context;
  readonly #read: () => Promise<Uses>;
  /** The uses just before the first fault. */
  #before: Uses | null = null;
  #loss: string | null = null;

  constructor(awaited: Scenario['awaitEtcd'], context: Context, read: () => Promise<Uses>) {
    this.#awaited = awaited;
    this.#context = context;
    this.#read = read;
  }

  /** Call this while no fault is active. Resolves to why a fault would not meet the application, or to null. */
  async beforeFault(): Promise<string | null> {
    const awaited = this.#awaited;
    if (typeof awaited !== 'object') return null;
    if (this.#before !== null) return this.#untilReturned(awaited, this.#before);
    const met = await this.#until(startTimeoutMs, (uses) => absenceOf(awaited, uses));
    if (!met.ok)
      return `the step would not meet the application: ${met.error} after ${durationText(startTimeoutMs)} (awaitEtcd sets what is required)`;
    this.#before = met.value;
    return null;
  }

  /** Call this after the last heal. Resolves to no check if nothing has to return. */
  async check(): Promise<readonly CheckReport[]> {
    const [awaited, before] = [this.#awaited, this.#before];
    if (awaited === true) await this.#untilKnown();
    if (typeof awaited !== 'object' || before === null) return [];
    if (awaited.leaseHolders === 0 && !before.some(({ features }) => features.includes('watch'))) return [];
    const loss = await this.#untilReturned(awaited, before);
    if (this.#context.interrupted.aborted) return [];
    if (loss !== null) return [inconclusive('etcd-use', loss)];
    const eventsIn = (uses: Uses) => sum(uses, ({ watchEvents }) => watchEvents);
    const seen = eventsIn(await this.#read()) - eventsIn(before);
    const coverage = [{ what: watchEventsCount, phase: 'run', required: 0, seen, advice: '' }] as const;
    return [{ kind: 'etcd-use', outcome: 'passed', detail: 'the lasting watches and leases are back', coverage }];
  }

  /** Waits until it shows whether the leases are renewed, and whether they and the watches last. */
  async #untilKnown(): Promise<void> {
    const isUnrenewed = ({ leases, features }: EtcdUse) => leases.open > 0 && !features.includes('renewal');
    const isYoung = ({ leases, watches }: EtcdUse) => leases.open > leases.lasting || watches.open > watches.lasting;
    await this.#until(firstRenewalTimeoutMs, (uses) => uses.find(isUnrenewed)?.process ?? null);
    await this.#until(lastingMs + pollMs, (uses) => uses.find(isYoung)?.process ?? null);
  }

  async #untilReturned(awaited: AwaitedEtcd, before: Uses): Promise<string | null> {
    if (this.#loss !== null) return this.#loss;
    const faultsMs = this.#context.faults.periods.map(({ fromMs, toMs }) => toMs - fromMs);
    const timeoutMs = returnTimeoutMs + Math.max(0, ...faultsMs);
    const back = await this.#until(timeoutMs, (uses) => lossOf(awaited, before, uses));
    if (!back.ok)
      this.#loss = `${back.error} has not returned within ${durationText(timeoutMs)}: create it again after an error, or set awaitEtcd: {} if it is meant to end`;
    return this.#loss;
  }

  #until(timeoutMs: number, problemOf: (uses: Uses) => string | null): Promise<Result<Uses, string>> {
    const { clock, interrupted: signal } = this.#context;
    const poll = async () => {
      const uses = await this.#read();
      const problem = problemOf(uses);
      return problem === null ? ok(uses) : err(problem);
    };
    return pollUntil(poll, { timeoutMs, signal, clock, pause: () => pause(pollMs, signal, clock) });
  }
}

function absenceOf({ callers, watchers, leaseHolders }: AwaitedEtcd, uses: Uses): string | null {
  const silent = callers.find((name) => !uses.some((use) => use.hasResponse && isInstanceOf(use.process, name)));
  if (silent !== undefined) return `${silent} has not called etcd`;
  const having = (kind: 'watches' | 'leases') => uses.filter((use) => use.unreadable || use[kind].lasting > 0).length;
  if (having('watches') < watchers) return `${having('watches')} of ${watchers} watchers have a watch`;
  return having('leases') < leaseHolders ? `${having('leases')} of ${leaseHolders} lease holders have a lease` : null;
}

/** Compares the totals of all processes, because a watch or a lease may move with a lock to another process. */
function lossOf({ watchers, leaseHolders }: AwaitedEtcd, before: Uses, now: Uses): string | null {
  if (now.some(({ unreadable }) => unreadable)) return null;
  const required = {
    watches: watchers === 0 ? 0 : sum(before, ({ watches }) => watches.lasting),
    // A lease that is never renewed is meant to expire.
    leases:
      leaseHolders === 0
        ? 0
        : Math.max(
            leaseHolders,
            sum(before, ({ leases }) => leases.renewed),
          ),
  };
  for (const kind of ['watches', 'leases'] as const) {
    const released = sum(now, (use) => use[kind].released) - sum(before, (use) => use[kind].released);
    if (sum(now, (use) => use[kind].lasting) + released >= required[kind]) continue;
    const hasFewer = (old: EtcdUse) =>
      now.some((use) => use.process === old.process && use[kind].lasting < old[kind].lasting);
    const names = before.filter(hasFewer).map(({ process }) => process);
    return `a ${kind === 'watches' ? 'watch' : 'lease'} of ${listed(names, 'or')}`;
  }
  return null;
}

function sum(uses: Uses, countOf: (use: EtcdUse) => number): number {
  return uses.reduce((total, use) => total + countOf(use), 0);
}
