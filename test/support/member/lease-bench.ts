/** The leases of a member for which the test moves the clock, Raft and the leader. Proposals wait until the test applies them. */

import { err, ok, type Result } from '../../../src/base/result.ts';
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import {
  type LeaseCheckpointRequest,
  leaseGrantRequest,
  leaseRevokeRequest,
} from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import { decodeInternalRequest, encodeInternalRequest, internalField } from '../../../src/etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import type { Recovery } from '../../../src/etcd/recovery.ts';
import { shortcutsOf } from '../../../src/etcd/recovery.ts';
import type { ApplyResponse } from '../../../src/server/apply/response.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';
import { Lessor } from '../../../src/server/lease/lessor.ts';
import { checkpointIntervalMs } from '../../../src/server/lease/primary.ts';
import type { LeaseLife } from '../../../src/server/member/api.ts';
import type { RemoteAnswer } from '../../../src/server/member/peers.ts';
import { Leases } from '../../../src/server/member/state/leases.ts';
import { Slices } from '../../../src/server/member/state/slices.ts';
import { silentLogger } from '../../simulator/world/silent-logger.ts';
import { unmeasured } from '../../simulator/world/unmeasured.ts';
import { ManualClock } from '../manual-clock.ts';
import { memoryStore } from './memory-store.ts';

const heartbeatMs = 100;
const self = 1n;

interface Proposal {
  readonly text: string;
  apply(): void;
  readonly done: (outcome: Result<ApplyResponse, RpcError>) => void;
}

export class LeaseBench {
  readonly clock = new ManualClock();
  readonly lessor = new Lessor(memoryStore().backend, 2);
  leader = self;
  committed = 0;
  readonly log = { durable: Number.POSITIVE_INFINITY };
  appliedIndex = 0;
  /** The leader's answers, in order. After the last one, it cannot be reached. */
  readonly remote: RemoteAnswer<number>[] = [];
  /** How often a leader was asked, and which was the last. */
  asked = 0;
  askedLeader = 0n;
  expired = 0;
  warnings: string[] = [];
  /** The answer to the next question to the quorum. */
  quorum: RpcError | null = null;
  /** How long the quorum's answer takes, in ms; 0 means until the next turn. */
  roundMs = 0;
  /** When the last question was asked that a quorum has answered. The next leader may have been elected right after that. */
  askedMs = Number.NEGATIVE_INFINITY;
  proposals: Proposal[] = [];
  readonly leases: Leases;
  term = 0;
  #ticking = true;
  readonly #log: Entry[] = [];

