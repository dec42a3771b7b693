/**
 * Ends the streams of clients that require a leader (clientv3.WithRequireLeader) when this member has known none for a while. These clients
 * then try another member, which may be on the right side of a partition (etcd server/etcdserver/api/v3rpc/interceptor.go).
 */
import type { Clock, Timer } from '../../../base/ports.ts';
import { rpcErrors } from '../../../etcd/grpc/status.ts';
import type { StreamCall } from '../stream-call.ts';

/** The number of consecutive election time-outs without a leader before streams are ended. Connecting again costs more than waiting. */
const checksMax = 3;

export interface LeaderLossPorts {
  readonly clock: Clock;
  /** Returns 0n while no leader is known. */
  leaderId(): bigint;
}

export class LeaderLoss {
  readonly #electionTimeoutMs: number;
  readonly #ports: LeaderLossPorts;
  /** There are at most as many as open streams. */
  readonly #calls = new Map<StreamCall, () => void>();
  #timer: Timer | null = null;
  #checksWithoutLeader = 0;

  constructor(electionTimeoutMs: number, ports: LeaderLossPorts) {
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#ports = ports;
  }

  /**
   * Fails the call when the leader is lost, if its client requires one. `lost` is called before that. The returned function must be called
   * when the call ends in another way.
   */
  watch(call: StreamCall, lost = (): void => {}): () => void {
    if (call.metadata.get('hasleader') !== 'true') return () => {};
    const forget = (): void => this.#forget(call);
    this.#calls.set(call, lost);
    call.onCancel(forget);
    this.#timer ??= this.#ports.clock.every(this.#electionTimeoutMs, () => this.#check());
    return forget;
  }

  #forget(call: StreamCall): void {
    this.#calls.delete(call);
    if (this.#calls.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#checksWithoutLeader = 0;
  }

  #check(): void {
    this.#checksWithoutLeader = this.#ports.leaderId() === 0n ? this.#checksWithoutLeader + 1 : 0;
    if (this.#checksWithoutLeader < checksMax) return;
    for (const [call, lost] of [...this.#calls]) {
      this.#forget(call);
      lost();
      call.fail(rpcErrors.noLeader);
    }
  }
}
