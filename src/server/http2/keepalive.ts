/** The server's own pings, which find out that a silent peer is gone (gRPC: "server-side keepalive"). */
import type { Clock, Timer } from '../../base/ports.ts';

export interface KeepalivePolicy {
  /** A peer that was silent for this long gets a ping. */
  readonly keepaliveMs: number;
  /** A peer that stays silent for this long after the ping is considered gone. */
  readonly keepaliveTimeoutMs: number;
}

export class Keepalive {
  readonly #clock: Clock;
  readonly #policy: KeepalivePolicy;
  readonly #ping: () => void;
  readonly #giveUp: () => void;
  #lastReadMs: number;
  #pingedAtMs = -1;
  #timer: Timer;

  constructor(clock: Clock, policy: KeepalivePolicy, ping: () => void, giveUp: () => void) {
    this.#clock = clock;
    this.#policy = policy;
    this.#ping = ping;
    this.#giveUp = giveUp;
    this.#lastReadMs = clock.monotonicMs();
    this.#timer = this.#arm(policy.keepaliveMs);
  }

  /** Called when something was read. This is cheap: the timer is not changed, and checks the time when it fires. */
  heard(): void {
    this.#lastReadMs = this.#clock.monotonicMs();
    this.#pingedAtMs = -1;
  }

  close(): void {
    this.#timer.cancel();
  }

  #arm(delayMs: number): Timer {
    return this.#clock.after(Math.max(1, delayMs), () => this.#poll());
  }

  #poll(): void {
    const { keepaliveMs, keepaliveTimeoutMs } = this.#policy;
    const nowMs = this.#clock.monotonicMs();
    const leftMs =
      this.#pingedAtMs < 0 ? this.#lastReadMs + keepaliveMs - nowMs : this.#pingedAtMs + keepaliveTimeoutMs - nowMs;
    if (leftMs > 0) {
      this.#timer = this.#arm(leftMs);
    } else if (this.#pingedAtMs >= 0) {
      this.#giveUp();
    } else {
      this.#pingedAtMs = nowMs;
      this.#ping();
      this.#timer = this.#arm(keepaliveTimeoutMs);
    }
  }
}
