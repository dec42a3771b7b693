/** Remembers which faults of a run have taken effect, and tells when each one does and when it is over. */

import { type Deferred, deferred } from '../../../base/deferred.ts';
import type { Clock } from '../../../base/ports.ts';
import type { RunEvent } from '../../../supervisor/observe/model.ts';
import { fromUnixMs } from '../../clock.ts';
import type { FaultPeriod } from '../../result/result.ts';

interface Watched {
  /** How long it took until the effect was seen, or null if it has not been. */
  afterMs: number | null;
  readonly effective: Deferred;
  readonly healed: Deferred;
}

export class FaultWatch {
  readonly #faults = new Map<string, Watched>();
  /** Those of active faults have no end yet. */
  readonly #periods = new Map<string, Omit<FaultPeriod, 'toMs'> & { toMs?: number }>();
  readonly #wholes = new Set<NonNullable<FaultPeriod['partOf']>>();
  readonly #clock: Clock;
  readonly #leave: () => void;

  constructor(observer: { follow(onEvent: (event: RunEvent) => void): () => void }, clock: Clock) {
    this.#clock = clock;
    this.#leave = observer.follow((event) => {
      if (event.type === 'fault-effective') {
        const fault = this.#of(event.id);
        fault.afterMs = event.afterMs;
        fault.effective.resolve();
      }
      if (event.type === 'fault-injected') {
        const { id, type, command, text, injectedMs } = event.fault;
        const partOf = [...this.#wholes].findLast((whole) => whole.command.startsWith(`${type} `));
        this.#periods.set(id, {
          type,
          command,
          text,
          ...(partOf && { partOf }),
          fromMs: fromUnixMs(injectedMs, this.#clock),
        });
      }
      if (event.type === 'fault-healed') {
        const period = this.#periods.get(event.id);
        if (period !== undefined) period.toMs = this.#clock.monotonicMs();
        this.#of(event.id).healed.resolve();
      }
    });
  }

  /** Marks the faults that `inject` causes as parts of one command, such as `kill all`. */
  asOne<T>(command: string, inject: () => Promise<T>): Promise<T> {
    const whole = { id: this.#periods.size, command };
    this.#wholes.add(whole);
    return inject().finally(() => this.#wholes.delete(whole));
  }

  /** All faults so far, also those that commands have injected. Active ones last until now. */
  get periods(): readonly FaultPeriod[] {
    return [...this.#periods.values()].map((period) => ({ ...period, toMs: period.toMs ?? this.#clock.monotonicMs() }));
  }

  /** Resolves when the effect of a fault has been seen, to the milliseconds that it took. Null means that the fault is over without it. */
  async effect(id: string): Promise<number | null> {
    const fault = this.#of(id);
    await Promise.race([fault.effective.promise, fault.healed.promise]);
    return fault.afterMs;
  }

  /** Resolves when the fault is over. */
  healed(id: string): Promise<void> {
    return this.#of(id).healed.promise;
  }

  /** From now on, all faults count as over. */
  close(): void {
    this.#leave();
    for (const { healed } of this.#faults.values()) healed.resolve();
  }

  #of(id: string): Watched {
    const known = this.#faults.get(id);
    if (known !== undefined) return known;
    const watched = { afterMs: null, effective: deferred(), healed: deferred() };
    this.#faults.set(id, watched);
    return watched;
  }
}
