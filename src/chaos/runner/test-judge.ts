/**
 * Qualifies tests whose checks are the user's own code: the tests of `clusterctl test` and of the libraries. This file
 * applies the rules of scenarios to what the run can see of such a test.
 */

import { type Qualifier, qualifier, qualifiersOf } from '../../base/notices/qualifier.ts';
import type { Clock } from '../../base/ports.ts';
import { aftermathOf } from '../../faults/model/read-only-calls.ts';
import { etcdCluster } from '../../supervisor/config/clusters.ts';
import { withClusters } from '../../supervisor/observe/cluster-progress.ts';
import { ineffectiveWarnings } from '../../supervisor/observe/event-text.ts';
import type { Aftermath, FaultFacts } from '../../supervisor/observe/model.ts';
import { runClock } from '../clock.ts';
import type { Span } from '../result/result.ts';
import { Crashes, type WatchedRun } from './crashes/crashes.ts';
import { crashesOfTest, type TestEnd } from './crashes/test-crashes.ts';
import { CountedElections } from './faults/counted-elections.ts';
import { FaultWatch } from './faults/fault-watch.ts';
import { pendingHeal } from './faults/heal-wait.ts';
import { type ObservedRun, topologyOf } from './faults/observed-run.ts';
import type { FaultRecord } from './faults/timeline.ts';
import {
  gapEndedByHeal,
  isLasting,
  lateSuccess,
  type Success,
  touchedBy,
  uncheckedCluster,
  whileQuorumIsLeft,
} from './faults/under-fault.ts';
import { ClientCuts, type RelayedRun } from './usage/client-cuts.ts';
import { pause } from './waits.ts';

/** What has just happened in a test. */
export type TestEvent =
  /** Faults were healed. */
  | { readonly type: 'healed' }
  | Succeeded
  /** The library is about to start its load. */
  | { readonly type: 'load-starts' }
  /** A load that ran for `tookMs` has passed. */
  | { readonly type: 'load-passed'; readonly tookMs: number }
  /** The test is over, so its active faults are about to end. */
  | ({ readonly type: 'ended' } & Partial<Pick<TestEnd, 'awaitsRestarts'>>);

/** A load that has run for `tookMs`. `gaps` have met its `writeGap`, and are on the clock of its history. */
export interface LoadGaps {
  readonly tookMs: number;
  readonly gaps: readonly Span[];
}

export interface GapVerdict {
  /** Whether writes must succeed under the active faults, so that their heal waits for a write. */
  readonly holdsHeal: boolean;
  /** The ids of the faults that end before that wait. */
  readonly slowing: readonly string[];
  /** For each gap, the result of `gapEndedByHeal`. */
  readonly clauses: readonly (string | null)[];
}

/** A check has succeeded. */
interface Succeeded extends Pick<Success, 'check' | 'members'> {
  readonly type: 'succeeded';
  readonly tookMs: number;
  /** The clusters that a wait was about. Absent or null for all clusters. */
  readonly clusters?: readonly string[] | null;
}

/** Effects are polled, so an effect that the last request of a test has caused may show this much later. */
const effectDelayMs = 500;

export class TestJudge {
  readonly #run: ObservedRun & RelayedRun;
  readonly #clock: Clock;
  readonly #faults: FaultWatch;
  readonly #crashes: Crashes;
  readonly #cuts: ClientCuts;
  readonly #elections = new CountedElections();
  readonly #crashAdvice: string;
  /** The ids of the faults whose end has been judged. */
  readonly #judged = new Set<string>();
  readonly #closed = new AbortController();

  /** `crashAdvice` ends the text of a crash: where the user finds the log. */
  constructor(run: ObservedRun & WatchedRun & RelayedRun, clock: Clock, crashAdvice: string) {
    this.#run = run;
    this.#clock = clock;
    this.#crashAdvice = crashAdvice;
    this.#faults = new FaultWatch(run.observer, clock);
    this.#crashes = new Crashes(run, { lastWords: () => '' }, clock, this.#faults.timeline);
    this.#crashes.learnTasks();
    this.#cuts = new ClientCuts(run, this.#faults, clock);
  }

