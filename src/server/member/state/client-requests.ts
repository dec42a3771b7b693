/**
 * Handles writes (etcd server/etcdserver/v3_server.go, processInternalRaftRequestOnce). A request is refused if it is too large, if there
 * are too many, if this member is too far behind, or if there is no space for it. Otherwise it gets an id, is proposed, and is answered when
 * it is applied.
 *
 * Hot path: a request costs no more than its encoded entry and its place in Proposals.
 */

import type { Caller } from '../../../base/async/caller.ts';
import { err, type Result } from '../../../base/result.ts';
import { humanBytes } from '../../../base/text/human-bytes.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { alarmType } from '../../../etcd/proto/etcdserverpb-maintenance.ts';
import {
  type AuthInfo,
  decodeLoggedRequest,
  encodeBareRequest,
  encodeInternalRequest,
  internalField,
  requestIdOf,
} from '../../../etcd/proto/raft-internal.ts';
import type { Alarms } from '../../apply/alarms.ts';
import type { Quota } from '../../apply/quota.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { AuthStore } from '../../auth/auth-store.ts';
import { root } from '../../auth/permissions.ts';
import type { EtcdConfig } from '../../config/config.ts';
import { gateEnabled } from '../../config/feature-gates.ts';
import type { Logger } from '../../log/logger.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { RequestIds, RequestKey } from '../consensus/request-id.ts';
import type { Environment } from '../ports.ts';
import { raiseAlarm } from './own-requests.ts';
import { type ProposalDone, type ProposalPorts, Proposals } from './proposals.ts';

/** The most requests whose clients wait. Further ones are refused with "too many requests" until some are answered. */
const pendingProposalsMax = 100_000;

/** --max-request-bytes is the largest entry. --quota-backend-bytes is only logged. */
export type ClientRequestSettings = Pick<EtcdConfig, 'maxRequestBytes' | 'quotaBackendBytes' | 'featureGates'>;

const requestTypes = new Map(Object.entries(internalField).map(([type, field]) => [field, type]));

/** The codes of the errors of requests that were not seen to be applied. */
const unappliedCodes: readonly number[] = [statusCode.canceled, statusCode.deadlineExceeded, statusCode.unavailable];

export interface ClientRequestPorts {
  readonly consensus: ProposalPorts & Pick<ConsensusApi, 'memberId' | 'requestIds'>;
  readonly states: {
    readonly current: {
      readonly alarms: Pick<Alarms, 'has'>;
      readonly quota: Pick<Quota, 'allows'>;
      readonly auth: Pick<AuthStore, 'isEnabled' | 'revision'>;
    };
  };
}

export class ClientRequests {
  readonly #environment: Pick<Environment, 'clock' | 'metrics' | 'wrapsV2Requests'>;
  readonly #logger: Logger;
  readonly #settings: ClientRequestSettings;
  readonly #states: ClientRequestPorts['states'];
  readonly #driver: ProposalPorts['driver'];
  readonly #ids: RequestIds;
  readonly #proposals: Proposals;
  readonly #spaceAlarm: SpaceAlarm;

  constructor(
    environment: Pick<Environment, 'clock' | 'logger' | 'metrics' | 'wrapsV2Requests'>,
    settings: ClientRequestSettings,
    { consensus, states }: ClientRequestPorts,
  ) {
    this.#environment = environment;
    this.#logger = environment.logger;
    this.#settings = settings;
    this.#states = states;
    this.#driver = consensus.driver;
    this.#ids = consensus.requestIds;
    this.#proposals = new Proposals(environment, consensus);
    this.#spaceAlarm = new SpaceAlarm((done) => raiseAlarm(this, alarmType.noSpace, consensus.memberId, done));
  }

  /** The number of requests whose clients wait. */
  get pending(): number {
    return this.#proposals.pending;
  }

