/** Makes a fault come and go: it is there for a while, then absent for as long, and so on. */
export class Flapping {
  readonly #timer: NodeJS.Timeout;
  #isAbsent = false;
  #isChanging = false;

  /** Calls `change` whenever the fault comes or goes. A change that takes longer than the interval delays the next one. */
  constructor(intervalMs: number, change: () => Promise<void>) {
    this.#timer = setInterval(() => {
      if (this.#isChanging) return;
      this.#isAbsent = !this.#isAbsent;
      this.#isChanging = true;
      void change().finally(() => {
        this.#isChanging = false;
      });
    }, intervalMs);
  }

  get isAbsent(): boolean {
    return this.#isAbsent;
  }

  end(): void {
    clearInterval(this.#timer);
  }
}
