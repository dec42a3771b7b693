/**
 * Checks who may lead, and for how long (Raft thesis §6.2 and §9.6). A leader that a quorum answers stays leader, and nobody starts another
 * term meanwhile. A leader that no quorum answers steps down.
 */
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import type { Scenario } from '../scenario.ts';
import { Violation } from '../violation.ts';
import { AnswerTimes } from './answer-times.ts';

export interface LeadershipPorts {
  nowMs(): number;
  /** Returns since when the member has been running without interruption, or null if it is not running. */
  runningSince(id: bigint): number | null;
  /** Returns since when both members have been running and reaching each other in both directions, or null if they do not. */
  connectedSince(one: bigint, other: bigint): number | null;
}

/** The most lost messages per thousand at which no follower misses all heartbeats of an election time-out. */
const lossMax = 5;

/** The most syncs for which an answer may have to wait. */
const savesMax = 10;

interface Leader {
  readonly term: number;
  readonly sinceMs: number;
  /** The voters that it counts, and since when. One that was just added has answered nothing yet. */
  readonly counted: readonly bigint[];
  readonly countedMs: number;
  /** What was committed when it was elected. It can commit more only with an entry of its own term (Raft §5.4.2). */
  readonly committed: number;
  /** When it had committed more, or null. */
  openedMs: number | null;
}

/** A leader, since when it has led, and when it had committed an entry of its term, or null. */
export type NewestLeader = Pick<Leader, 'sinceMs' | 'openedMs'> & { readonly id: bigint };

/** A transfer of leadership, when it began, and where the leader's log ended then. */
interface Handover {
  readonly successor: bigint;
  readonly sinceMs: number;
  readonly lastIndex: number;
}

export class LeadershipChecks {
  readonly #ports: LeadershipPorts;
  /** After this time every answer in progress has arrived, and every member knows who leads. */
  readonly settledMs: number;
  /** After this time a leader has noticed that nobody answers it. */
  readonly #waitMaxMs: number;
  /** Whether a new term needs a majority of pre-votes, and heartbeats are hardly ever lost. */
  readonly #isCalm: boolean;
  readonly #leaders = new Map<bigint, Leader>();
  readonly #answers = new AnswerTimes();
  /** The answers to heartbeats that leaders have processed. */
  readonly #heard = new AnswerTimes();
  /** A leader that has heard a quorum within this time has no reason to step down. */
  readonly #patienceMs: number;
  #newestTerm = 0;
  #transferMs = Number.NEGATIVE_INFINITY;
  /** The transfer that each leader is making. */
  readonly #handovers = new Map<bigint, Handover>();
  readonly #handoverMaxMs: number;

  constructor({ elections, links, disks, faults, trial, unplannedDelayMs = 0 }: Scenario, ports: LeadershipPorts) {
    const { heartbeatMs, timeoutMs, preVote } = elections;
    const extraMs = faults.map(({ fault }) => (fault.type === 'slowLink' ? fault.extraMs : 0));
    const syncMs = faults.map(({ fault }) => ('syncMs' in fault ? fault.syncMs : 0));
    const lateMs = links.repeatPerMille > 0 ? links.lateMaxMs : 0;
    const delayMs = links.latencyMaxMs + lateMs + Math.max(unplannedDelayMs, ...extraMs);
    this.#ports = ports;
    // Votes wait for earlier saves.
    this.settledMs = 3 * heartbeatMs + 2 * delayMs + savesMax * Math.max(disks.syncMaxMs, ...syncMs);
    // When a leader starts a transfer, it starts counting anew which members it hears.
    const planned = faults.filter(({ fault }) => fault.type === 'transfer' || fault.type === 'fallWhen').length;
    const handovers = planned + (trial === 'handovers' ? 2 : 0);
    this.#waitMaxMs = (2 + handovers) * timeoutMs + 3 * heartbeatMs + delayMs;
    this.#handoverMaxMs = timeoutMs + 2 * heartbeatMs;
    this.#patienceMs = timeoutMs - 2 * heartbeatMs;
    this.#isCalm = preVote && links.lossPerMille <= lossMax;
  }

