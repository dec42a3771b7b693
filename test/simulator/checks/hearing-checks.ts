/** Checks that a member that hears its leader votes for nobody else (Raft thesis §4.2.3), unless that leader transfers its leadership. */
import { type HardState, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import type { ElectionSettings } from '../scenario.ts';
import { Violation } from '../violation.ts';

export interface HearingPorts {
  nowMs(): number;
  /** Returns the member's Raft state, or null if it is not running. */
  view(id: bigint): RaftView | null;
  /** Returns the member's Raft state before its current action. */
  viewBefore(id: bigint): RaftView | null;
  /** Returns since when the member has been running without interruption, or null if it is not running. */
  runningSince(id: bigint): number | null;
}

/** When a member last heard its leader. */
interface Heard {
  readonly leader: bigint;
  readonly term: number;
  readonly lastMs: number;
}

/**
 * A member decides when it is asked, but its answer, or the request of a candidate, may wait for a slow disk as long as it takes. What counts
 * is therefore what the member knew when the request arrived, and why there was an election, not how long ago either was.
 */
export class HearingChecks {
  readonly #ports: HearingPorts;
  readonly #timeoutMs: number;
  /** No election time-out can end within this time. It is shorter than the time-out, because ticks are not an exact clock. */
  readonly #boundMs: number;
  readonly #heard = new Map<bigint, Heard>();
  /** The pre-votes that a member was free to grant when it was asked, by term, member and candidate. */
  readonly #free = new Set<string>();
  /** The elections that a leader has asked its successor to hold, by term and candidate. Nobody has to protect that leader from them. */
  readonly #handovers = new Set<string>();

  constructor({ heartbeatMs, timeoutMs }: ElectionSettings, ports: HearingPorts) {
    this.#ports = ports;
    this.#timeoutMs = timeoutMs;
    this.#boundMs = timeoutMs - 2 * heartbeatMs;
  }

  /** Called when a member has processed a message. */
  received({ type, from, to, term }: Message): void {
    const view = this.#ports.view(to);
    if (type === messageType.preVote) {
      if (!this.#isBound(to, view, from, term)) this.#free.add(`${term}/${to}/${from}`);
    } else if (type === messageType.app || type === messageType.heartbeat) {
      if (view?.leader === from && view.term === term)
        this.#heard.set(to, { leader: from, term, lastMs: this.#ports.nowMs() });
    }
  }

  sending({ type, from, to, term, reject }: Message): void {
    if (type === messageType.timeoutNow) this.#handovers.add(`${term + 1}/${to}`);
    else if (type === messageType.preVoteResp && !reject && !this.#free.has(`${term}/${from}/${to}`))
      throw new Violation('leadership', `a member would elect another in term ${term}, although it heard its leader`);
  }

  /** Called in the same action in which the member has voted. */
  saving(id: bigint, { term, vote }: HardState): void {
    if (vote === 0n || vote === id || this.#handovers.has(`${term}/${vote}`)) return;
    if (this.#isBound(id, this.#ports.viewBefore(id), vote, term))
      throw new Violation('leadership', `a member elects another in term ${term}, although it heard its leader`);
  }

  /** Returns whether a member in the state `view` must not help a candidate to begin a term, because it has just heard its leader. */
  #isBound(id: bigint, view: RaftView | null, candidate: bigint, term: number): boolean {
    const nowMs = this.#ports.nowMs();
    const heard = this.#heard.get(id);
    const runsMs = this.#ports.runningSince(id);
    if (heard === undefined || view === null || runsMs === null || candidate === heard.leader) return false;
    // Nothing begins with a term that the member has reached.
    if (term <= heard.term) return false;
    // A member that learns that the leader's process is gone need not wait.
    if (this.#ports.runningSince(heard.leader) === null) return false;
    // The member may have given up its leader by itself, or because it heard of a later term.
    if (view.role !== 'follower' || view.term !== heard.term || view.leader !== heard.leader) return false;
    return nowMs - heard.lastMs < this.#boundMs && runsMs <= nowMs - this.#timeoutMs;
  }
}
