/** Keeps the timeline of a run's faults, and tells when each fault begins, takes effect and is over. */

import type { Clock } from '../../../base/ports.ts';
import type { FaultFacts, RunEvent } from '../../../supervisor/observe/model.ts';
import { fromUnixMs } from '../../clock.ts';
import type { FaultPeriod } from '../../result/result.ts';
import { type FaultRecord, FaultTimeline, type Heal } from './timeline.ts';

/** Each method is called once the timeline has the change. */
export interface FaultListener {
  onInjected?(record: FaultRecord): void;
  onEffective?(record: FaultRecord): void;
  onHealed?(record: FaultRecord, heal: Heal): void;
  /** The fault is never healed: its targets stay down. */
  onKept?(record: FaultRecord): void;
}

interface Watched {
  /** How long the effect took to be seen, or null if the effect has not been seen. */
  afterMs: number | null;
  readonly effective: PromiseWithResolvers<void>;
  readonly healed: PromiseWithResolvers<void>;
}

export class FaultWatch {
  readonly timeline: FaultTimeline;
  readonly #faults = new Map<string, Watched>();
  readonly #wholes = new Set<NonNullable<FaultPeriod['partOf']>>();
  readonly #listeners = new Set<FaultListener>();
  readonly #clock: Clock;
  readonly #leave: () => void;

  constructor(
    observer: { follow(onEvent: (event: RunEvent) => void): () => void },
    clock: Clock,
    timeline = new FaultTimeline(),
  ) {
    this.timeline = timeline;
    this.#clock = clock;
    this.#leave = observer.follow((event) => this.#onEvent(event));
  }

  /** Calls the listener until the returned function is called, or the watch is closed. */
  follow(listener: FaultListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #onEvent(event: RunEvent): void {
    if (event.type === 'fault-injected') {
      const { fault } = event;
      const partOf = [...this.#wholes].findLast((whole) => whole.command.startsWith(`${fault.type} `));
      this.timeline.inject(fault, fromUnixMs(fault.injectedMs, this.#clock), partOf);
      this.#tell(fault.id, (listener, record) => listener.onInjected?.(record));
    } else if (event.type === 'fault-effective') {
      this.#of(event.id).afterMs = event.afterMs;
      this.#of(event.id).effective.resolve();
      this.#tell(event.id, (listener, record) => listener.onEffective?.(record));
    } else if (event.type === 'fault-healed') {
      this.timeline.heal(event.id, this.#clock.monotonicMs(), event.atMs, event.aftermath);
      this.#of(event.id).healed.resolve();
      this.#tell(event.id, (listener, record) => record.heal && listener.onHealed?.(record, record.heal));
    }
  }

  #tell(id: string, call: (listener: FaultListener, record: FaultRecord) => unknown): void {
    const record = this.timeline.of(id);
    if (record !== undefined) for (const listener of this.#listeners) call(listener, record);
  }

  /** Ends the period of a fault that is never healed, so that the recovery of the other faults counts from now. */
  keep(id: string): void {
    if (this.timeline.of(id)?.heal !== null) return;
    this.timeline.heal(id, this.#clock.monotonicMs(), Number.POSITIVE_INFINITY);
    this.#tell(id, (listener, record) => listener.onKept?.(record));
  }

  /** Marks the faults that `inject` causes as parts of one command, such as `kill all`. */
  asOne<T>(command: string, inject: () => Promise<T>): Promise<T> {
    const whole = { id: this.timeline.records.length, command };
    this.#wholes.add(whole);
    return inject().finally(() => this.#wholes.delete(whole));
  }

  get periods(): readonly FaultPeriod[] {
    return this.timeline.periods(this.#clock.monotonicMs());
  }

  /** The faults whose effect has not been observed. */
  get withoutEffect(): readonly FaultFacts[] {
    return this.timeline.records.flatMap(({ fault }) => (this.#of(fault.id).afterMs === null ? fault : []));
  }

  /**
   * Resolves when the effect of a fault has been seen, to the milliseconds that the effect took. Null means that the
   * fault is over without an effect.
   */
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
    const watched = { afterMs: null, effective: Promise.withResolvers<void>(), healed: Promise.withResolvers<void>() };
    this.#faults.set(id, watched);
    return watched;
  }
}
