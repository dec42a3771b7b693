/** Collects how a load test went, and judges it as etcdctl does. Pure. */

/** What is good enough: the share of the aimed throughput, and seconds. */
const least = { throughput: 0.9 };
const most = { slowest: 0.5, deviation: 0.1 };

export interface Verdict {
  readonly text: string;
  readonly isPassed: boolean;
}

export class LoadReport {
  /** The seconds that each successful request took. */
  readonly #seconds: number[] = [];
  readonly #errors = new Map<string, number>();

  /** Takes the time of a request in milliseconds, and its error if it failed. */
  add(tookMs: number, error: string | null): void {
    if (error === null) this.#seconds.push(tookMs / 1000);
    else this.#errors.set(error, (this.#errors.get(error) ?? 0) + 1);
  }

  /** Returns a line for each kind of error, or '' if there was none. */
  get errorText(): string {
    if (this.#errors.size === 0) return '';
    const lines = [...this.#errors].map(([error, count]) => `FAIL: ERROR(${error}) -> ${count}\n`);
    return `FAIL: too many errors\n${lines.join('')}`;
  }

  /** Judges a test that was to make `limit` requests in a second and lasted `tookMs`. */
  verdict(limit: number, tookMs: number): Verdict {
    const rate = this.#seconds.length / (tookMs / 1000);
    const slowest = this.#seconds.reduce((a, b) => Math.max(a, b), 0);
    const deviation = standardDeviation(this.#seconds);
    const [isFast, isPrompt, isSteady] = [
      rate / limit > least.throughput,
      slowest <= most.slowest,
      !(deviation > most.deviation),
    ];
    const writes = `${Math.trunc(rate) + 1} writes/s`;
    const isPassed = isFast && isPrompt && isSteady && this.#errors.size === 0;
    const text = [
      isFast ? `PASS: Throughput is ${writes}` : `FAIL: Throughput too low: ${writes}`,
      `${isPrompt ? 'PASS: Slowest request took' : 'Slowest request took too long:'} ${slowest.toFixed(6)}s`,
      `${isSteady ? 'PASS: Stddev is' : 'Stddev too high:'} ${deviation.toFixed(6)}s`,
      isPassed ? 'PASS' : 'FAIL',
    ];
    return { text: `${this.errorText}${text.join('\n')}\n`, isPassed };
  }
}

/** Returns NaN for an empty list, as etcdctl prints it. */
function standardDeviation(values: readonly number[]): number {
  const mean = values.reduce((a, b) => a + b, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}
