import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { slowWriteMs, type WriteFacts } from '../../../src/chaos/load/write-facts.ts';
import type { Line } from '../../../src/ui/view-model/line.ts';
import { defaultZoom, timelineTitle, timelineView } from '../../../src/ui/view-model/timeline.ts';
import { calm, leaderKilled, startMs } from '../observations.ts';

/** A write every 50 ms from `fromMs` to `toMs`, in milliseconds since the start of the run. */
function written(fromMs: number, toMs: number, changes: Partial<WriteFacts> = {}): WriteFacts[] {
  const count = Math.ceil((toMs - fromMs) / 50);
  return Array.from({ length: count }, (_, at) => {
    return { atMs: startMs + fromMs + 50 * at, tookMs: 2, isFailed: false, ...changes };
  });
}

const rows = (writes: readonly WriteFacts[], height = 8, observation = leaderKilled) => {
  const window = { zoom: defaultZoom, endMs: null };
  const { lines } = timelineView(observation, window, null, { width: 70, height }, 0, writes);
  return lines.map((line: Line) => line.map((one) => one.text).join(''));
};

/** The leader is killed at 45 s. One write was on its way to it, and the next ones wait for the new leader. */
const election = [
  ...written(30_000, 45_000),
  ...written(45_000, 45_050, { isFailed: true }),
  ...written(45_050, 45_100, { tookMs: 900 }),
  ...written(45_100, 55_000),
];

describe('the load on the timeline', () => {
  it('has a row below the lanes, in the same slots of time', () => {
    const [first = '', , , load = '', marks = ''] = rows(election, 10);
    expect(load).toMatch(/^load +▁+×▁+$/);
    // The leader was killed when the write failed.
    expect(load.indexOf('×')).toBe(marks.indexOf('!') === -1 ? first.indexOf('×') : marks.indexOf('!'));
  });

  it('shows the worst of each slot', () => {
    const slow = [...written(30_000, 40_000), ...written(40_000, 40_050, { tookMs: slowWriteMs + 1 })];
    expect(rows(slow)[3]).toMatch(/▁▅/);
    expect(rows([...slow, ...written(40_000, 40_050, { isFailed: true })])[3]).toMatch(/▁×/);
    expect(rows(written(40_000, 40_050, { tookMs: slowWriteMs }))[3]).toMatch(/▁/);
  });

  it('shows a write without a response as pending, but not while it is young', () => {
    const waiting = (agoMs: number) => rows([{ atMs: leaderKilled.atMs - agoMs, tookMs: null, isFailed: false }])[3];
    expect(waiting(slowWriteMs + 1)).toMatch(/· *$/);
    expect(waiting(slowWriteMs)).not.toMatch(/load|▁|·/);
  });

  it('has no row without writes, and takes that of the last event where there is no other', () => {
    expect(rows([]).join('\n')).not.toContain('load');
    expect(rows(election, 2)).toEqual([expect.stringMatching(/^leads /), expect.stringMatching(/^load /)]);
    expect(rows(election, 1)).toHaveLength(1);
  });

  it('never draws a write into a column of another time', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 54_000 }), (atMs) => {
        const [write] = written(atMs, atMs + 1);
        const [, , , row = ''] = rows(write === undefined ? [] : [write]);
        const column = row.indexOf('▁') - 6;
        const slotMs = Math.ceil(60_000 / 63);
        const fromMs = Math.ceil(leaderKilled.atMs / slotMs) * slotMs - 63 * slotMs + column * slotMs;
        expect(startMs + atMs - fromMs).toBeGreaterThanOrEqual(0);
        expect(startMs + atMs - fromMs).toBeLessThan(slotMs);
      }),
    );
  });
});

describe('the title of the timeline', () => {
  it('does not call a write slow that may still fail', () => {
    const title = timelineTitle(leaderKilled, written(45_000, 45_050, { tookMs: null }), '1m00s', 100);
    expect(title).toContain('with 1 pending write');
  });

  it('says what the last change of leaders has cost', () => {
    const title = (width: number) => timelineTitle(leaderKilled, election, '1m00s', width);
    expect(title(100)).toBe('last change took 58ms with 1 slow, 1 failed writes · 1m00s');
    expect(title(60)).toBe('last change took 58ms · 1m00s');
    expect(timelineTitle(leaderKilled, [], '1m00s', 100)).toBe('last change took 58ms · 1m00s');
    expect(timelineTitle(calm, election, '1m00s', 100)).toBe('1m00s');
  });
});
