/**
 * Membership changes that clients ask for (etcd server/etcdserver/server.go: AddMember, RemoveMember, PromoteMember, UpdateMember). This
 * checks them, proposes them, and waits for their outcome.
 */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import type { Caller } from '../../../base/async/caller.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import { type ConfChange, type ConfChangeType, confChangeType } from '../../../etcd/proto/raftpb.ts';
import { confChange, confChangeTypeNames } from '../../../etcd/proto/raftpb-tables.ts';
import type { Release } from '../../../etcd/releases.ts';
import { formatId, memberId } from '../../cluster/ids.ts';
import { type MemberRecord, memberJson, promotionJson } from '../../cluster/member.ts';
import { type Membership, type MembershipError, membershipErrorText } from '../../cluster/membership.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { Environment } from '../ports.ts';
import type { Connections } from './connections.ts';
import type { RaftDriver } from './driver.ts';
import type { RequestIds } from './request-id.ts';

type ReconfigurationEnvironment = Pick<Environment, 'clock' | 'logger' | 'metrics'>;

export interface ReconfigurationPorts {
  readonly localId: bigint;
  readonly membership: Membership;
  readonly connections: Connections;
  readonly driver: Pick<RaftDriver, 'update' | 'raft'>;
  readonly requestIds: Pick<RequestIds, 'nextId'>;
  /** Returns whether this member has applied an entry of the current term. */
  hasAppliedInTerm(): boolean;
  /** See ReplicatedState. */
  whenCaughtUp(timeoutMs: number, done: (isCaughtUp: boolean) => void): void;
}

/** The members after a change, or the reason why it was not made. */
export type ReconfigurationOutcome = Result<readonly MemberRecord[], RpcError>;

/** A peer counts as connected only after this time (etcd's HealthInterval). */
const healthIntervalMs = 5_000;
/** How long a promotion waits until this member has applied what is committed (etcd's applyTimeout). */
const catchUpMs = 1_000;
/** The share of the leader's log that a learner must have before it can be promoted. */
const readyShare = 0.9;

/** The errors that clients get for changes that the membership refuses. */
export const errorsOfMembership: Readonly<Record<MembershipError, RpcError>> = {
  idRemoved: rpcErrors.memberNotFound,
  idExists: rpcErrors.memberExists,
  idNotFound: rpcErrors.memberNotFound,
  peerUrlExists: rpcErrors.peerUrlExists,
  memberNotLearner: rpcErrors.memberNotLearner,
  tooManyLearners: rpcErrors.tooManyLearners,
};

/** The reasons for failed promotions that etcd's metric words differently from the error that the client gets. */
const failureReasons: ReadonlyMap<RpcError, string> = new Map([
  [rpcErrors.memberNotFound, membershipErrorText.idNotFound],
  [rpcErrors.memberNotLearner, membershipErrorText.memberNotLearner],
  [rpcErrors.canceled, 'etcdserver: request cancelled'],
]);

interface ProposalOptions {
  readonly waitsForLeader?: boolean;
  readonly check?: () => RpcError | null;
}

export class Reconfiguration {
  readonly #environment: ReconfigurationEnvironment;
  readonly #isStrict: boolean;
  readonly #addingNeeds: Release['addingNeeds'];
  readonly #ports: ReconfigurationPorts;
  /**
   * Those who wait for the outcome of a change, by its id. There is no time limit but that of the client, as in etcd. A change that nobody
   * waits for is never proposed.
   */
  readonly #waiting = new Map<bigint, (outcome: ReconfigurationOutcome) => void>();
  /** Proposes those changes that Raft has not taken yet. */
  readonly #unproposed = new Map<bigint, () => void>();
  #stopped = false;

  /** --strict-reconfig-check refuses changes that would leave the cluster without a quorum of started members. */
  constructor(
    environment: ReconfigurationEnvironment,
    config: Pick<EtcdConfig, 'strictReconfigCheck' | 'release'>,
    ports: ReconfigurationPorts,
  ) {
    this.#environment = environment;
    this.#isStrict = config.strictReconfigCheck;
    this.#addingNeeds = config.release.addingNeeds;
    this.#ports = ports;
  }

