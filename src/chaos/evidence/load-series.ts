/**
 * Sums up a history over time: how many requests were answered, failed or left open, and how long answers took. The memory that this takes
 * depends neither on the length of the history nor on the order of its lines. Pure.
 */
import { parseObject } from '../../base/json/json-check.ts';
import { operationsOf } from '../history/workloads/history.ts';

export interface LoadBucket {
  readonly fromMs: number;
  readonly ok: number;
  readonly failed: number;
  /** Requests whose outcome is unknown, because the client gave up. */
  readonly unknown: number;
  /** Counts only answered requests. Null if there were none. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

export interface LoadSeries {
  /** The length of each bucket. */
  readonly widthMs: number;
  /** Without gaps, in the order of time. A request counts for the bucket in which it ended. */
  readonly buckets: readonly LoadBucket[];
}

interface Counts {
  ok: number;
  failed: number;
  unknown: number;
  /** The number of answers by their time, on a logarithmic scale. */
  readonly times: Uint32Array;
}

/** A chart could not show more. */
const bucketsMax = 400;
/**
 * Buckets are joined until they have this many requests on average, or until few are left. With fewer requests, a chart would show only
 * chance.
 */
const requestsMin = 25;
const bucketsMin = 60;
const widthMinMs = 100;
/** Each bin is wider than the one before by this factor, so times are right to a few percent. */
const binGrowth = 1.1;
const binMinMs = 0.05;
const binsMax = 180;

const requestTypes: ReadonlySet<unknown> = new Set([
  'put',
  'get',
  'delete',
  'txn',
  ...Object.values(operationsOf).flat(),
]);

export class LoadMeter {
  #widthMs = widthMinMs;
  /** Keyed by the start of the bucket, in widths. */
  #buckets = new Map<number, Counts>();
  #first = Number.POSITIVE_INFINITY;
  #last = Number.NEGATIVE_INFINITY;

  /** Takes in a line of a history. Everything but requests about keys is ignored, and so are lines that are wrong. */
  push(line: string): void {
    if (!line.includes('"call"')) return;
    const { type, outcome, call, return: end = call } = parseObject(line) ?? {};
    if (!requestTypes.has(type) || typeof call !== 'number' || typeof end !== 'number') return;
    const counts = this.#bucketAt(end);
    if (outcome === 'failed') counts.failed++;
    else if (outcome === 'unknown') counts.unknown++;
    else {
      counts.ok++;
      const bin = binOf(end - call);
      counts.times[bin] = (counts.times[bin] as number) + 1;
    }
  }

  /** Returns null if there were no requests. */
  series(): LoadSeries | null {
    if (this.#buckets.size === 0) return null;
    const total = [...this.#buckets.values()].reduce((sum, { ok, failed, unknown }) => sum + ok + failed + unknown, 0);
    for (let count = this.#count(); count >= 2 * bucketsMin && total / count < requestsMin; count = this.#count())
      this.#widen();
    const buckets = Array.from({ length: this.#count() }, (_, at) => {
      const { ok, failed, unknown, times } = this.#buckets.get(this.#first + at) ?? newCounts();
      const fromMs = (this.#first + at) * this.#widthMs;
      return { fromMs, ok, failed, unknown, p50Ms: quantile(times, ok, 0.5), p99Ms: quantile(times, ok, 0.99) };
    });
    return { widthMs: this.#widthMs, buckets };
  }

  /** The number of buckets from the first to the last one. */
  #count(): number {
    return this.#last - this.#first + 1;
  }

  #bucketAt(ms: number): Counts {
    let at = Math.floor(ms / this.#widthMs);
    while (Math.max(at, this.#last) - Math.min(at, this.#first) >= bucketsMax) {
      this.#widen();
      at = Math.floor(ms / this.#widthMs);
    }
    this.#first = Math.min(this.#first, at);
    this.#last = Math.max(this.#last, at);
    return this.#buckets.getOrInsertComputed(at, newCounts);
  }

  /** Joins each two buckets to one. */
  #widen(): void {
    const narrow = this.#buckets;
    this.#buckets = new Map();
    this.#widthMs *= 2;
    for (const [at, { ok, failed, unknown, times }] of narrow) {
      const wide = this.#buckets.get(Math.floor(at / 2)) ?? newCounts();
      wide.ok += ok;
      wide.failed += failed;
      wide.unknown += unknown;
      for (const [bin, count] of times.entries()) wide.times[bin] = (wide.times[bin] as number) + count;
      this.#buckets.set(Math.floor(at / 2), wide);
    }
    this.#first = Math.floor(this.#first / 2);
    this.#last = Math.floor(this.#last / 2);
  }
}

function newCounts(): Counts {
  return { ok: 0, failed: 0, unknown: 0, times: new Uint32Array(binsMax) };
}

function binOf(ms: number): number {
  const bin = Math.floor(Math.log(Math.max(ms, binMinMs) / binMinMs) / Math.log(binGrowth));
  return Math.min(bin, binsMax - 1);
}

function quantile(times: Uint32Array, count: number, share: number): number | null {
  let rest = Math.ceil(count * share);
  if (rest === 0) return null;
  const bin = times.findIndex((inBin) => {
    rest -= inBin;
    return rest <= 0;
  });
  return binMinMs * binGrowth ** (bin + 0.5);
}