  constructor(settings: { readonly checkpoints?: boolean; readonly recovery?: Recovery } = {}) {
    const members: MemberRecord[] = [self, 2n, 3n].map((id) => ({
      id,
      name: `m${id}`,
      peerUrls: [`http://m${id}`],
      clientUrls: [],
      isLearner: false,
    }));
    this.leases = new Leases(
      {
        clock: this.clock,
        logger: silentLogger,
        metrics: { ...unmeasured, leases: { ...unmeasured.leases, expired: { inc: () => this.expired++ } } },
      },
      {
        ...shortcutsOf(settings.recovery ?? 'fast'),
        requestTimeoutMs: 7_000,
        electionTimeoutMs: 1_000,
        heartbeatIntervalMs: heartbeatMs,
        checkpointIntervalMs: settings.checkpoints === true ? checkpointIntervalMs : null,
      },
      this.lessor,
      {
        consensus: {
          memberId: self,
          requestIds: { nextId: () => -1n },
          leaderId: () => this.leader,
          committedIndex: () => this.committed,
          log: this.log,
          entriesFrom: (index) => this.#log.slice(index - 1),
          missedTicks: () => 0,
          isDeposed: () => this.leader !== self,
          probeQuorum: (confirmed) => this.#askQuorum((error) => error === null && confirmed()),
          confirmLeader: (done) => this.#askQuorum(done),
          linearizableRead: (done) => this.#askQuorum(done),
        },
        state: { appliedIndex: () => this.appliedIndex, blockingCommit: () => null },
        membership: { members: () => members },
        requests: { proposeAsLeader: (field, raw, done) => this.#propose(field, raw, done) },
        atLeader: {
          renew: async ({ id }) => {
            this.asked++;
            this.askedLeader = id;
            return this.remote.shift() ?? { type: 'failed' };
          },
          timeToLive: async (): Promise<RemoteAnswer<LeaseLife>> => ({ type: 'failed' }),
        },
        slices: new Slices({ clock: this.clock, schedule: (turn) => setImmediate(turn) }),
      },
    );
    this.clock.every(heartbeatMs, () => {
      if (this.#ticking) this.leases.ticked();
    });
    this.openTerm();
  }

  /** Applies the first entry of a new term. */
  openTerm(): void {
    this.leases.termOpened(++this.term);
  }

  /** The proposals that are not applied yet. */
  get proposed(): string[] {
    return this.proposals.map(({ text }) => text);
  }

  applyAll(): void {
    for (const { apply, done } of this.proposals.splice(0)) {
      apply();
      done(ok({ type: 'empty' }));
    }
  }

  /** Appends a client's request to the log. It is not applied. */
  append(type: 'leaseGrant' | 'leaseRevoke', id: bigint): void {
    const raw = type === 'leaseGrant' ? leaseGrantRequest.encode({ id, ttl: 60 }) : leaseRevokeRequest.encode({ id });
    const data = encodeInternalRequest(1n, internalField[type], raw);
    this.#log.push({ type: entryType.normal, term: this.term, index: this.#log.length + 1, data });
  }

  /** Fails all proposals with a time-out, so that nobody knows whether they will be applied. */
  failAll(): void {
    for (const { done } of this.proposals.splice(0)) done(err(rpcErrors.timeout));
  }

  lead(by: bigint): void {
    this.leader = by;
    this.leases.leaderChanged();
    this.openTerm();
  }

  /** Lets time pass as if the process had been suspended. */
  async freeze(ms: number): Promise<void> {
    this.#ticking = false;
    await this.clock.advance(ms);
    this.#ticking = true;
    this.leases.ticked();
  }

  /** Renews a lease. The outcome is "waits" until the client gets its answer. */
  renew(id: bigint): { readonly outcome: string } {
    const told = { outcome: 'waits' };
    this.leases.renew(
      id,
      () => true,
      (outcome) => {
        told.outcome = outcome.ok ? String(outcome.value) : outcome.error.message;
      },
    );
    return told;
  }

  life(id: bigint): { readonly outcome: string } {
    const told = { outcome: 'waits' };
    this.leases.timeToLive(
      { id, keys: false },
      () => true,
      (outcome) => {
        told.outcome = outcome.ok ? String(outcome.value?.ttl ?? null) : outcome.error.message;
      },
    );
    return told;
  }

  #askQuorum(done: (error: RpcError | null) => void): void {
    const askedMs = this.clock.monotonicMs();
    const answer = (): void => {
      if (this.quorum === null) this.askedMs = Math.max(this.askedMs, askedMs);
      done(this.quorum);
    };
    if (this.roundMs === 0) setImmediate(answer);
    else this.clock.after(this.roundMs, answer);
  }

  #propose(field: number, raw: Uint8Array, done: Proposal['done']): void {
    if (this.leader !== self) {
      done(err(rpcErrors.notLeader));
      return;
    }
    const { body } = decodeInternalRequest(encodeInternalRequest(1n, field, raw));
    if (body.type === 'leaseRevoke')
      this.proposals.push({
        text: `revoke ${body.request.id}`,
        apply: () => void this.lessor.revoke(body.request.id),
        done,
      });
    else if (body.type === 'leaseCheckpoint')
      this.proposals.push({ text: textOf(body.request), apply: () => this.#checkpoint(body.request), done });
    else throw new Error(`the lessor proposes no ${body.type}`);
  }

  #checkpoint({ checkpoints }: LeaseCheckpointRequest): void {
    for (const { id, remainingTtl } of checkpoints) this.lessor.checkpoint(id, remainingTtl, true);
  }
}

function textOf({ checkpoints }: LeaseCheckpointRequest): string {
  return `checkpoint ${checkpoints.map(({ id, remainingTtl }) => `${id}:${remainingTtl}`).join(' ')}`;
}
