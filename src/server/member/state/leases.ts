/**
 * Answers questions about leases. A leader answers from its own state. Any other member asks the leader, over its peer port and for as long
 * as a request may take (etcd server/etcdserver/v3_server.go, LeaseRenew and LeaseTimeToLive).
 */

import type { Timer } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { LeaseTimeToLiveRequest } from '../../../etcd/proto/etcdserverpb-lease.ts';
import type { LeasedKeys } from '../../auth/check-request.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { EtcdConfig } from '../../config/config.ts';
import { gateEnabled } from '../../config/feature-gates.ts';
import type { Lessor } from '../../lease/lessor.ts';
import { checkpointIntervalMs } from '../../lease/primary.ts';
import type { LeaseApi, LeaseLife, MemberApi, RenewalDone } from '../api.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import { type ConfirmedConsensus, Leadership } from '../consensus/leadership.ts';
import type { RequestIds } from '../consensus/request-id.ts';
import type { LeaderLeases, RemoteAnswer } from '../peers.ts';
import type { Environment, RareIntervals } from '../ports.ts';
import { AppliedWait, type AppliedWaitPorts } from './applied-wait.ts';
import type { ClientRequests } from './client-requests.ts';
import {
  type LeaseAnswer,
  LeaseKeeper,
  type LeaseKeeperPorts,
  type LeaseKeeperSettings,
  notPrimary,
} from './lease-keeper.ts';
import { ReplacedLeases } from './replaced-leases.ts';
import type { Slices } from './slices.ts';

/** The pause between two attempts, and between two checks for a leader. */
const pauseMs = 50;
/** A leader of etcd that has missed more ticks makes a linearizable read before it renews a lease for its own client. */
const missedTicksMax = 3;
/** Ids that clients choose may be negative. Those chosen for them are positive. */
const positiveIds = (1n << 63n) - 1n;

interface Pause {
  readonly timer: Timer;
  readonly done: () => void;
}

/** Times in milliseconds. */
export interface LeaseSettings extends LeaseKeeperSettings {
  readonly heartbeatIntervalMs: number;
  /** See Shortcuts. */
  readonly redirectsLeaseRequests: boolean;
}

export function leaseSettings(config: EtcdConfig, requestTimeoutMs: number, intervals?: RareIntervals): LeaseSettings {
  const { electionTimeoutMs, heartbeatIntervalMs, featureGates, release, shortcuts } = config;
  const checkpoints = gateEnabled(featureGates, 'LeaseCheckpoint')
    ? (intervals?.leaseCheckpointMs ?? checkpointIntervalMs)
    : null;
  const hasFastKeepAlive = release.hasNewGates && gateEnabled(featureGates, 'FastLeaseKeepAlive');
  return {
    requestTimeoutMs,
    electionTimeoutMs,
    heartbeatIntervalMs,
    checkpointIntervalMs: checkpoints,
    renewsBeforeApplying: shortcuts.renewsBeforeApplying || hasFastKeepAlive,
    redirectsLeaseRequests: shortcuts.redirectsLeaseRequests,
  };
}

export interface LeasePorts extends AppliedWaitPorts {
  readonly consensus: ConfirmedConsensus &
    LeaseKeeperPorts['consensus'] &
    Pick<ConsensusApi, 'entriesFrom' | 'missedTicks'> & { readonly requestIds: Pick<RequestIds, 'nextId'> };
  readonly state: AppliedWaitPorts['state'] & Pick<MemberApi, 'blockingCommit'>;
  readonly requests: Pick<ClientRequests, 'proposeAsLeader'>;
  readonly membership: { members(): readonly MemberRecord[] };
  readonly atLeader: LeaderLeases;
  readonly slices: Pick<Slices, 'run'>;
}

export class Leases implements LeaseApi {
  /** Answers from this member's own state: to clients while it leads, and to members that believe it does. */
  readonly keeper: LeaseKeeper;
  readonly #environment: Pick<Environment, 'clock'>;
  readonly #ports: LeasePorts;
  readonly #settings: LeaseSettings;
  readonly #leadership: Leadership;
  readonly #appliedWait: AppliedWait;
  readonly #pauses = new Set<Pause>();
  /** The requests that wait for another member's response, each with the id of that member. */
  readonly #forwarded = new Map<(answer: { readonly type: 'failed' }) => void, bigint>();
  /** The last term in which this member has taken over the leases. */
  #openTerm = 0;
  #stopped = false;