  /** The leader of the newest term, or null if nobody leads. */
  get newest(): NewestLeader | null {
    let newest: (NewestLeader & Pick<Leader, 'term'>) | null = null;
    for (const [id, { term, sinceMs, openedMs }] of this.#leaders)
      if (newest === null || term > newest.term) newest = { id, term, sinceMs, openedMs };
    return newest;
  }

  sending({ type, from, to }: Message): void {
    if (type === messageType.timeoutNow) this.#transferMs = this.#ports.nowMs();
    else if (type === messageType.heartbeatResp || type === messageType.appResp)
      this.#answers.note(from, to, this.#ports.nowMs());
  }

  received({ type, from, to, term }: Message): void {
    if (type === messageType.heartbeatResp && this.#leaders.get(to)?.term === term)
      this.#heard.note(from, to, this.#ports.nowMs());
  }

  /** Must be called after everything that a member does. `voters` are those that the member knows. */
  observe(
    id: bigint,
    name: string,
    { role, term, committed, successor, lastIndex, voters: counted }: RaftView,
    voters: readonly bigint[],
  ): void {
    this.#checkHandover(id, name, successor, lastIndex);
    const known = this.#leaders.get(id);
    if (role === 'leader') {
      const nowMs = this.#ports.nowMs();
      if (known?.term === term && known.openedMs === null && committed > known.committed) known.openedMs = nowMs;
      if (known?.term !== term)
        this.#leaders.set(id, { term, sinceMs: nowMs, counted, countedMs: nowMs, committed, openedMs: null });
      else if (known.counted === counted) this.#checkHeard(id, name, known, voters);
      else this.#leaders.set(id, { ...known, counted, countedMs: nowMs });
    } else if (known !== undefined) {
      if (
        known.term === term &&
        (this.#isServing(id, known, voters, this.#waitMaxMs) || this.#hasHeard(id, known, voters))
      )
        throw new Violation('leadership', `${name} leads term ${term} no more, though a quorum answers it`);
      this.#leaders.delete(id);
    }
    if (term <= this.#newestTerm) return;
    this.#newestTerm = term;
    if (!this.#hasRun(id, this.settledMs)) return;
    for (const [leader, known] of this.#leaders)
      if (leader !== id && this.#isServing(leader, known, voters, this.settledMs))
        throw new Violation(
          'leadership',
          `${name} begins term ${term}, though a quorum follows the leader of ${known.term}`,
        );
  }

  /** Returns whether a quorum has had no reason to give up this leader for a while. */
  #isServing(leader: bigint, { sinceMs }: Leader, voters: readonly bigint[], forMs: number): boolean {
    const fromMs = this.#ports.nowMs() - forMs;
    if (!this.#isCalm || sinceMs > fromMs || this.#transferMs > fromMs) return false;
    // A removed member continues to lead until the others notice.
    if (!voters.includes(leader)) return false;
    const follows = (voter: bigint): boolean => {
      if (voter === leader) return this.#hasRun(leader, forMs);
      const connectedMs = this.#ports.connectedSince(leader, voter);
      return connectedMs !== null && connectedMs <= fromMs;
    };
    return this.#hasRun(leader, forMs) && voters.filter(follows).length * 2 > voters.length;
  }

  /** Returns whether a leader has heard a quorum a moment ago. One that has just started or continued may have counted several ticks at once. */
  #hasHeard(leader: bigint, { sinceMs }: Leader, voters: readonly bigint[]): boolean {
    if (!voters.includes(leader) || !this.#hasRun(leader, this.#waitMaxMs)) return false;
    const fromMs = Math.max(sinceMs, this.#ports.nowMs() - this.#patienceMs);
    const isHeard = (voter: bigint) => voter === leader || (this.#heard.last(voter, leader) ?? 0) > fromMs;
    return voters.filter(isHeard).length * 2 > voters.length;
  }

  #hasRun(id: bigint, forMs: number): boolean {
    const sinceMs = this.#ports.runningSince(id);
    return sinceMs !== null && sinceMs <= this.#ports.nowMs() - forMs;
  }

  /**
   * Checks that a leader accepts no entries while its successor catches up, and continues to lead if that one does not take over within an
   * election time-out (thesis §3.10).
   */
  #checkHandover(id: bigint, name: string, successor: bigint, lastIndex: number): void {
    const before = this.#handovers.get(id);
    if (successor === 0n) this.#handovers.delete(id);
    else if (before?.successor !== successor)
      this.#handovers.set(id, { successor, sinceMs: this.#ports.nowMs(), lastIndex });
    else if (lastIndex > before.lastIndex)
      throw new Violation('leadership', `${name} accepts entries during a transfer`);
    else if (before.sinceMs < this.#ports.nowMs() - this.#handoverMaxMs && this.#hasRun(id, this.#handoverMaxMs))
      throw new Violation('leadership', `${name} waits for its successor for more than an election time-out`);
  }

  #checkHeard(id: bigint, name: string, { term, countedMs }: Leader, voters: readonly bigint[]): void {
    const fromMs = this.#ports.nowMs() - this.#waitMaxMs;
    if (countedMs > fromMs || !this.#hasRun(id, this.#waitMaxMs)) return;
    const isHeard = (voter: bigint) => voter === id || (this.#answers.last(voter, id) ?? 0) > fromMs;
    if (voters.filter(isHeard).length * 2 <= voters.length)
      throw new Violation('leadership', `${name} leads on in term ${term}, though no quorum has answered it for long`);
  }
}
