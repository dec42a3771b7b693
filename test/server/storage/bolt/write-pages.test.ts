import { expect, it } from 'vitest';
import { writePages } from '../../../../src/server/storage/bolt/write-pages.ts';

const pageSize = 8;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const scattered = Array.from({ length: 50 }, (_, at) => ({ id: 2 * at, bytes: new Uint8Array(pageSize) }));

/** Returns a file whose writes take `turns` turns. The write of `failingPage` fails at once. */
function slowFile(turns: number, failingPage = -1) {
  const counts = { pending: 0, peak: 0, completed: 0 };
  const writev = async (_: readonly Uint8Array[], position: number): Promise<void> => {
    if (position === failingPage * pageSize) throw new Error('EIO');
    counts.peak = Math.max(counts.peak, ++counts.pending);
    for (let left = turns; left > 0; left--) await turn();
    counts.pending--;
    counts.completed++;
  };
  return { counts, target: { file: { writev }, pageSize } };
}

it.each([
  ['concurrently on a fast disk', 1, 16],
  ['one at a time on a slow disk', 5, 1],
])('pages are written %s', async (_, turns, peak) => {
  const { counts, target } = slowFile(turns);
  await writePages(target, scattered, turn);
  expect(counts).toEqual({ pending: 0, peak, completed: 50 });
});

it('a failed write is reported when no other write is pending', async () => {
  const { counts, target } = slowFile(1, 20);
  await expect(writePages(target, scattered, turn)).rejects.toThrow('EIO');
  expect(counts.pending).toBe(0);
});