  /** Resolves to the warnings that follow from the event. Each crash, and the end of each fault, is judged once. */
  async judge(event: TestEvent, onWait?: TestEnd['onWait']): Promise<readonly Qualifier[]> {
    const { records } = this.#faults.timeline;
    const nowMs = this.#clock.monotonicMs();
    switch (event.type) {
      case 'healed':
        return this.#judgeEnds(records.filter(({ heal }) => heal !== null));
      case 'succeeded':
        return this.#judgeSuccess(event, { fromMs: nowMs - event.tookMs, toMs: nowMs });
      case 'load-starts':
        return [];
      case 'load-passed':
        return this.#judgeLoad(nowMs - event.tookMs);
      case 'ended':
        return [
          ...(await this.#judgeEnds(records)),
          ...(await this.#judgeCrashes(event.awaitsRestarts === true, onWait)),
        ];
    }
  }

  /** Relates the `writeGap` of a load on etcd to the faults. */
  judgeGaps({ tookMs, gaps }: LoadGaps): GapVerdict {
    const { records } = this.#faults.timeline;
    const judge = whileQuorumIsLeft([etcdCluster], topologyOf(this.#run));
    const toRunClock = runClock(this.#clock.monotonicMs() - tookMs);
    const heal = pendingHeal(records, 'all');
    return {
      holdsHeal: heal?.isNeedless(judge) === true,
      slowing: heal?.slowing ?? [],
      clauses: gaps.map(({ fromMs, toMs }) =>
        gapEndedByHeal({ check: 'history', fromMs: toRunClock(fromMs), toMs: toRunClock(toMs) }, records, judge),
      ),
    };
  }

  close(): void {
    this.#closed.abort();
    this.#cuts.close();
    this.#faults.close();
  }

  #judgeSuccess({ check, members, clusters }: Succeeded, span: Span): readonly Qualifier[] {
    const whole = this.#run.observer.observation();
    const now = clusters == null ? whole : withClusters(whole, clusters);
    const late = lateSuccess({ check, members, ...span }, this.#faults.timeline.records, now, () =>
      topologyOf(this.#run),
    );
    // What a test has done between two waits is not observed, so every second wait counts.
    const isReused = check === 'wait new-leader' && this.#elections.isReused(now, span);
    const reused = qualifier(
      'reused-election',
      'two waits for a new leader have passed on the same election: cause the second election with a fault, or wait for a leader if none is expected',
    );
    return [...(late === null ? [] : [late]), ...(isReused ? [reused] : [])];
  }

  async #judgeEnds(records: readonly FaultRecord[]): Promise<readonly Qualifier[]> {
    const fresh = records.filter(({ fault }) => !this.#judged.has(fault.id));
    for (const { fault } of fresh) this.#judged.add(fault.id);
    return (await Promise.all(fresh.map((record) => this.#judgeEnd(record)))).flat();
  }

  async #judgeEnd(record: FaultRecord): Promise<readonly Qualifier[]> {
    const { fault } = record;
    if (fault.links.length === 0 || !isLasting(record)) return [];
    const idleCuts = await this.#cuts.judge(record);
    const seen = new AbortController();
    const late = pause(effectDelayMs, AbortSignal.any([seen.signal, this.#closed.signal]), this.#clock).then(
      () => null,
    );
    const effectMs = await Promise.race([this.#faults.effect(fault.id), late]).finally(() => seen.abort());
    const aftermath = this.#aftermathOf(fault);
    if (effectMs === null)
      return qualifiersOf('no-effect', ineffectiveWarnings([{ ...fault, ...(aftermath && { aftermath }) }]));
    // A fault may have been effective before a connection escaped the fault.
    const missed = this.#run.relay?.missedAmong(touchedBy(fault)) ?? [];
    return [...idleCuts, ...qualifiersOf('partial-fault', [aftermath?.gaps ?? [], missed].flat())];
  }

  /** A test may end without healing its fault. */
  #aftermathOf({ type, links, aftermath }: FaultFacts): Aftermath | undefined {
    if (aftermath !== undefined || type !== 'stale-primary') return aftermath;
    return aftermathOf(this.#run.relay?.callsOn(links) ?? []);
  }

  /** A fault may be announced after the exit that it has caused, so crashes are judged only at the end. */
  async #judgeCrashes(awaitsRestarts: boolean, onWait: TestEnd['onWait']): Promise<readonly Qualifier[]> {
    const faults = () => this.#faults.periods;
    const options = { clock: this.#clock, signal: this.#closed.signal, faults, awaitsRestarts, onWait };
    const crashes = await crashesOfTest(this.#crashes, options);
    return crashes.map((item) => ({ ...item, text: `${item.text} (${this.#crashAdvice})` }));
  }

  #judgeLoad(startMs: number): readonly Qualifier[] {
    const records = this.#faults.timeline.records.filter(({ heal }) => heal === null || heal.atMs > startMs);
    return [uncheckedCluster(records, this.#run.observer.observation()) ?? []].flat();
  }
}
