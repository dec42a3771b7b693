/**
 * Asks the leader about leases over its peer port: POST /leases renews one, POST /leases/internal returns its remaining time (etcd
 * server/lease/leasehttp).
 */
import type { Clock } from '../../../base/ports.ts';
import { ProtoError } from '../../../etcd/proto/codec.ts';
import {
  leaseInternalRequest,
  leaseKeepAliveRequest,
  leaseKeepAliveResponse,
} from '../../../etcd/proto/etcdserverpb-lease.ts';
import { decodeLeaseInternal } from '../../../etcd/proto/lease-life.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import type { LeaderLeases, RemoteAnswer } from '../../member/peers.ts';
import type { Requester } from '../requester.ts';
import { askMember } from './ask.ts';
import { RenewalBatches, renewalsPath } from './renewal-batches.ts';

export const leasesPath = '/leases';
export const internalLeasesPath = '/leases/internal';
export const leaseContentType = 'application/protobuf';

/** The largest answer. It may contain the keys of a lease. */
const answerBytesMax = 64 * 1024 * 1024;
/**
 * The most questions that the leader answers at a time, and the most that wait for their turn. There is one for each stream of renewals.
 */
const questionsMax = 64;
const questionsWaitingMax = 10_000;

interface Queue {
  asking: number;
  /** In the order of their arrival. */
  readonly waiting: Set<(isMyTurn: boolean) => void>;
}

/** Tries the peer URLs of the leader one after another. */
export class PeerLeases implements LeaderLeases {
  readonly #requester: Requester;
  readonly #clock: Clock;
  readonly #batches = new RenewalBatches(
    (leader, body, timeoutMs) => this.#ask(leader, renewalsPath, body, timeoutMs, (bytes) => Buffer.from(bytes)),
    setImmediate,
  );
  /** By leader, so that requests that hang at a former leader do not hold up those to its successor. */
  readonly #queues = new Map<bigint, Queue>();

  constructor(requester: Requester, clock: Clock) {
    this.#requester = requester;
    this.#clock = clock;
  }

  async renew(leader: MemberRecord, id: bigint, timeoutMs: number): Promise<RemoteAnswer<number>> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    const ttl = await this.#batches.renew(leader, id, timeoutMs);
    if (ttl > 0) return { type: 'found', value: ttl };
    const leftMs = deadlineMs - this.#clock.monotonicMs();
    return this.#ask(leader, leasesPath, leaseKeepAliveRequest.encode({ id }), leftMs, (bytes) => {
      const answer = leaseKeepAliveResponse.decode(bytes);
      return answer.id === id ? answer.ttl : null;
    });
  }

  timeToLive(
    leader: MemberRecord,
    request: Parameters<LeaderLeases['timeToLive']>[1],
    timeoutMs: number,
  ): ReturnType<LeaderLeases['timeToLive']> {
    const question = leaseInternalRequest.encode({ request });
    return this.#ask(leader, internalLeasesPath, question, timeoutMs, (bytes) => {
      const life = decodeLeaseInternal(bytes);
      if (life === null || life.id !== request.id) return null;
      // The bytes belong to the answer alone.
      return { ttl: life.ttl, grantedTtl: life.grantedTtl, packedKeys: life.packedKeys };
    });
  }

  /** `read` returns null if the answer belongs to another question. */
  async #ask<T>(
    leader: MemberRecord,
    path: string,
    body: Uint8Array,
    timeoutMs: number,
    read: (bytes: Uint8Array) => T | null,
  ): Promise<RemoteAnswer<T>> {
    const deadlineMs = this.#clock.monotonicMs() + timeoutMs;
    const queue = this.#queues.get(leader.id) ?? { asking: 0, waiting: new Set() };
    this.#queues.set(leader.id, queue);
    if (!(await this.#enter(queue, timeoutMs))) return { type: 'failed' };
    try {
      const headers = { 'Content-Type': leaseContentType };
      for (const url of leader.peerUrls) {
        const leftMs = deadlineMs - this.#clock.monotonicMs();
        if (leftMs <= 0) break;
        const question = { url, path, headers, body, timeoutMs: leftMs, answerBytesMax, keepsConnection: true };
        const answer = await askMember(this.#requester, leader.id, { ...question, method: 'POST' });
        if (answer.type === 'failed') continue;
        if (answer.status === 404) return { type: 'notFound' };
        const value = answer.status === 200 ? decoded(answer.bytes, read) : null;
        if (value !== null) return { type: 'found', value };
      }
      return { type: 'failed' };
    } finally {
      this.#leave(queue);
      if (queue.asking === 0) this.#queues.delete(leader.id);
    }
  }

  /** Waits for its turn. Returns false if that does not come in time. */
  async #enter(queue: Queue, timeoutMs: number): Promise<boolean> {
    if (queue.asking < questionsMax) {
      queue.asking++;
      return true;
    }
    if (queue.waiting.size >= questionsWaitingMax) return false;
    return new Promise<boolean>((done) => {
      const decide = (isMyTurn: boolean): void => {
        queue.waiting.delete(decide);
        timer.cancel();
        done(isMyTurn);
      };
      const timer = this.#clock.after(timeoutMs, () => decide(false));
      queue.waiting.add(decide);
    });
  }

  #leave(queue: Queue): void {
    const [next] = queue.waiting;
    if (next === undefined) queue.asking--;
    else next(true);
  }
}

function decoded<T>(bytes: Uint8Array, read: (bytes: Uint8Array) => T | null): T | null {
  try {
    return read(bytes);
  } catch (error) {
    if (error instanceof ProtoError) return null;
    throw error;
  }
}
