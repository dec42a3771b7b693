/** Follows who leads during a scenario, and judges `expect.leaderless` and `expect.oneLeader`. */

import type { Clock } from '../../../base/ports.ts';
import { clustersOf, isRestore, withClusters } from '../../../supervisor/observe/cluster-progress.ts';
import { LeaderTimeline } from '../../../supervisor/observe/leader-timeline.ts';
import type { Member } from '../../../supervisor/observe/model.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';
import { fromUnixMs, fromUptimeMs } from '../../clock.ts';
import { type CheckReport, moment } from '../../result/result.ts';
import type { Expectations, LeaderlessLimit } from '../../scenario/scenario.ts';
import type { Stalls } from '../context/stalls.ts';
import { inconclusive } from '../judge.ts';
import { OneLeaderTally } from './one-leader.ts';

export class LeaderChecks {
  readonly #observer: Observer;
  readonly #expect: Pick<Expectations, 'leaderless' | 'oneLeader'>;
  readonly #timeline = new LeaderTimeline();
  /** One for each cluster that `oneLeader` is about. */
  #tallies: readonly { readonly names: readonly string[]; readonly tally: OneLeaderTally }[] = [];
  readonly #leave: (() => void)[];
  readonly #clock: Clock;

  /** Create it before the processes start. */
  constructor(observer: Observer, expect: Pick<Expectations, 'leaderless' | 'oneLeader'>, clock: Clock) {
    this.#clock = clock;
    this.#observer = observer;
    this.#expect = expect;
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
      return { names, tally: new OneLeaderTally(this.#awake(names), this.#clock.monotonicMs()) };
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

  judge(stalls: Stalls): readonly CheckReport[] {
    const { leaderless, oneLeader } = this.#expect;
    const ofClusters = this.#tallies.flatMap(({ names, tally }) => {
      if (oneLeader === null) return [];
      const { when, ...conclusion } = tally.judge(oneLeader, this.#awake(names), this.#clock.monotonicMs());
      return { kind: 'one-leader' as const, ...conclusion, when: when && moment(when.fromMs) };
    });
    return [
      ...leaderless.map((limit) => ({ ...this.#leaderless(limit, stalls), subject: limit.cluster ?? undefined })),
      ...ofClusters,
    ];
  }

  close(): void {
    for (const leave of this.#leave) leave();
  }

  #leaderless({ cluster, limitMs }: LeaderlessLimit, stalls: Stalls): CheckReport {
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
    const longestMs = this.#timeline.longestLeaderlessMs(this.#clock.now(), ids);
    const detail = `at most ${Math.round(longestMs)} ms without a leader`;
    if (longestMs <= limitMs) {
      const seen = this.#timeline.periods.filter((period) => ids.includes(period.cluster)).length;
      const coverage = [{ what: 'leaders', phase: 'run', required: 1, seen, advice: 'add wait: leader' }] as const;
      return { kind: 'leaderless', outcome: 'passed', detail, coverage };
    }
    const tooLong = this.#timeline
      .leaderless(this.#clock.now(), ids)
      .filter(({ fromMs, toMs }) => toMs - fromMs > limitMs)
      .map(({ fromMs, toMs }) => ({ fromMs: fromUnixMs(fromMs, this.#clock), toMs: fromUnixMs(toMs, this.#clock) }));
    const when = tooLong.find((span) => !stalls.explain(span, limitMs)) ?? tooLong[0];
    return stalls.excuse(
      { kind: 'leaderless', outcome: 'failed', code: 'no-leader', detail: `${detail}, more than ${limitMs} ms`, when },
      limitMs,
    );
  }

  /** Returns the members of the cluster with this name. Null means those that the word `leader` is about. */
  #members(cluster: string | null): readonly Member[] {
    const { processes } = withClusters(this.#observer.observation(), cluster === null ? undefined : [cluster]);
    return clustersOf(processes).flat();
  }

  #awake(names: readonly string[]): readonly string[] {
    const { processes } = this.#observer.observation();
    return processes.filter(({ name, state }) => names.includes(name) && state === 'running').map(({ name }) => name);
  }
}
