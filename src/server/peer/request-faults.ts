/**
 * Applies link faults to the HTTP requests between members: renewals, hashes, versions and promotions. The requesting
 * member holds or delays both the request and the response, because a request does not name its sender.
 */
import type { Clock, Timer } from '../../base/ports.ts';
import type { PeerFaults } from './faults.ts';
import type { Direction } from './held-messages.ts';

/** `timeout` also stands for a cancellation. */
export type Passage = 'passed' | 'reset' | 'timeout';

export interface RequestLimit {
  /** On the monotonic clock, or Infinity. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal | undefined;
}

export class RequestFaults {
  readonly #faults: Pick<PeerFaults, 'requestVerdict'>;
  readonly #clock: Clock;
  /** One for each request or response that is held or delayed. Their callers limit how many there are. */
  readonly #reviews = new Set<() => void>();
  #closed = false;

  constructor(faults: Pick<PeerFaults, 'requestVerdict' | 'watch'>, clock: Clock) {
    this.#faults = faults;
    this.#clock = clock;
    faults.watch(() => this.#reviewAll());
  }

  /** Waits until a request (`outgoing`) or a response (`incoming`) has crossed the link with a peer. Never rejects. */
  async cross(direction: Direction, peer: bigint, { deadlineMs, signal }: RequestLimit): Promise<Passage> {
    if (this.#faults.requestVerdict(direction, peer) === 0) return 'passed';
    const sentMs = this.#clock.monotonicMs();
    return new Promise((resolve) => {
      let timer: Timer | null = null;
      const settle = (passage: Passage): void => {
        this.#reviews.delete(review);
        signal?.removeEventListener('abort', review);
        resolve(passage);
      };
      const review = (): void => {
        timer?.cancel();
        const verdict = this.#faults.requestVerdict(direction, peer);
        const dueMs = typeof verdict === 'number' ? sentMs + verdict : Number.POSITIVE_INFINITY;
        const waitMs = Math.max(0, Math.min(dueMs, deadlineMs) - this.#clock.monotonicMs());
        if (this.#closed || signal?.aborted === true) settle('timeout');
        else if (verdict === 'reset') settle('reset');
        else if (Number.isFinite(waitMs))
          timer = this.#clock.after(Math.ceil(waitMs), () => settle(dueMs < deadlineMs ? 'passed' : 'timeout'));
      };
      this.#reviews.add(review);
      signal?.addEventListener('abort', review);
      review();
    });
  }

  /** Fails everything that is held or delayed. */
  close(): void {
    this.#closed = true;
    this.#reviewAll();
  }

  #reviewAll(): void {
    for (const review of this.#reviews) review();
  }
}
