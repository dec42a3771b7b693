/**
 * Notices when this member, as leader, sends heartbeats late (etcd's contention.TimeoutDetector). Followers that get none hold an election.
 */
import { Duration } from '../../../base/text/duration.ts';
import { type Message, messageType } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Environment } from '../ports.ts';

export class LateHeartbeats {
  readonly #environment: Pick<Environment, 'clock' | 'logger' | 'metrics'>;
  readonly #heartbeatIntervalMs: number;
  /** When each member was last sent a heartbeat in this leadership. */
  readonly #sentMs = new Map<bigint, number>();

  constructor(environment: Pick<Environment, 'clock' | 'logger' | 'metrics'>, heartbeatIntervalMs: number) {
    this.#environment = environment;
    this.#heartbeatIntervalMs = heartbeatIntervalMs;
  }

  /** Looks for heartbeats among messages that are sent now. The clock is read only if there are any. */
  sending(messages: readonly Message[]): void {
    let nowMs = -1;
    for (const { type, to } of messages) {
      if (type !== messageType.heartbeat) continue;
      if (nowMs < 0) nowMs = this.#environment.clock.monotonicMs();
      const lateMs = nowMs - (this.#sentMs.get(to) ?? nowMs) - 2 * this.#heartbeatIntervalMs;
      this.#sentMs.set(to, nowMs);
      if (lateMs > 0) this.#report(to, lateMs);
    }
  }

  leaderChanged(): void {
    this.#sentMs.clear();
  }

  #report(to: bigint, lateMs: number): void {
    const { logger, metrics } = this.#environment;
    metrics.lateHeartbeats.inc();
    logger.warn(
      'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
      {
        to: formatId(to),
        'heartbeat-interval': Duration.fromMs(this.#heartbeatIntervalMs),
        'expected-duration': Duration.fromMs(2 * this.#heartbeatIntervalMs),
        'exceeded-duration': Duration.fromMs(lateMs),
      },
    );
  }
}