  /** Adds a member. `peerUrls` must be checked and sorted. The result also holds the new member. */
  async add(
    peerUrls: readonly string[],
    isLearner: boolean,
    caller?: Caller,
  ): Promise<Result<{ readonly member: MemberRecord; readonly members: readonly MemberRecord[] }, RpcError>> {
    const { clock } = this.#environment;
    const id = memberId(peerUrls, '', Math.floor(clock.now() / 1_000));
    const member: MemberRecord = { id, name: '', peerUrls, clientUrls: [], isLearner };
    const refusal = this.#refusalToAdd(member);
    if (refusal !== null) return err(refusal);
    const type = isLearner ? confChangeType.addLearnerNode : confChangeType.addNode;
    const members = await this.#propose(type, id, memberJson(member), caller);
    return members.ok ? ok({ member, members: members.value }) : members;
  }

  #refusalToAdd(member: MemberRecord): RpcError | null {
    const { clock, logger } = this.#environment;
    const { membership, connections } = this.#ports;
    if (!this.#isStrict) return null;
    const fields = { ...this.#local, 'requested-member-add': memberJson(member) };
    if (!member.isLearner && !membership.isReadyToAddVoter()) {
      const error = rpcErrors.notEnoughStartedMembers;
      logger.warn('rejecting member add request; not enough healthy members', { ...fields, error: error.message });
      return error;
    }
    const voters = membership.votingMembers().length;
    // The new member counts as one that is down. A single voter may always get a second one.
    const [needed, which] =
      this.#addingNeeds === 'all' ? [voters, 'all'] : [Math.min(voters, quorumOf(voters + 1)), 'majority'];
    if (connections.votersConnectedSince(clock.monotonicMs() - healthIntervalMs) < needed) {
      const error = rpcErrors.unhealthy;
      logger.warn(
        `rejecting member add request; local member has not been connected to ${which} peers, reconfigure breaks active quorum`,
        { ...fields, error: error.message },
      );
      return error;
    }
    return null;
  }

  async remove(id: bigint, caller?: Caller): Promise<ReconfigurationOutcome> {
    const check = () => this.#refusalToRemove(id);
    const refusal = check();
    return refusal === null ? this.#propose(confChangeType.removeNode, id, null, caller, { check }) : err(refusal);
  }

  #refusalToRemove(id: bigint): RpcError | null {
    const { clock, logger } = this.#environment;
    const { membership, connections } = this.#ports;
    if (!this.#isStrict || membership.member(id)?.isLearner === true) return null;
    const fields = { ...this.#local, 'requested-member-remove-id': formatId(id) };
    if (!membership.isReadyToRemoveVoter(id)) {
      const error = rpcErrors.notEnoughStartedMembers;
      logger.warn('rejecting member remove request; not enough healthy members', { ...fields, error: error.message });
      return error;
    }
    // A member that is down is not part of the quorum that works now, so removing it is safe.
    if (id !== this.#ports.localId && !connections.isConnected(id)) return null;
    const voters = membership.votingMembers().length;
    const active = connections.votersConnectedSince(clock.monotonicMs() - healthIntervalMs);
    if (active - 1 >= quorumOf(voters - 1)) return null;
    const error = rpcErrors.unhealthy;
    logger.warn(
      'rejecting member remove request; local member has not been connected to all peers, reconfigure breaks active quorum',
      {
        ...this.#local,
        'requested-member-remove': formatId(id),
        'active-peers': active,
        error: error.message,
      },
    );
    return error;
  }

  /** Changes a member's peer URLs, which must be checked. A learner stays one, because the change says so: see Membership.apply. */
  update(id: bigint, peerUrls: readonly string[], caller?: Caller): Promise<ReconfigurationOutcome> {
    const isLearner = this.#ports.membership.member(id)?.isLearner ?? false;
    const member = { id, name: '', peerUrls, clientUrls: [], isLearner };
    return this.#propose(confChangeType.updateNode, id, memberJson(member), caller);
  }

  /**
   * Makes a learner a voter. Only the leader knows whether the learner is ready. Other members, and leaders that cannot take a change yet,
   * fail with `notLeader`.
   */
  async promote(id: bigint, caller?: Caller): Promise<ReconfigurationOutcome> {
    const isCaughtUp = await new Promise<boolean>((done) => this.#ports.whenCaughtUp(catchUpMs, done));
    if (this.#stopped) return err(rpcErrors.stopped);
    const refusal = isCaughtUp ? this.#refusalToPromote(id) : rpcErrors.timeoutWaitAppliedIndex;
    const outcome =
      refusal === null
        ? await this.#propose(confChangeType.addNode, id, promotionJson(id), caller, { waitsForLeader: false })
        : err(refusal);
    if (!outcome.ok && outcome.error === rpcErrors.notLeader) return outcome;
    const { learnerPromotions } = this.#environment.metrics;
    if (outcome.ok) learnerPromotions.succeeded.inc();
    else learnerPromotions.failed(failureReasons.get(outcome.error) ?? outcome.error.message);
    return outcome;
  }

  #refusalToPromote(id: bigint): RpcError | null {
    const { membership, driver, localId } = this.#ports;
    const { leadership, configuration } = driver.raft;
    // Until then, a new leader may not know of every learner.
    if (leadership === null || !configuration.isVoter(localId) || !this.#ports.hasAppliedInTerm())
      return rpcErrors.notLeader;
    if (!configuration.isMember(id)) return rpcErrors.memberNotFound;
    if (leadership.matchOf(id) < leadership.matchOf(localId) * readyShare) return rpcErrors.learnerNotReady;
    if (!this.#isStrict || membership.isReadyToPromote()) return null;
    const error = rpcErrors.notEnoughStartedMembers;
    this.#environment.logger.warn('rejecting member promote request; not enough healthy members', {
      ...this.#local,
      'requested-member-remove-id': formatId(id),
      error: error.message,
    });
    return error;
  }

  get #local(): { readonly 'local-member-id': string } {
    return { 'local-member-id': formatId(this.#ports.localId) };
  }

  /**
   * Proposes a change. If Raft does not take it now, it waits for the next leader, or fails with `notLeader` unless `waitsForLeader`. After a
   * long wait, `check` decides anew whether to refuse it: the members that formed a quorum at first may be gone for good.
   */
  #propose(
    type: ConfChangeType,
    nodeId: bigint,
    context: string | null,
    caller: Caller | undefined,
    { waitsForLeader = true, check = () => null }: ProposalOptions = {},
  ): Promise<ReconfigurationOutcome> {
    if (this.#stopped) return Promise.resolve(err(rpcErrors.stopped));
    const { clock, logger } = this.#environment;
    const askedMs = clock.monotonicMs();
    const { driver, requestIds, hasAppliedInTerm } = this.#ports;
    const id = requestIds.nextId();
    const change: ConfChange = { id, type, nodeId, context: context === null ? null : Buffer.from(context) };
    return new Promise((done) => {
      const propose = (): void => {
        // A new leader takes changes at once, but silently drops them until it has applied what it found in its log.
        if (!hasAppliedInTerm()) return;
        const refusal = clock.monotonicMs() - askedMs > healthIntervalMs ? check() : null;
        if (refusal !== null) {
          this.#settle(id, err(refusal));
          return;
        }
        driver.update((raft) => {
          if (raft.proposeConfChange(change)) this.#unproposed.delete(id);
        });
      };
      this.#unproposed.set(id, propose);
      this.#waiting.set(id, (outcome) => {
        if (outcome.ok) {
          logger.info('applied a configuration change through raft', {
            ...this.#local,
            'raft-conf-change': confChangeTypeNames[type],
            'raft-conf-change-node-id': formatId(nodeId),
          });
        }
        done(outcome);
      });
      // The caller may have given up already.
      caller?.tellOfCancel({ callCancelled: () => this.#settle(id, err(rpcErrors.canceled)) });
      this.#unproposed.get(id)?.();
      if (!waitsForLeader && this.#unproposed.has(id)) this.#settle(id, err(rpcErrors.notLeader));
    });
  }

  /**
   * Proposes what Raft has not taken yet. Must be called when a leader is elected, when `hasAppliedInTerm` becomes true, and now and then, because
   * a leader takes nothing during a handover that fails.
   */
  retry(): void {
    for (const propose of [...this.#unproposed.values()]) propose();
  }

  /** Returns whether a client waits for a change that was proposed here. `data` is the data of its entry. */
  isAwaited(data: Uint8Array): boolean {
    return this.#waiting.has(confChange.decode(data).id);
  }

  /** Reports that a committed change was applied or refused. Changes that were proposed elsewhere are ignored. */
  applied(id: bigint, outcome: Result<null, MembershipError>): void {
    const members = this.#ports.membership.members();
    this.#settle(id, outcome.ok ? ok(members) : err(errorsOfMembership[outcome.error]));
  }

  /** Answers every waiting client. */
  stop(): void {
    this.#stopped = true;
    for (const id of [...this.#waiting.keys()]) this.#settle(id, err(rpcErrors.stopped));
  }

  #settle(id: bigint, outcome: ReconfigurationOutcome): void {
    const done = this.#waiting.get(id);
    this.#waiting.delete(id);
    this.#unproposed.delete(id);
    done?.(outcome);
  }
}
