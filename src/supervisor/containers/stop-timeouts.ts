/** The times that containers still have for their stop. All times are in milliseconds, on one monotonic clock. Pure. */
import type { Container } from './container.ts';

/** The engine's stop timeout for a container that declares none. */
export const defaultStopTimeoutMs = 10_000;
/** After the exit of a container, its client gets this time to stop the next one, or to exit. */
const clientMs = 2_000;

export interface StopTimeout {
  readonly container: string;
  /** May be infinite. */
  readonly remainingMs: number;
}

export class StopTimeouts {
  readonly #ends = new Map<string, { readonly name: string; readonly atMs: number }>();

  /** Replaces an earlier timeout of the container: Compose stops a dependency only after its dependents. */
  begin({ id, name }: Container, timeoutMs: number, nowMs: number): void {
    this.#ends.set(id, { name, atMs: nowMs + timeoutMs });
  }

  exited({ id }: Container, nowMs: number): void {
    const end = this.#ends.get(id);
    if (end !== undefined && end.atMs > nowMs) this.#ends.set(id, { ...end, atMs: nowMs });
  }

  /** Returns the timeout that ends last. Null if all have ended, and their clients have had time to react. */
  longest(nowMs: number): StopTimeout | null {
    const [last] = [...this.#ends.values()]
      .filter(({ atMs }) => atMs + clientMs > nowMs)
      .sort((a, b) => b.atMs - a.atMs);
    return last === undefined ? null : { container: last.name, remainingMs: Math.max(0, last.atMs - nowMs) };
  }
}