  constructor(
    environment: Pick<Environment, 'clock' | 'logger' | 'metrics'>,
    settings: LeaseSettings,
    lessor: Lessor,
    ports: LeasePorts,
  ) {
    const { consensus, state, requests, slices } = ports;
    this.#environment = environment;
    this.#ports = ports;
    this.#settings = settings;
    this.#leadership = new Leadership(environment, settings, consensus);
    this.#appliedWait = new AppliedWait(environment, ports);
    const leadership = this.#leadership;
    const appliedWait = this.#appliedWait;
    const { memberId } = consensus;
    const replaced = new ReplacedLeases(ports);
    const keeperPorts = { memberId, consensus, state, leadership, appliedWait, requests, slices, replaced };
    this.keeper = new LeaseKeeper(environment, settings, lessor, keeperPorts);
  }

  /** Called at each tick of Raft's clock. */
  ticked(): void {
    this.#leadership.ticked();
  }

  /** Called when entries through `index` are applied. */
  applied(index: number): void {
    this.#appliedWait.applied(index);
  }

  /** Called when there is another leader, or none. */
  leaderChanged(): void {
    if (!this.#isLeader()) this.keeper.demote();
    if (!this.#isLeader()) this.#leadership.deposed();
    const leader = this.#ports.consensus.leaderId();
    if (leader === 0n || !this.#settings.redirectsLeaseRequests) return;
    for (const [settle, asked] of this.#forwarded) if (asked !== leader) settle({ type: 'failed' });
  }

  /**
   * Called when a leader of this term has applied an empty entry. With the first one, it has applied everything of earlier terms. Later
   * ones stand for refused changes of the members. The leases must not begin anew then, because some may be about to be revoked.
   */
  termOpened(term: number): void {
    if (!this.#isLeader() || term === this.#openTerm) return;
    this.#openTerm = term;
    this.keeper.promote();
  }

  /** Continues with the leases of a snapshot. */
  replace(lessor: Lessor): void {
    this.keeper.replace(lessor);
  }

  get keys(): LeasedKeys {
    return this.keeper.leasedKeys;
  }

  newId(): bigint {
    for (;;) {
      const id = this.#ports.consensus.requestIds.nextId() & positiveIds;
      if (id !== 0n) return id;
    }
  }

  list(done: (packed: readonly Uint8Array[]) => void): void {
    this.keeper.list(done);
  }

  renew(id: bigint, isWanted: () => boolean, renewed: RenewalDone): void {
    // The time for a request begins now, however late this member learns that another one leads.
    const deadlineMs = this.#deadlineMs();
    const { requestTimeoutMs, electionTimeoutMs } = this.#settings;
    const slowAtMs = deadlineMs - requestTimeoutMs + electionTimeoutMs;
    const done = (outcome: Result<number | null, RpcError>): void =>
      renewed(outcome, this.#environment.clock.monotonicMs() >= slowAtMs);
    const commit = this.#ports.state.blockingCommit();
    if (commit === null) this.#renew(id, isWanted, deadlineMs, done);
    else
      commit.then(
        () => this.#renew(id, isWanted, this.#deadlineMs(), done),
        () => done(err(rpcErrors.stopped)),
      );
  }

  #renew(
    id: bigint,
    isWanted: () => boolean,
    deadlineMs: number,
    done: (outcome: Result<number | null, RpcError>) => void,
  ): void {
    const elsewhere = (): void => {
      const here = (tell: (answer: LeaseAnswer<number>) => void): void => this.keeper.renew(id, tell);
      const there = (leader: MemberRecord, timeoutMs: number) => this.#ports.atLeader.renew(leader, id, timeoutMs);
      void this.#ask(here, there, isWanted, deadlineMs).then(done);
    };
    if (!this.#isLeader()) {
      elsewhere();
      return;
    }
    const renewHere = (): void =>
      this.keeper.renew(id, (answer) => {
        // This member was only just elected, or no longer leads.
        if (answer.type === 'notPrimary') elsewhere();
        else done(outcomeOf(answer));
      });
    if (this.#ports.consensus.missedTicks() <= missedTicksMax) renewHere();
    else this.#readAsLeader((leads) => (leads ? renewHere() : done(err(notPrimary))));
  }

  /** Calls back once: with true if a linearizable read succeeds within the request timeout, and this member still leads. */
  #readAsLeader(done: (leads: boolean) => void): void {
    let isLate = false;
    const timer = this.#environment.clock.after(this.#settings.requestTimeoutMs, () => {
      isLate = true;
      done(false);
    });
    this.#ports.consensus.linearizableRead((error) => {
      timer.cancel();
      if (!isLate) done(error === null && this.#isLeader());
    });
  }

  timeToLive(
    request: LeaseTimeToLiveRequest,
    isWanted: () => boolean,
    done: (outcome: Result<LeaseLife | null, RpcError>) => void,
  ): void {
    if (this.#isLeader()) {
      this.keeper.timeToLive(request, (answer) => {
        // Clients retry when the leader has changed. They would not understand `not a primary lessor`.
        done(answer.type === 'notPrimary' ? err(rpcErrors.leaderChanged) : outcomeOf(answer));
      });
      return;
    }
    const here = (tell: (answer: LeaseAnswer<LeaseLife>) => void): void => this.keeper.timeToLive(request, tell);
    const there = (leader: MemberRecord, timeoutMs: number) =>
      this.#ports.atLeader.timeToLive(leader, request, timeoutMs);
    void this.#ask(here, there, isWanted, this.#deadlineMs()).then(done);
  }

  stop(): void {
    this.#stopped = true;
    this.#appliedWait.stop();
    this.keeper.demote();
    for (const pause of [...this.#pauses]) this.#resume(pause);
  }

  /**
   * Asks whichever member leads, repeatedly, until there is an answer or the deadline has passed. Null means that there is no such lease.
   */
  async #ask<T>(
    here: (tell: (answer: LeaseAnswer<T>) => void) => void,
    there: (leader: MemberRecord, timeoutMs: number) => Promise<RemoteAnswer<T>>,
    isWanted: () => boolean,
    deadlineMs: number,
  ): Promise<Result<T | null, RpcError>> {
    const { clock } = this.#environment;
    const { memberId } = this.#ports.consensus;
    const leaderPollMs = this.#settings.redirectsLeaseRequests ? pauseMs : this.#settings.electionTimeoutMs;
    let isLed = true;
    while (!this.#stopped && isWanted()) {
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) return err(isLed ? rpcErrors.timeout : rpcErrors.noLeader);
      const leader = this.#leader();
      isLed = leader !== null;
      if (leader !== null && leader.peerUrls.length === 0) return err(rpcErrors.noLeader);
      if (leader !== null) {
        const answer =
          leader.id === memberId
            ? await new Promise<LeaseAnswer<T>>((done) => here(done))
            : await this.#unlessRedirected(leader.id, there(leader, leftMs));
        if (answer.type === 'found') return ok(answer.value);
        if (answer.type === 'notFound') return ok(null);
      }
      await this.#pause(isLed ? pauseMs : Math.min(leaderPollMs, leftMs));
    }
    return err(this.#stopped ? rpcErrors.stopped : rpcErrors.canceled);
  }

  /** Resolves to the response of a leader, or to a failure as soon as `leaderChanged` gives up on that leader. */
  #unlessRedirected<T>(leader: bigint, response: Promise<RemoteAnswer<T>>): Promise<RemoteAnswer<T>> {
    return new Promise((resolve, reject) => {
      const settle = (answer: RemoteAnswer<T>): void => {
        this.#forwarded.delete(settle);
        resolve(answer);
      };
      this.#forwarded.set(settle, leader);
      response.then(settle, reject);
    });
  }

  /** Returns when a request that arrives now times out, by the monotonic clock. */
  #deadlineMs(): number {
    return this.#environment.clock.monotonicMs() + this.#settings.requestTimeoutMs;
  }

  #isLeader(): boolean {
    const { consensus } = this.#ports;
    return consensus.leaderId() === consensus.memberId;
  }

  #leader(): MemberRecord | null {
    const id = this.#ports.consensus.leaderId();
    return this.#ports.membership.members().find((member) => member.id === id) ?? null;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((done) => {
      const pause: Pause = { timer: this.#environment.clock.after(ms, () => this.#resume(pause)), done };
      this.#pauses.add(pause);
    });
  }

  #resume(pause: Pause): void {
    pause.timer.cancel();
    this.#pauses.delete(pause);
    pause.done();
  }
}

function outcomeOf<T>(answer: LeaseAnswer<T>): Result<T | null, RpcError> {
  switch (answer.type) {
    case 'found':
      return ok(answer.value);
    case 'notFound':
      return ok(null);
    case 'notPrimary':
      return err(notPrimary);
    case 'failed':
      return err(answer.error);
  }
}
