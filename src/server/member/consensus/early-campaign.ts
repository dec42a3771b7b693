/**
 * A campaign that does not wait for the election timer. All survivors of a leader start one at about the same time, so
 * they use the pre-vote to agree on one candidate: a member yields to a rival with a newer log, or with the same log
 * and a lower id. A rival's request arrives before its grant, so this works at any latency. The election timer keeps
 * running, and takes over if the campaign fails. See docs/internals/design/0002-fail-over-without-timers.md.
 */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import type { Clock, Timer } from '../../../base/ports.ts';
import { type Message, messageType } from '../../../etcd/proto/raftpb.ts';
import type { Membership } from '../../cluster/membership.ts';
import type { Connections } from './connections.ts';
import type { RaftDriver } from './driver.ts';

/** Members start this far apart, in the order of their ids. On a fast network, only the first one then campaigns. */
const staggerMs = 10;
/** The delays between repetitions of an unanswered pre-vote. Members ignore it until they notice the leader's death. */
const repeatDelaysMs = [60, 120, 240];
/** The most attempts after split votes, which remain possible with more than two survivors. */
const retriesMax = 2;

export interface ElectionPorts {
  readonly localId: bigint;
  readonly driver: RaftDriver;
  readonly membership: Membership;
  readonly connections: Connections;
}

export class EarlyCampaign {
  readonly #clock: Clock;
  readonly #electionTimeoutMs: number;
  readonly #ports: ElectionPorts;
  /** The next pre-vote. */
  #timer: Timer | null = null;
  /** When the current attempt began, on the monotonic clock. Null if there is none. */
  #startedMs: number | null = null;
  /** The members that have refused their votes in this attempt. */
  readonly #refusals = new Set<bigint>();
  #retries = 0;

  constructor(clock: Clock, electionTimeoutMs: number, ports: ElectionPorts) {
    this.#clock = clock;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#ports = ports;
  }

  /** Campaigns at this member's turn, unless that would disturb an attempt that is under way. Requires pre-vote. */
  start(): void {
    if (this.#elapsedMs() !== null && this.#ports.driver.raft.role !== 'pre-candidate') return;
    this.#retries = 0;
    this.#attemptAfter(0);
  }

  #attemptAfter(delayMs: number): void {
    const rank = this.#connectedVoters().filter((id) => id < this.#ports.localId).length;
    this.stop();
    this.#startedMs = this.#clock.monotonicMs() + delayMs;
    this.#preVoteAfter(delayMs + rank * staggerMs, 0);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#startedMs = null;
    this.#refusals.clear();
  }

  #preVoteAfter(delayMs: number, repeats: number): void {
    const { driver } = this.#ports;
    const { term } = driver.raft;
    this.#timer = this.#clock.after(delayMs, () => {
      // In a later term an election is under way, and another campaign could depose its winner.
      if (driver.raft.leader !== 0n || driver.raft.term !== term) return;
      driver.update((raft) => raft.campaign());
      const nextMs = repeatDelaysMs[repeats];
      if (nextMs !== undefined) this.#preVoteAfter(nextMs, repeats + 1);
    });
  }

  /** Must be called when Raft has processed a message. */
  received(message: Message): void {
    const elapsedMs = this.#elapsedMs();
    if (elapsedMs === null) return;
    const { type, term, reject, from } = message;
    const { raft } = this.#ports.driver;
    if (type === messageType.preVote && term > raft.term) this.#meetRival(message);
    else if (type === messageType.voteResp && reject && term === raft.term) this.#countRefusal(from, elapsedMs);
  }

  /**
   * Returns the age of the current attempt, or null if there is none. It expires after an election timeout: ordinary
   * elections must stay random, because the preferred rival may be unable to win.
   */
  #elapsedMs(): number | null {
    if (this.#startedMs === null) return null;
    const elapsedMs = this.#clock.monotonicMs() - this.#startedMs;
    return elapsedMs > this.#electionTimeoutMs ? null : elapsedMs;
  }

  #meetRival({ from, logTerm, index }: Message): void {
    const { localId, driver } = this.#ports;
    const { last } = driver.raft.log;
    const isCampaigning = driver.raft.role === 'pre-candidate';
    const rivalLead = logTerm - last.term || index - last.index;
    if (rivalLead < 0) {
      // The rival may have ignored this member's request, and will grant it now.
      if (isCampaigning) driver.update((raft) => raft.campaign());
    } else if (!isCampaigning || rivalLead > 0 || from < localId) {
      this.#timer?.cancel();
      driver.update((raft) => raft.abandonPreVote());
    }
  }

  /** Raft waits for the votes of dead members, so it does not notice a split vote by itself. */
  #countRefusal(from: bigint, elapsedMs: number): void {
    this.#refusals.add(from);
    const possible = this.#connectedVoters().filter((id) => !this.#refusals.has(id));
    if (elapsedMs < 0 || possible.length >= quorumOf(this.#ports.membership.votingMembers().length)) return;
    // Another candidate may have won. This attempt took two round trips, which is enough time to hear from the winner.
    if (this.#retries++ < retriesMax) this.#attemptAfter(elapsedMs);
  }

  /** Includes this member. */
  #connectedVoters(): bigint[] {
    const { localId, membership, connections } = this.#ports;
    const voters = membership.votingMembers().map(({ id }) => id);
    return voters.filter((id) => id === localId || connections.isConnected(id));
  }
}
