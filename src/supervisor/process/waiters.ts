/** Those who wait until something that changes now and then is as they want it. */
export class Waiters {
  #waiting: (() => void)[] = [];

  /** Call this after each change. */
  wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  /** Resolves to true as soon as `condition` holds, or to false after `timeoutMs`. */
  async until(condition: () => boolean, timeoutMs: number | null): Promise<boolean> {
    let late = false;
    const giveUp = () => {
      late = true;
      this.wake();
    };
    const timer = timeoutMs === null ? null : setTimeout(giveUp, timeoutMs);
    while (!condition() && !late) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    clearTimeout(timer ?? undefined);
    return condition();
  }
}
