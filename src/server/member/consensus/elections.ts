/**
 * Elections that this member starts without waiting for its timer: at the start, and when a leader dies or stalls. Raft's timers serve only
 * liveness, so this changes only how fast a leader is found.
 */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import type { Timer } from '../../../base/ports.ts';
import { Duration } from '../../../base/text/duration.ts';
import { type Message, messageType } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Environment } from '../ports.ts';
import { EarlyCampaign, type ElectionPorts } from './early-campaign.ts';
import { type ElectionConfig, electionTicks } from './raft-config.ts';

/**
 * A starting member checks at this interval whether its peers are connected. After the limit it stops waiting and counts ticks without
 * them.
 */
const peerCheckIntervalMs = 5;
const peerCheckLimitMs = 5_000;
/**
 * How long the founder of a cluster waits for the other members once it has a quorum. A leader that cannot ask all members for their
 * versions gives the cluster the lowest version there is, for some seconds. This is less than the time after which the others campaign
 * themselves.
 */
const foundingTimeoutMs = 150;

/** The ticks that remain when election ticks are fast-forwarded, so that a leader's heartbeat can still arrive in time. */
const slackTicks = 2;

export class Elections {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #config: ElectionConfig;
  readonly #ports: ElectionPorts;
  #starter: Timer | null = null;
  readonly #early: EarlyCampaign;
  #hadLeader = false;
  readonly #leaderListeners = new Set<(leader: bigint) => void>();

  constructor(environment: Pick<Environment, 'clock' | 'logger'>, config: ElectionConfig, ports: ElectionPorts) {
    this.#environment = environment;
    this.#config = config;
    this.#ports = ports;
    this.#early = new EarlyCampaign(environment.clock, config.electionTimeoutMs, ports);
  }

  stop(): void {
    this.#starter?.cancel();
    this.#early.stop();
  }

  /** Tells the listeners that a leader was elected, changed or lost (0n). */
  leaderChanged(leader: bigint): void {
    if (leader !== 0n) {
      this.#hadLeader = true;
      this.#early.stop();
    }
    for (const listener of [...this.#leaderListeners]) listener(leader);
  }

  /**
   * Shortens the wait for the first election. A lone voter campaigns immediately. A cluster that is being founded has no leader that could
   * be disturbed, so its lowest id campaigns as soon as all members are connected, or a quorum has been for a moment. In all other cases,
   * as in etcd, most of the ticks that a follower grants its leader are skipped once the peers are connected
   * (--initial-election-tick-advance).
   */
  start(restarted: boolean): void {
    const { clock, logger } = this.#environment;
    const { localId, driver, membership, connections } = this.#ports;
    const voters = membership.votingMembers();
    if (voters.length === 1 && voters[0]?.id === localId) {
      driver.update((raft) => raft.campaign());
      return;
    }
    logger.info('starting initial election tick advance', { 'election-ticks': electionTicks(this.#config) });
    const founder = !restarted && voters[0]?.id === localId;
    const startedMs = clock.monotonicMs();
    let quorumMs = Number.POSITIVE_INFINITY;
    const timer = clock.every(peerCheckIntervalMs, () => {
      const nowMs = clock.monotonicMs();
      const active = connections.activePeers();
      const hasQuorum = active + 1 >= quorumOf(voters.length);
      quorumMs = hasQuorum ? Math.min(quorumMs, nowMs) : Number.POSITIVE_INFINITY;
      const waitsForFounders = founder && active + 1 < voters.length && nowMs - quorumMs < foundingTimeoutMs;
      const connected = hasQuorum && !waitsForFounders;
      const late = nowMs - startedMs >= peerCheckLimitMs;
      if (!connected && !late && driver.leaderId === 0n) return;
      timer.cancel();
      if (driver.leaderId !== 0n || !connected) return;
      if (founder) driver.update((raft) => raft.campaign());
      else if (this.#config.initialElectionTickAdvance) this.#fastForward(active);
    });
    this.#starter = timer;
  }

  #fastForward(activePeers: number): void {
    const total = electionTicks(this.#config);
    const ticks = total - slackTicks;
    if (ticks <= 0) return;
    this.#environment.logger.info('initialized peer connections; fast-forwarding election ticks', {
      'local-member-id': formatId(this.#ports.localId),
      'forward-ticks': ticks,
      'forward-duration': Duration.fromMs(ticks * this.#config.heartbeatIntervalMs),
      'election-ticks': total,
      'election-timeout': Duration.fromMs(this.#config.electionTimeoutMs),
      'active-remote-members': activePeers,
    });
    for (let tick = 0; tick < ticks; tick++) this.#ports.driver.tick();
  }

  /**
   * Reacts to the end of a peer's process. If that peer led, this member forgets it at once, so that it can vote for others, and campaigns
   * itself. This is always safe, and with pre-vote it costs nothing if the report is wrong. Without pre-vote a campaign
   * would disturb the others, so nothing is done.
   */
  peerProcessGone(id: bigint): void {
    this.#replaceLeader(id);
  }

  get #mayCampaignEarly(): boolean {
    return this.#config.preVote && this.#config.shortcuts.campaignsEarly;
  }

  #replaceLeader(id: bigint): void {
    const { driver } = this.#ports;
    if (!this.#mayCampaignEarly || id === 0n || id !== driver.leaderId) return;
    driver.update((raft) => raft.forgetLeader());
    this.#early.start();
  }

  /**
   * Reacts to a new connection, through which one more vote can be requested. A member that has lost its leader then campaigns without
   * waiting for its timer. This happens to the only member of a cluster when a second one is added. Without pre-vote a campaign might
   * disturb a leader that this member does not hear, so nothing is done.
   */
  peerConnected(): void {
    const { localId, connections, driver, membership } = this.#ports;
    if (!this.#mayCampaignEarly || !this.#hadLeader || driver.leaderId !== 0n) return;
    const voters = membership.votingMembers();
    if (voters.every(({ id }) => id !== localId)) return;
    if (connections.activePeers() + 1 >= quorumOf(voters.length)) this.#early.start();
  }

  /** Must be called when Raft has processed a message. */
  received(message: Message): void {
    const { type, term, from } = message;
    if (type === messageType.forgetLeader && term === this.#ports.driver.raft.term) this.#replaceLeader(from);
    else this.#early.received(message);
  }

  /** Calls the listener for each elected leader, including this member. Returns a function that removes the listener. */
  onLeader(listener: (leader: bigint) => void): () => void {
    const elected = (leader: bigint): void => {
      if (leader !== 0n) listener(leader);
    };
    this.#leaderListeners.add(elected);
    return () => this.#leaderListeners.delete(elected);
  }
}