  /** See MemberApi. */
  propose(field: number, raw: Uint8Array, done: ProposalDone, caller?: Caller, requester?: AuthInfo): void {
    const isUrgent = field === internalField.leaseRevoke && gateEnabled(this.#settings.featureGates, 'PriorityRequest');
    if (this.#proposals.pending >= pendingProposalsMax || this.#driver.isOverloaded(isUrgent ? 'urgent' : 'usual')) {
      done(err(rpcErrors.tooManyRequests));
      return;
    }
    const key = this.#ids.nextKey();
    const id = this.#ids.idOf(key);
    const isBare = field === internalField.v2 && this.#environment.wrapsV2Requests !== true;
    const data = isBare ? encodeBareRequest(id, raw) : encodeInternalRequest(id, field, raw, requester);
    if (data.length > this.#settings.maxRequestBytes) done(err(rpcErrors.requestTooLarge));
    else this.#proposals.propose(key, data, this.#timed(field, done), caller);
  }

  #timed(field: number, done: ProposalDone): ProposalDone {
    const { clock, metrics } = this.#environment;
    const { requestEnded } = metrics;
    if (requestEnded === undefined) return done;
    const begunMs = clock.monotonicMs();
    return (outcome) => {
      const isApplied = outcome.ok || !unappliedCodes.includes(outcome.error.code);
      requestEnded(requestTypes.get(field) ?? 'unknown', clock.monotonicMs() - begunMs, isApplied);
      done(outcome);
    };
  }

  /**
   * Does the same for a request that this member makes itself as the leader, without the limits. Fails with `notLeader` unless it leads.
   * Such a request may touch all keys: it ends leases.
   */
  proposeAsLeader(field: number, raw: Uint8Array, done: ProposalDone): void {
    const key = this.#ids.nextKey();
    const { auth } = this.#states.current;
    const requester = auth.isEnabled ? { username: root, authRevision: auth.revision } : undefined;
    const data = encodeInternalRequest(this.#ids.idOf(key), field, raw, requester);
    this.#proposals.proposeAsLeader(key, data, this.#timed(field, done));
  }

  /** Returns whether a client still waits for an entry that was proposed here. False for an entry that another member has forwarded. */
  isAwaited(data: Uint8Array): boolean {
    try {
      const key = this.#ids.keyOf(requestIdOf(decodeLoggedRequest(data)));
      return key !== null && this.#proposals.isWaiting(key);
    } catch (error) {
      if (error instanceof ProtoError) return false;
      throw error;
    }
  }

  /** See MemberApi. */
  refuseForSpace(costBytes: number, refuse: (error: RpcError) => void): boolean {
    if (this.#states.current.quota.allows(costBytes)) return false;
    this.#spaceAlarm.raise(() => refuse(rpcErrors.noSpace));
    return true;
  }

  /** Answers the client of an applied request, if it was made at this member. */
  applied(requestId: bigint, outcome: Result<ApplyResponse, RpcError>): void {
    const key = this.#ids.keyOf(requestId);
    const isNews =
      !outcome.ok && outcome.error === rpcErrors.noSpace && !this.#states.current.alarms.has(alarmType.noSpace);
    if (isNews) this.#alarmThenAnswer(key, outcome);
    else this.#answer(key, outcome);
  }

  /**
   * Raises the alarm before the answer. There was space for the request when it was proposed, so it is applied, but all members must refuse
   * the next ones.
   */
  #alarmThenAnswer(key: RequestKey | null, outcome: Result<ApplyResponse, RpcError>): void {
    const quota = this.#settings.quotaBackendBytes;
    this.#logger.warn('message exceeded backend quota; raising alarm', {
      'quota-size-bytes': quota,
      'quota-size': humanBytes(quota),
      error: 'etcdserver: no space',
    });
    this.#spaceAlarm.raise(() => this.#answer(key, outcome));
  }

  #answer(key: RequestKey | null, outcome: Result<ApplyResponse, RpcError>): void {
    if (key !== null) this.#proposals.applied(key, outcome);
  }

  /** Answers every waiting client. */
  stop(): void {
    this.#proposals.stop();
  }
}

/** Raises NOSPACE for this member, once for all requests that find no space at the same time. */
export class SpaceAlarm {
  readonly #propose: (done: () => void) => void;
  #waiting: (() => void)[] = [];

  /** `propose` writes the alarm to the log, and calls back once it is applied or cannot be. */
  constructor(propose: (done: () => void) => void) {
    this.#propose = propose;
  }

  /** Calls back when the alarm is raised, or cannot be. */
  raise(done: () => void): void {
    this.#waiting.push(done);
    if (this.#waiting.length > 1) return;
    this.#propose(() => {
      for (const waiter of this.#waiting.splice(0)) waiter();
    });
  }
}
