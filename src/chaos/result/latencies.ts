/** Keeps the response times of a probe for its chart, in a bounded list. Pure. */

export interface Latency {
  /** When the attempt began. */
  readonly atMs: number;
  readonly tookMs: number;
}

/** A chart has no room for more. */
const pointsMax = 128;

export class Latencies {
  readonly #points: Latency[] = [];
  /** Each point is the slowest attempt of an interval this long. It doubles whenever the points become too many. */
  #intervalMs = 16;

  get points(): readonly Latency[] {
    return this.#points;
  }

  /** Attempts come in their order. */
  add(latency: Latency): void {
    this.#keep(latency);
    while (this.#points.length > pointsMax) {
      this.#intervalMs *= 2;
      for (const point of this.#points.splice(0)) this.#keep(point);
    }
  }

  #keep(latency: Latency): void {
    const last = this.#points.at(-1);
    const intervalOf = ({ atMs }: Latency) => Math.floor(atMs / this.#intervalMs);
    if (last === undefined || intervalOf(last) !== intervalOf(latency)) this.#points.push(latency);
    else if (latency.tookMs > last.tookMs) this.#points[this.#points.length - 1] = latency;
  }
}
