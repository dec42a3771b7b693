/** Reads the timeline back from the HTML of a report, and compares it with the run's result. */
import { expect } from 'vitest';
import type { ScenarioResult, Span } from '../../../src/chaos/result/result.ts';

/** A band, in percent of the run. */
interface Band {
  readonly type: string;
  readonly from: number;
  readonly to: number;
}

/** Bands that are too small to be seen are joined, which moves an edge by at most this much. */
const tolerance = 0.25;

/** Returns the bands of each row by its label. A row without a label continues the one above. */
export function drawnRows(page: string): ReadonlyMap<string, readonly Band[]> {
  const rows = new Map<string, Band[]>();
  let label = '';
  for (const [, name, track = ''] of page.matchAll(/"row"><span>([^<]*)<\/span><div class="track">(.*?)<\/div>/g)) {
    label = name || label;
    for (const [, type = '', left, width] of track.matchAll(/class="(\w+)" style="left:([\d.]+)%;width:([\d.]+)%/g))
      rows.getOrInsert(label, []).push({ type, from: Number(left), to: Number(left) + Number(width) });
  }
  return rows;
}

export function expectTimelineOf(result: ScenarioResult, page: string): void {
  const { file, startMs, durationMs, faults = [], exits = [], actionSpans = [], checks } = result;
  const rows = drawnRows(page);
  const percentOf = (ms: number) => Math.min(100, Math.max(0, (100 * (ms - startMs)) / durationMs));
  const drawn = (row: string, type: string) => (rows.get(row) ?? []).filter((band) => band.type === type);
  const near = (ms: number) => expect.closeTo(percentOf(ms), 1);
  const isWithin = ({ from, to }: Band, { fromMs, toMs }: Span) =>
    percentOf(fromMs) - tolerance <= from && to <= percentOf(toMs) + tolerance;

  expect(
    drawn('Faults', 'fault').toSorted((a, b) => a.from - b.from),
    file,
  ).toEqual(
    faults.map(({ type, fromMs, toMs }) => ({
      type: 'fault',
      from: near(fromMs),
      to: type === 'silence' ? near(Number.POSITIVE_INFINITY) : near(toMs),
    })),
  );
  for (const { process, cause, atMs } of exits)
    expect(
      drawn(process, cause === 'crash' ? 'crashed' : 'killed').map(({ from }) => from),
      file,
    ).toContainEqual(near(atMs));
  for (const { kind, subject, outcome, when } of checks) {
    if (outcome !== 'failed' || when === undefined || subject === null) continue;
    const red = drawn(subject, kind === 'process' ? 'crashed' : 'found');
    expect(red, `${file}: ${kind} ${subject}`).not.toEqual([]);
    if (kind === 'process')
      expect(
        red.map(({ from }) => from),
        file,
      ).toContainEqual(expect.closeTo(percentOf(when.fromMs), -0.5));
    else
      expect(
        red.filter((band) => !isWithin(band, when)),
        file,
      ).toEqual([]);
  }
  for (const { name, good, bad } of actionSpans) {
    const length = (spans: readonly Span[]) =>
      spans.reduce((sum, { fromMs, toMs }) => sum + percentOf(toMs) - percentOf(fromMs), 0);
    const green = drawn(name, 'holds');
    expect(
      green.reduce((sum, { from, to }) => sum + to - from, 0),
      file,
    ).toBeLessThanOrEqual(length(good) + tolerance * green.length);
    const failing = [...drawn(name, 'fails'), ...drawn(name, 'found')];
    for (const { fromMs, toMs } of bad) {
      const middle = percentOf((fromMs + toMs) / 2);
      expect(
        failing.some(({ from, to }) => from - tolerance <= middle && middle <= to + tolerance),
        file,
      ).toBe(true);
      expect(
        green.filter(({ from, to }) => from + tolerance < middle && middle < to - tolerance),
        file,
      ).toEqual([]);
    }
  }
}
