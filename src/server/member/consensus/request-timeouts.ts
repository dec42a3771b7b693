/**
 * The time limit of requests, and the error after it. Like etcd, this infers from the leader's history and the connections why a proposal
 * was probably lost (server/etcdserver/server.go, parseProposeCtxErr).
 */
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { Environment } from '../ports.ts';
import type { Connections } from './connections.ts';
import type { RaftDriver } from './driver.ts';

/**
 * A request may take this long plus two election time-outs. This is etcd's ReqTimeout: 5 s for queues and the disk, the rest for an
 * election.
 */
const requestTimeoutBaseMs = 5_000;

export interface RequestTimeoutPorts {
  readonly localId: bigint;
  readonly connections: Connections;
  readonly driver: Pick<RaftDriver, 'leaderId'>;
}

export class RequestTimeouts {
  /** The time limit of a request, in milliseconds. */
  readonly requestMs: number;
  readonly #environment: Pick<Environment, 'clock'>;
  readonly #electionTimeoutMs: number;
  readonly #ports: RequestTimeoutPorts;
  /** When this member last became the leader, or null. */
  #electedMs: number | null = null;

  constructor(environment: Pick<Environment, 'clock'>, electionTimeoutMs: number, ports: RequestTimeoutPorts) {
    this.#environment = environment;
    this.requestMs = requestTimeoutBaseMs + 2 * electionTimeoutMs;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#ports = ports;
  }

  /** Records that this member became the leader. */
  elected(): void {
    this.#electedMs = this.#environment.clock.monotonicMs();
  }

  /** Returns the error for a request that timed out. `startedMs` is when Raft took it, in milliseconds of the monotonic clock. */
  error(startedMs: number): RpcError {
    const electedMs = this.#electedMs;
    if (electedMs !== null && startedMs > electedMs - 2 * this.#electionTimeoutMs && startedMs < electedMs) {
      return rpcErrors.timeoutDueToLeaderFail;
    }
    const { localId, connections, driver } = this.#ports;
    const leader = driver.leaderId;
    if (leader === 0n) return rpcErrors.timeout;
    const connected =
      leader === localId ? connections.quorumConnectedSince(startedMs) : connections.connectedSince(leader, startedMs);
    return connected ? rpcErrors.timeout : rpcErrors.timeoutDueToConnectionLost;
  }
}
