/**
 * Applies committed entries (etcd server/etcdserver/server.go, applyAll). Each entry changes the state, and the state is marked with the
 * last one. Then everyone is told who waits for an index, or for the leader's first entry of its term.
 *
 * Hot path: there is one call per batch. Per entry, nothing is allocated except what the entry itself needs.
 */

import type { Work } from '../../../base/async/work.ts';
import type { Clock } from '../../../base/ports.ts';
import type { InternalBody } from '../../../etcd/proto/raft-internal.ts';
import { type ConfChange, type Entry, entryType } from '../../../etcd/proto/raftpb.ts';
import { Applier, type ApplyResult } from '../../apply/applier.ts';
import type { TokenProvider } from '../../auth/token-provider.ts';
import type { Logger } from '../../log/logger.ts';
import { logSlowApply } from '../../log/slow-apply.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { ApplyMetrics } from '../member-metrics.ts';
import type { Environment } from '../ports.ts';
import type { StateListener } from './api.ts';
import { ApplyPace } from './apply-pace.ts';
import type { ClientRequests } from './client-requests.ts';
import type { ClusterChanges } from './cluster-changes.ts';
import type { Leases } from './leases.ts';
import { LongApply } from './long-apply.ts';
import type { Slices } from './slices.ts';
import type { MemberState } from './state.ts';

export interface CommittedEntriesPorts {
  readonly consensus: Pick<ConsensusApi, 'raftTerm' | 'applyConfChange' | 'reconfiguration'>;
  readonly requests: Pick<ClientRequests, 'applied'>;
  readonly leases: Pick<Leases, 'termOpened'>;
  readonly changes: Pick<ClusterChanges, 'membershipChanged' | 'membershipRefused' | 'versionChanged'>;
  readonly upkeep: { readonly listener: StateListener | null };
  readonly tokens: Pick<TokenProvider, 'assign'>;
  readonly slices: Slices;
  /** Entries that take longer to apply are logged. */
  readonly slowApplyMs: number;
  /** Asks for the committed entries that are not applied yet to be passed to `apply` again. */
  resume(): void;
}

export class CommittedEntries {
  readonly applier: Applier;
  /** The entry that is being applied, if that takes more than one turn. */
  readonly long: LongApply<ApplyResult>;
  readonly pace: ApplyPace;
  #state: MemberState;
  readonly #ports: CommittedEntriesPorts;
  /** The last entry that is applied but not marked yet. */
  #unmarked: Entry | null = null;

  constructor(
    environment: Pick<Environment, 'clock' | 'metrics' | 'logger' | 'schedule'>,
    state: MemberState,
    ports: CommittedEntriesPorts,
  ) {
    const { consensus, requests, changes, upkeep } = ports;
    const timer = new ApplyTimer(environment, ports.slowApplyMs);
    this.#state = state;
    this.#ports = ports;
    this.long = new LongApply(ports.slices, ports.resume);
    this.pace = new ApplyPace(environment, ports.resume);
    this.applier = new Applier(
      state,
      {
        begins: () => {
          if (!this.long.isPending) timer.begin();
        },
        carryOut: (begin) => this.#carryOut(begin),
        ends: timer.end,
        confChange: (change, isRefused) => this.#confChange(change, isRefused),
        completed: (id, outcome, forcesCommit) => {
          if (forcesCommit) void this.#commit().then((isCommitted) => isCommitted && requests.applied(id, outcome));
          else requests.applied(id, outcome);
        },
        membershipChanged: (change) => {
          changes.membershipChanged(change);
          if (change.type === 'removed') void this.#commit();
        },
        membershipRefused: (change, error) => changes.membershipRefused(change, error),
        reconfigured: (id, outcome) => consensus.reconfiguration.applied(id, outcome),
        memberPublished: () => {},
        clusterVersionChanged: (version, previous) => {
          changes.versionChanged(version, previous);
          upkeep.listener?.clusterVersionChanged(version, previous);
        },
        loggedIn: (login) => ports.tokens.assign(login),
        scheduleCompaction: (revision, isPhysical) =>
          upkeep.listener?.scheduleCompaction(revision, isPhysical) ?? Promise.resolve(),
      },
      state.applied.index,
    );
  }

  /**
   * Applies entries that follow the last ones, in order. Returns how many are applied. If that is not all, the next one takes longer, or the
   * rest waits for the next turn.
   */
  apply(entries: readonly Entry[]): number {
    const { applier, pace } = this;
    const { consensus, leases } = this.#ports;
    let count = 0;
    pace.begin();
    for (const entry of entries) {
      // An entry that took long is finished before anything else.
      if (!this.long.isPending && pace.isOver(count)) break;
      if (!applier.apply(entry)) break;
      count++;
      this.#unmarked = entry;
      if (isOpening(entry) && entry.term === consensus.raftTerm()) leases.termOpened(entry.term);
    }
    this.#mark();
    pace.end();
    return count;
  }

  #mark(): void {
    const unmarked = this.#unmarked;
    if (unmarked === null) return;
    this.#unmarked = null;
    this.#state.mark(unmarked.index, unmarked.term);
  }

  /**
   * Starts or continues to apply an entry. All earlier entries must be marked first: a mark during an entry would let half of it be
   * committed.
   */
  #carryOut(begin: () => Work<ApplyResult>): ApplyResult | null {
    this.#mark();
    const outcome = this.long.carryOut(begin);
    this.#state.isChanging = outcome === null;
    return outcome;
  }

  /** Commits the entry that is being applied. Later entries do not wait for that, and may share the commit. */
  async #commit(): Promise<boolean> {
    const state = this.#state;
    // The entry is marked by the time `apply` returns.
    await Promise.resolve();
    return state.commit();
  }

  /** Abandons the entry that is being applied. No more entries are applied to this state. */
  abandon(): void {
    this.long.abandon();
  }

  /** Continues with a state that came with a snapshot. */
  replace(state: MemberState): void {
    this.#state = state;
    this.applier.replace(state, state.applied.index);
  }

  #confChange(change: ConfChange, isRefused: boolean): void {
    const confState = this.#ports.consensus.applyConfChange(change);
    if (!isRefused) this.#state.setConfState(confState);
  }
}

/** Returns whether an entry is the empty one that a new leader appends first. */
function isOpening({ type, data }: Entry): boolean {
  return type === entryType.normal && (data === null || data.length === 0);
}

/** Measures how long entries take to apply, by operation, as etcd does. Hot path: the clock is read twice for each entry. */
export class ApplyTimer {
  readonly #clock: Clock;
  readonly #metrics: ApplyMetrics;
  readonly #logger: Logger;
  readonly #slowMs: number;
  #begunMs = 0;

  /** Entries that take more than `slowMs` are logged (--warning-apply-duration). */
  constructor({ clock, metrics, logger }: Pick<Environment, 'clock' | 'metrics' | 'logger'>, slowMs: number) {
    this.#clock = clock;
    this.#metrics = metrics.apply;
    this.#logger = logger;
    this.#slowMs = slowMs;
  }

  readonly begin = (): void => {
    this.#begunMs = this.#clock.monotonicMs();
  };

  readonly end = (type: InternalBody['type'], succeeded: boolean): void => {
    const tookMs = this.#clock.monotonicMs() - this.#begunMs;
    this.#metrics.applied(type, succeeded, tookMs / 1000);
    if (tookMs <= this.#slowMs) return;
    this.#metrics.slow.inc();
    logSlowApply(this.#logger, { tookMs, expectedMs: this.#slowMs, prefix: '', request: type });
  };
}
