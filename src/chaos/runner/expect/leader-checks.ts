/** Follows who leads during a scenario, and judges `expect.leaderless` and `expect.oneLeader`. */

import type { Clock } from '../../../base/ports.ts';
import { clusterNameOf, clustersOf, isRestore, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { LeaderTimeline } from '../../../supervisor/observe/leader-timeline.ts';
import type { Member } from '../../../supervisor/observe/model.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import { fromUnixMs, fromUptimeMs } from '../../clock.ts';
import { type CheckReport, moment, type Span } from '../../result/result.ts';
import type { Expectations, LeaderlessLimit } from '../../scenario/scenario.ts';
import type { Check, Verdicts } from '../check.ts';
import type { FaultImpact } from '../clusters/fault-impact.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import type { StepContext } from '../context/step-context.ts';
import { type AwaitedGap, beyondLimitMs, type PendingHeal } from '../faults/heal-wait.ts';
import { type ObservedRun, topologyOf } from '../faults/observed-run.ts';
import { gapEndedByHeal, whileQuorumIsLeft, withClause } from '../faults/under-fault.ts';
import { inconclusive } from '../judge.ts';
import { OneLeaderTally } from './one-leader.ts';

type LeaderContext = Pick<StepContext, 'clock' | 'stalls' | 'faults' | 'gapSources'> & {
  readonly run: ObservedRun & { readonly observer: Observer };
};

/** How much longer than its limit a heal waits for a cluster whose time without a leader is excused. */
const excusedMaxMs = 10_000;

export class LeaderChecks implements Check {
  readonly afterViolation = 'safety';
  readonly #context: LeaderContext;
  readonly #participants: readonly Participant[];
  readonly #observer: Observer;
  readonly #expect: Pick<Expectations, 'leaderless' | 'oneLeader'>;
  readonly #timeline = new LeaderTimeline();
  /** One tally for each cluster that `oneLeader` is about. */
  #tallies: readonly { readonly names: readonly string[]; readonly tally: OneLeaderTally }[] = [];
  readonly #leave: (() => void)[];
  readonly #clock: Clock;
  readonly #impact: FaultImpact;

  /** Create the checks before the processes start. */
  constructor(expect: Pick<Expectations, 'leaderless' | 'oneLeader'>, context: LeaderContext, impact: FaultImpact) {
    const { observer, participants } = context.run;
    this.#context = context;
    this.#participants = participants;
    this.#impact = impact;
    this.#clock = context.clock;
    this.#observer = observer;
    this.#expect = expect;
    context.gapSources.push((heal) => expect.leaderless.flatMap((limit) => this.#gapsBefore(heal, limit)));
    this.#leave = [
      observer.follow((event) => {
        this.#timeline.add(event);
        if (isRestore(event)) for (const { tally } of this.#tallies) tally.forgetTerms();
      }),
    ];
  }

  /** Called before the first step. Servers may all take themselves for the leader until they have found each other. */
  start(): void {
    if (this.#expect.oneLeader === null) return;
    this.#tallies = clustersOf(this.#members(null)).map((members) => {
      const names = members.map(({ name }) => name);
      const excusedMs = (process: string, silence: Span) => this.#impact.targetedMs(process, silence);
      return { names, tally: new OneLeaderTally(this.#awake(names), this.#clock.monotonicMs(), excusedMs) };
    });
    const tallyOf = (process: string) => this.#tallies.find(({ names }) => names.includes(process))?.tally;
    this.#leave.push(
      this.#observer.followRoles({
        onSample: (sample) =>
          tallyOf(sample.process)?.onSample({
            ...sample,
            askedMs: fromUptimeMs(sample.askedMs),
            heardMs: fromUptimeMs(sample.heardMs),
          }),
        onAsleep: (process) => tallyOf(process)?.asleep(process, this.#clock.monotonicMs()),
      }),
    );
  }

  judge({ earlyEnd }: Pick<Verdicts, 'earlyEnd'> = {}): readonly CheckReport[] {
    const { leaderless, oneLeader } = this.#expect;
    const ofClusters = this.#tallies.flatMap(({ names, tally }) => {
      if (oneLeader === null) return [];
      const { when, ...conclusion } = tally.judge(oneLeader, this.#awake(names), this.#clock.monotonicMs());
      const isBlind = this.#participants.some(
        ({ name, declared }) => names.includes(name) && declared?.infersStepDowns,
      );
      if (
        isBlind &&
        oneLeader === 'always' &&
        conclusion.outcome !== 'inconclusive' &&
        tally.leaders > 1 &&
        !tally.hasTwoInOneTerm
      )
        return inconclusive(
          'one-leader',
          'the leader has changed, and no log line says when the old one stepped down: add the pattern follower',
        );
      return { kind: 'one-leader' as const, ...conclusion, when: when && moment(when.fromMs) };
    });
    return [
      ...leaderless.map((limit) => ({
        ...this.#leaderless(limit, earlyEnd?.atMs),
        subject: limit.cluster ?? undefined,
      })),
      ...ofClusters,
    ];
  }

  close(): void {
    for (const leave of this.#leave) leave();
  }

  /** The time after `endMs` does not count. */
  #leaderless({ cluster, limitMs }: LeaderlessLimit, endMs = Number.POSITIVE_INFINITY): CheckReport {
    const { stalls } = this.#context;
    const ids = this.#members(cluster).flatMap(({ member }) => member.clusterId ?? []);
    const hasLed = (id: string) => this.#timeline.periods.some((period) => period.cluster === id);
    if (ids.length === 0 || !ids.every(hasLed))
      return inconclusive(
        'leaderless',
        'no leader was ever seen: check that the members report their roles in `clusterctl status`',
      );
    // A restore gives a cluster another id if one of its members has a new address.
    const isOurs = (leader: string) => this.#members(cluster).some(({ name }) => name === leader);
    if (this.#timeline.periods.some((period) => isOurs(period.leader) && !ids.includes(period.cluster)))
      return inconclusive(
        'leaderless',
        'the cluster ID changed, so the time without a leader cannot be measured: remove expect.leaderless from scenarios with a restore',
      );
    const gaps = this.#gaps(cluster, endMs);
    const longestMs = gaps.reduce((most, { countedMs }) => Math.max(most, countedMs), 0);
    const excuse = gaps.some(({ excusedMs }) => excusedMs > 0) ? ', not counting the time that faults excuse' : '';
    const detail = `at most ${Math.round(longestMs)} ms without a leader${excuse}`;
    if (longestMs <= limitMs) {
      const clauses = gaps.map(({ group, when }) => this.#healClause(group, when));
      const seen = this.#timeline.periods.filter((period) => ids.includes(period.cluster)).length;
      const coverage = [{ what: 'leaders', phase: 'run', required: 1, seen, advice: 'add wait: leader' }] as const;
      return { kind: 'leaderless', outcome: 'passed', detail: withClause(detail, clauses), coverage };
    }
    const tooLong = gaps.filter(({ countedMs }) => countedMs > limitMs);
    const { when, excusedMs = 0 } =
      tooLong.find((gap) => !stalls.explain(gap.when, limitMs + gap.excusedMs)) ?? tooLong[0] ?? {};
    return excuseMissedProgress<CheckReport>(
      { kind: 'leaderless', outcome: 'failed', code: 'no-leader', detail: `${detail}, more than ${limitMs} ms`, when },
      this.#context,
      { limitMs: limitMs + excusedMs },
    );
  }

  #healClause(group: string, when: Span): string | null {
    const { faults, run } = this.#context;
    const gap = { check: 'leaderless', ...when } as const;
    return gapEndedByHeal(gap, faults.timeline.records, whileQuorumIsLeft([group], topologyOf(run)));
  }

  #gapsBefore({ isNeedless }: PendingHeal, { cluster, limitMs }: LeaderlessLimit): readonly AwaitedGap[] {
    const groups = new Set(this.#members(cluster).map(clusterNameOf));
    const isAwaited = (group: string) =>
      this.#gaps(cluster, Number.POSITIVE_INFINITY).some(
        (gap) => gap.group === group && gap.isOpen && gap.countedMs <= limitMs + beyondLimitMs,
      );
    // Time that faults excuse does not count, so it would never use up the limit.
    const endMs = this.#clock.monotonicMs() + limitMs + excusedMaxMs;
    return [...groups]
      .filter((group) => isNeedless(whileQuorumIsLeft([group], topologyOf(this.#context.run))))
      .map((group) => ({ name: 'leaderless', isOver: () => !isAwaited(group) || this.#clock.monotonicMs() > endMs }));
  }

  /** Returns the times without a leader, on the clock of the run. */
  #gaps(
    cluster: string | null,
    endMs: number,
  ): readonly {
    readonly group: string;
    readonly when: Span;
    readonly countedMs: number;
    readonly excusedMs: number;
    readonly isOpen: boolean;
  }[] {
    const nowMs = this.#clock.now();
    const names = new Map(this.#members(cluster).map((one) => [one.member.clusterId ?? '', clusterNameOf(one)]));
    return [...names].flatMap(([id, name]) =>
      this.#timeline.leaderless(nowMs, [id]).map(({ fromMs, toMs }) => {
        const when = { fromMs: fromUnixMs(fromMs, this.#clock), toMs: fromUnixMs(toMs, this.#clock) };
        const excusedMs = this.#impact.leaderlessMs(name, when);
        const countedMs = toMs - fromMs - excusedMs - Math.max(0, when.toMs - endMs);
        return { group: name, when, excusedMs, countedMs, isOpen: toMs === nowMs };
      }),
    );
  }

  /** Returns the members of the cluster with this name. Null means the members that the word `leader` is about. */
  #members(cluster: string | null): readonly Member[] {
    const { processes } = withClusters(this.#observer.observation(), cluster === null ? undefined : [cluster]);
    return clustersOf(processes).flat();
  }

  #awake(names: readonly string[]): readonly string[] {
    const { processes } = this.#observer.observation();
    return processes.filter(({ name, state }) => names.includes(name) && state === 'running').map(({ name }) => name);
  }
}
