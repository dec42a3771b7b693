/** Tracks what a store has acknowledged while a workload runs. It steers the load; only the checkers judge. Pure. */
import { hasChanged, isWrite, type Request } from '../../history/workloads/history.ts';
import type { Attempt, WorkloadPlan } from './plan.ts';

/** A value that is or may be in the store. A time is Infinity until the store has acknowledged the operation. */
interface Written {
  writtenMs: number;
  /** Null unless a remove was sent and has not been refused. */
  removedMs: number | null;
}

interface KeyState {
  readonly values: Map<unknown, Written>;
  acknowledged: number;
  /** The latest call of an acknowledged write. */
  lastCallMs: number;
  lastReturnMs: number;
}

export class WriteLedger {
  /** The acknowledged values that no dequeue has returned. */
  readonly queued = new Set<unknown>();
  readonly dequeued = new Set<unknown>();
  unansweredDequeues = 0;
  /** The keys with an acknowledged write, oldest first. */
  readonly writtenKeys: string[] = [];
  /** How often a read or a dequeue has returned a value that was written since `startPeriod`. */
  readBacks = 0;
  /** Whether a read has missed a write that a linearizable store had acknowledged before. */
  hasStaleRead = false;
  readonly #newValues = new Set<unknown>();
  readonly #plan: Pick<WorkloadPlan, 'workload' | 'guarantees'>;
  readonly #keys = new Map<string, KeyState>();

  constructor(plan: Pick<WorkloadPlan, 'workload' | 'guarantees'>) {
    this.#plan = plan;
  }

  /** The keys that an operation may have changed. */
  get usedKeys(): readonly string[] {
    return [...this.#keys.keys()];
  }

  /** Where losses are allowed, only a new value that is read back shows that the store still does anything. */
  get lacksReadBack(): boolean {
    return this.#plan.guarantees.allow.includes('lost') && this.readBacks === 0;
  }

  /** Call this when the steps begin, and after each heal. */
  startPeriod(): void {
    this.#newValues.clear();
    this.readBacks = 0;
  }

  begin({ type, key, value }: Request): void {
    if (!isWrite(type)) return;
    this.#newValues.add(value);
    const state = this.#keys.getOrInsertComputed(key, () => ({
      values: new Map(),
      acknowledged: 0,
      lastCallMs: -Infinity,
      lastReturnMs: -Infinity,
    }));
    const written = state.values.get(value);
    if (written === undefined) state.values.set(value, { writtenMs: Infinity, removedMs: null });
    else if (type === 'remove') written.removedMs = Infinity;
  }

  record(attempt: Attempt): void {
    const { type, key, value, answer, outcome } = attempt;
    if (this.#newValues.has(answer)) this.readBacks++;
    if (type === 'dequeue') {
      this.dequeued.add(answer);
      this.queued.delete(answer);
      if (outcome === 'unknown') this.unansweredDequeues++;
    }
    const state = this.#keys.get(key);
    if (state !== undefined && type === 'read' && outcome === 'ok') this.hasStaleRead ||= this.#isStale(attempt, state);
    if (state === undefined || !isWrite(type) || outcome === 'unknown') return;
    const written = state.values.get(value);
    if (type === 'remove' && written !== undefined) written.removedMs = outcome === 'ok' ? attempt.return : null;
    else if (!hasChanged(attempt)) state.values.delete(value);
    else {
      state.values.set(value, { writtenMs: attempt.return, removedMs: null });
      state.lastCallMs = Math.max(state.lastCallMs, attempt.call);
      state.lastReturnMs = Math.max(state.lastReturnMs, attempt.return);
      if (state.acknowledged++ === 0) this.writtenKeys.push(key);
      if (type === 'enqueue' && !this.dequeued.has(value)) this.queued.add(value);
    }
  }

  #isStale(read: Attempt, { lastReturnMs }: KeyState): boolean {
    const { consistency, allow } = this.#plan.guarantees;
    return consistency === 'linearizable' && allow.length === 0 && read.call > lastReturnMs && !this.isUpToDate(read);
  }

  /** Whether a successful read shows every acknowledged write. Except on a set, no write may overlap the read. */
  isUpToDate({ key, answer, call }: Attempt): boolean {
    const state = this.#keys.get(key);
    if (state === undefined || this.#plan.guarantees.allow.includes('lost')) return !this.lacksReadBack;
    if (typeof answer === 'number') return answer >= state.acknowledged;
    if (!Array.isArray(answer)) return (state.values.get(answer)?.writtenMs ?? -Infinity) >= state.lastCallMs;
    const elements = new Set<unknown>(answer);
    for (const [value, { writtenMs, removedMs }] of state.values) {
      const isOutdated = elements.has(value)
        ? removedMs !== null && removedMs < call
        : removedMs === null && writtenMs < call;
      if (isOutdated) return false;
    }
    return true;
  }

  /** Whether a successful read of a set contradicts the writes. */
  contradicts(read: Attempt, elements: readonly string[]): boolean {
    const values = this.#keys.get(read.key)?.values;
    if (elements.some((element) => !values?.has(element)) || new Set(elements).size < elements.length) return true;
    return this.#plan.guarantees.consistency === 'linearizable' && !this.isUpToDate(read);
  }
}
