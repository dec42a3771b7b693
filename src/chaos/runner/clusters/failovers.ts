/**
 * Watches whether a cluster goes on without one member, for `until: failover` and `expect.failover`.
 *
 * Another member must lead. A new client then writes there, because the planned clients may be stuck at the absent
 * member, and another reads that key at the absent member. A standby that is ready may not be eligible yet, as with
 * Patroni's `synchronous_mode`, so a step first waits for as long as the longest failover so far.
 */

import type { Result } from '../../../base/result.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { takesOneAway } from '../../../faults/planning/plan.ts';
import { clusterNameOf, clustersOf, followedLeaders, withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { isPartition } from '../../../supervisor/observe/links.ts';
import { type FaultFacts, isEtcd, type Observation } from '../../../supervisor/observe/model.ts';
import { canHaveLeader, declaredClusters, isRaft } from '../../../supervisor/participant.ts';
import type { CheckReport } from '../../result/result.ts';
import { leavesOf } from '../../scenario/references.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { mainRafts } from '../../tested-clusters.ts';
import type { Check } from '../check.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { isBack } from '../faults/downtime.ts';
import type { FaultListener } from '../faults/fault-watch.ts';
import type { ObservedRun } from '../faults/observed-run.ts';
import { pause } from '../waits.ts';

/**
 * The requests that a load makes for a failover. The requests are part of the load's history, as far as the history
 * covers such requests.
 */
export interface FailoverClient {
  /** Resolves to the key of an acknowledged write, or to the error. Null if the load cannot write to this member. */
  writeAt(member: string): Promise<Result<string, string>> | null;
  /** Reads what `leader` has just written, until the member responds. Resolves after the first attempt. */
  readAt?(member: string, written: { readonly key: string; readonly leader: string }): Promise<void>;
}

/** The time in which one member was away, and no other fault was active. Times are on the clock of the run. */
export interface Failover {
  readonly cluster: string;
  readonly fault: FaultFacts;
  /** Whether the absent member led when the fault began. */
  readonly isOfLeader: boolean;
  /** From when progress can be expected. */
  readonly fromMs: number;
  /**
   * Resolves when the other members have taken over and the absent member has been asked, or when the watch is over.
   */
  readonly ended: Promise<void>;
  /** When the other members had taken over, or the watch was over. Null until then. */
  toMs: number | null;
  /** Null until another member leads. */
  leader: { readonly name: string; readonly sinceMs: number } | null;
  /** What is still missing, or null if the other members have taken over. */
  problem: string | null;
  hasWritten: boolean;
}

type FailoverContext = Pick<StepContext, 'clock' | 'faults' | 'stalls' | 'until' | 'noteViolation'> & {
  readonly run: ObservedRun;
};

const retryMs = 100;
const restMinMs = 5_000;
/** A deposed leader that serves stale reads responds at once. A correct leader may wait until the heal. */
const staleReadMs = 300;

export class Failovers implements Check {
  readonly afterViolation = 'failures';
  readonly #context: FailoverContext;
  readonly #client: FailoverClient;
  readonly #limitMs: number | undefined;
  readonly #isRequired: boolean;
  readonly #all: Failover[] = [];
  /** Aborts when the faults change. */
  #watch = new AbortController();
  readonly #leave: () => void;

  constructor({ steps, expect }: Pick<Scenario, 'steps' | 'expect'>, context: FailoverContext, client: FailoverClient) {
    this.#context = context;
    this.#client = client;
    this.#limitMs = expect.failoverMs;
    this.#isRequired = expect.requiresFailover === true;
    const isAwaited = leavesOf(steps).some(
      ({ action }) => action.type === 'fault' && action.untilFailover !== undefined,
    );
    const isWanted = isAwaited || this.#limitMs !== undefined;
    const listener: FaultListener = {
      onInjected: ({ fault }) => {
        this.#endWatch();
        if (fault.effectiveMs !== null) this.#begin(fault);
      },
      onEffective: ({ fault, heal }) => {
        if (heal === null) this.#begin(fault);
      },
      onHealed: () => this.#endWatch(),
    };
    this.#leave = context.faults.follow(isWanted ? listener : {});
  }

  /** Returns the failover under an effective fault. Undefined if another fault was active, or another member was away. */
  of(id: string): Failover | undefined {
    return this.#all.find(({ fault }) => fault.id === id);
  }

  /**
   * Returns how long to wait before the next failover is demanded. A ready member of a Raft can vote. A ready standby
   * may not be eligible for promotion yet, and its cluster notices the standby's return no faster than the cluster has
   * noticed a loss.
   */
  restMs(): number {
    const { participants } = this.#context.run;
    // A rest would prolong the active fault.
    if (this.#context.faults.timeline.active.length > 0) return 0;
    if (declaredClusters(participants).every((name) => mainRafts(participants).includes(name))) return 0;
    const complete = this.#all.filter(({ problem }) => problem === null);
    return Math.max(restMinMs, ...complete.map((failover) => this.#lastedMs(failover)));
  }

  /** Judges `expect.failover`. All faults must be healed. */
  judge(): readonly CheckReport[] {
    const limitMs = this.#limitMs;
    if (limitMs === undefined) return [];
    const judged = this.#all.filter((failover) => this.#isJudged(failover));
    const late = judged.flatMap((failover) => this.#miss(failover, limitMs) ?? []);
    const worst = late.find(({ outcome }) => outcome === 'failed') ?? late[0];
    if (worst !== undefined) return [worst];
    const complete = judged.filter(({ problem }) => problem === null);
    const longest = durationText(Math.max(0, ...complete.map((failover) => this.#lastedMs(failover))));
    const progress = complete.every(({ hasWritten }) => hasWritten)
      ? `had a leader and accepted a write within ${longest}`
      : `had a leader within ${longest}; writes are not checked without a load on the members`;
    const caveat = complete.some(({ isOfLeader }) => isOfLeader)
      ? ''
      : '; only followers were away, so no leader was replaced';
    const detail =
      complete.length === 0 ? 'no member was away alone for long enough' : `the majority ${progress}${caveat}`;
    const [seen, required] = [complete.length, Number(this.#isRequired)];
    const advice = 'add a step such as { fault: kill leader, for: 30s, until: failover } after wait: caught-up';
    return [
      {
        kind: 'failover',
        outcome: 'passed',
        detail,
        coverage: [{ what: 'failovers', phase: 'run', required, seen, advice }],
      },
    ];
  }

  async close(): Promise<void> {
    this.#leave();
    this.#watch.abort();
    await Promise.all(this.#all.map(({ ended }) => ended));
  }

  #isJudged({ cluster }: Pick<Failover, 'cluster'>): boolean {
    return mainRafts(this.#context.run.participants).includes(cluster);
  }

  #lastedMs({ fromMs, toMs }: Failover): number {
    return (toMs ?? this.#context.clock.monotonicMs()) - fromMs;
  }

  /**
   * Returns the report of a failover that has missed its limit, or null. Stalls extend the limit: with 5 s and a stall
   * of 0.3 s, a failover after 5.2 s is in time, and no failover after 5.3 s is a failure. The miss is inconclusive if
   * the fault ended before the extended limit, or if stalls took a quarter of the wait.
   */
  #miss(failover: Failover, limitMs: number): CheckReport | null {
    const { clock, stalls } = this.#context;
    const { cluster, fault, fromMs, problem } = failover;
    const when = { fromMs, toMs: failover.toMs ?? clock.monotonicMs() };
    if (when.toMs < fromMs + limitMs) return null;

    const deadlineMs = stalls.extendedEndMs(fromMs, limitMs);
    const isOverdue = when.toMs >= deadlineMs;
    // A stall after the deadline excuses nothing, and an early stall does not excuse a much longer outage.
    const isSpoiled = stalls.explain({ fromMs, toMs: Math.min(deadlineMs, when.toMs) }) && stalls.explain(when);
    if (problem === null && !isOverdue && !isSpoiled) return null;

    const what = problem ?? `the majority took over only after ${durationText(when.toMs - fromMs)}`;
    const detail = `${cluster} made no progress within ${durationText(limitMs)} of ${fault.command}: ${what} (expect.failover sets the limit)`;
    const report: CheckReport = { kind: 'failover', outcome: 'failed', code: 'no-failover', detail, when };
    const stalledMs = !isOverdue || isSpoiled ? stalls.within(when) : undefined;
    return excuseMissedProgress(report, this.#context, { stalledMs });
  }

  /** Notes a violation as soon as the limit is missed. `ended` aborts when the failover is over. */
  async #watchLimit(failover: Failover, ended: AbortSignal): Promise<void> {
    const { clock, stalls } = this.#context;
    const limitMs = this.#limitMs;
    if (limitMs === undefined || !this.#isJudged(failover)) return;

    const leftMs = () => stalls.extendedEndMs(failover.fromMs, limitMs) - clock.monotonicMs();
    while (leftMs() > 0 && !ended.aborted) await pause(leftMs(), ended, clock);
    if (this.#miss(failover, limitMs)?.outcome === 'failed') this.#context.noteViolation();
  }

  #endWatch(): void {
    for (const failover of this.#all) failover.toMs ??= this.#context.clock.monotonicMs();
    this.#watch.abort();
    this.#watch = new AbortController();
  }

  #begin(fault: FaultFacts): void {
    const { run, clock, faults } = this.#context;
    const injection = injectionOf(fault);
    if (this.of(fault.id) !== undefined || injection === null || !takesOneAway(injection)) return;
    const isAway = ({ name }: { readonly name: string }) => fault.targets.includes(name);
    const members = clustersOf(run.observer.observation().processes).find((cluster) => cluster.some(isAway)) ?? [];
    const [away, others] = [members.find(isAway), members.filter((member) => !isAway(member))];
    if (away === undefined || others.length === 0 || !others.every(isBack)) return;
    // A cut of the absent member's own links takes nothing from the other members. `expect.failover` still requires a
    // single fault.
    const isHarmless = ({ links }: FaultFacts) =>
      !this.#isJudged({ cluster: clusterNameOf(away) }) &&
      links.length > 0 &&
      links.every(({ from, to }) => from === away.name || to === away.name);
    if (!faults.timeline.active.every(({ fault: other }) => other.id === fault.id || isHarmless(other))) return;
    const { calls = [], events } = run.observer.observation();
    const isMember = (name: string) => members.some((member) => member.name === name);
    const peers = withVotes(run.participants, run.observer.observation()).filter(({ name }) => isMember(name));
    if (isRaft(peers) && !canHaveLeader(peers, (peer) => !isAway(peer))) return;
    // If the links between the members bypass the relay, an isolation cuts off only clients.
    const hasPeerLinks = isEtcd(away) || calls.some(({ caller, server }) => isMember(caller) && isMember(server));
    if (isPartition(injection.type) && !hasPeerLinks) return;
    const lastChange = events
      .filter((event) => event.type === 'leader-changed')
      .findLast(({ to, atMs }) => isMember(to) && atMs <= fault.injectedMs);
    const { signal } = this.#watch;
    const failover: Failover = {
      cluster: clusterNameOf(away),
      fault,
      isOfLeader: lastChange?.to === away.name,
      fromMs: faults.timeline.records.reduce(
        (ms, { heal }) => Math.max(ms, heal?.backOffEndMs ?? 0),
        clock.monotonicMs(),
      ),
      toMs: null,
      leader: null,
      problem: 'no other member leads',
      hasWritten: false,
      // The events of this moment must reach all listeners before the first poll.
      ended: Promise.resolve().then(() =>
        this.#follow(
          failover,
          away.name,
          others.map(({ name }) => name),
          signal,
        ),
      ),
    };
    this.#all.push(failover);
  }

  async #follow(failover: Failover, away: string, others: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const ended = new AbortController();
    const [key] = await Promise.all([
      this.#untilProgress(failover, others, signal).finally(() => ended.abort()),
      this.#watchLimit(failover, ended.signal),
    ]);

    const leader = failover.leader?.name;
    const read = key === null || leader === undefined ? undefined : this.#client.readAt?.(away, { key, leader });
    if (read !== undefined) await Promise.race([read, pause(staleReadMs, signal, clock)]);
  }

  /** Resolves to the key that was written, or to null if there is none. */
  async #untilProgress(failover: Failover, others: readonly string[], signal: AbortSignal): Promise<string | null> {
    const { clock } = this.#context;
    let name: string | undefined;
    const problemOf = (now: Observation) => {
      name = followedLeaders(now).find((leader) => others.includes(leader.name))?.name;
      return name === undefined ? 'no other member leads' : null;
    };
    for (; !signal.aborted; await pause(retryMs, signal, clock)) {
      await this.#context.until(Number.POSITIVE_INFINITY, problemOf, signal);
      if (signal.aborted || name === undefined) continue;
      const leader = name;
      if (failover.leader?.name !== leader) {
        failover.leader = { name: leader, sinceMs: clock.monotonicMs() };
        failover.problem = `${leader} leads, but has not acknowledged a write`;
      }
      const written = await this.#client.writeAt(leader);
      if (signal.aborted) break;
      if (written?.ok === false) {
        failover.problem = `${leader} leads, but accepts no write (${written.error})`;
        continue;
      }
      Object.assign(failover, { problem: null, hasWritten: written !== null, toMs: clock.monotonicMs() });
      return written?.value ?? null;
    }
    return null;
  }
}
