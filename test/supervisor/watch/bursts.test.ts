import { expect, it } from 'vitest';
import { Bursts, Loops } from '../../../src/supervisor/watch/bursts.ts';

/** Returns the bursts of 20 s, in which `changed` is asked every 50 ms. */
function burstsOf(changed: (nowMs: number) => readonly (string | false)[]) {
  const bursts = new Bursts(200);
  return Array.from({ length: 400 }, (_, at) => at * 50).flatMap((nowMs) => {
    for (const file of changed(nowMs)) if (file !== false) bursts.noteChange(file, nowMs);
    const burst = nowMs >= bursts.dueMs ? bursts.take(nowMs) : null;
    return burst === null ? [] : [{ nowMs, ...burst }];
  });
}

it('a file that never rests delays one restart briefly, and counts again when it rests', () => {
  expect(burstsOf((nowMs) => [nowMs <= 12_000 && 'log', [500, 8_000].includes(nowMs) && 'code'])).toMatchObject([
    { nowMs: 2_450, files: ['log', 'code'], restless: ['log'] },
    { nowMs: 8_250, files: ['code'], restless: [] },
    { nowMs: 14_450, files: ['log'], restless: [] },
  ]);
});

it('a checkout is one burst, and an endless stream of new files does not hold one back for ever', () => {
  expect(burstsOf((nowMs) => [nowMs < 4_000 && `file${nowMs}`])).toHaveLength(1);
  expect(burstsOf((nowMs) => [`file${nowMs}`])[0]?.nowMs).toBe(5_200);
});

it.each([
  [[0, 300, 650, 900, 1_200], [900]],
  [[0, 8_000, 16_300, 24_200], [24_200]],
  [[0, 2_000, 9_000, 13_000, 25_000], []],
])('changes at %j look like a loop at %j', (times, told) => {
  const loops = new Loops();
  expect(times.filter((beganMs) => loops.begins({ files: ['a'], restless: [], beganMs }, beganMs + 200))).toEqual(told);
});
