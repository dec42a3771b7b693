/**
 * Finds reads that take long. Unlike `RangeTimer`, this includes the wait for a quorum.
 *
 * Hot path: there are two looks at the clock for each read, but the clock itself is read only once per turn of the event loop. No read takes
 * long within a turn.
 */
import type { Clock } from '../../../base/ports.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';

export type ReadType = 'range' | 'txn';

export interface SlowReadPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Runs the callback once, in the next turn of the event loop. */
  schedule(callback: () => void): void;
  /** Called for each read that took longer than the limit. */
  report(type: ReadType, tookMs: number, error: RpcError | null): void;
  /** Called for every read. */
  readonly timed?: ((type: ReadType, tookMs: number, succeeded: boolean) => void) | undefined;
}

export class SlowReads {
  readonly #ports: SlowReadPorts;
  readonly #slowMs: number;
  /** The time of this turn, or -1 if nobody has asked for it yet. A field that can be null makes each read 30 ns slower. */
  #turnMs = -1;

  constructor(slowMs: number, ports: SlowReadPorts) {
    this.#slowMs = slowMs;
    this.#ports = ports;
  }

  /** Returns the present moment, which is to be passed to `end`. */
  begin(): number {
    if (this.#turnMs < 0) {
      this.#turnMs = this.#ports.clock.monotonicMs();
      this.#ports.schedule(this.#endTurn);
    }
    return this.#turnMs;
  }

  end(type: ReadType, begunMs: number, error: RpcError | null): void {
    const tookMs = this.begin() - begunMs;
    this.#ports.timed?.(type, tookMs, error === null);
    if (tookMs > this.#slowMs) this.#ports.report(type, tookMs, error);
  }

  readonly #endTurn = (): void => {
    this.#turnMs = -1;
  };
}
