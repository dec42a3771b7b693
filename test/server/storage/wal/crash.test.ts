/** What the WAL promises to Raft, on a disk that may forget everything that was not synced. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { seeds, sweep } from '../../../support/sweep.ts';
import { crashes, type End, live } from './crash-workload.ts';

/** Returns positions in ascending order. A stride larger than 1 limits how long a test takes. */
function positions(count: number, stride: number): number[] {
  return Array.from({ length: Math.ceil(count / stride) }, (_, i) => i * stride);
}

async function brokenOf(firstSeed: number, lives: number, endsOf: (seed: number) => readonly End[]): Promise<string[]> {
  const broken: string[] = [];
  for (let seed = firstSeed; seed < firstSeed + lives; seed++) {
    const { verdict } = await live(seed, endsOf(seed));
    if (verdict.type === 'broken') broken.push(`seed ${seed}: ${verdict.what}`);
  }
  return broken;
}

describe('a WAL whose machine loses power', () => {
  it.each(seeds(4))('keeps what it acknowledged, wherever the power fails (seed %i)', async (seed) => {
    const { operations, verdict } = await live(seed, []);
    expect(verdict).toEqual({ type: 'kept' });
    for (const at of positions(operations, 1)) {
      expect((await live(seed, crashes([at]))).verdict, `power failed at operation ${at}`).toEqual({ type: 'kept' });
    }
  });

  it('keeps what it acknowledged in a directory that was there before it', async () => {
    for (const at of positions(40, 1)) {
      const { verdict } = await live(1, crashes([at]), { hasDirectory: true });
      expect(verdict, `power failed at operation ${at}`).toEqual({ type: 'kept' });
    }
  });

  it('keeps what it acknowledged through a row of crashes, also while it repairs itself', async () => {
    for (let seed = 100; seed < 100 + sweep(60); seed++) {
      const ends = crashes([20 + (seed % 40), seed % 9, seed % 30, seed % 7, 3 + (seed % 50)]);
      expect((await live(seed, ends)).verdict, `seed ${seed}`).toEqual({ type: 'kept' });
    }
  });

  it.each(['error', 'kill'] as const)('keeps what the next start relied on (%s, then power loss)', async (type) => {
    expect(await brokenOf(200, sweep(400), (seed) => [{ type, at: seed % 67 }, ...crashes([seed % 23])])).toEqual([]);
  });

  it('does so through failed operations, kills and power losses in any order', async () => {
    const anyEnds = (seed: number) => {
      const random = seededRandom(seed);
      return Array.from({ length: 1 + random.below(5) }, (): End => {
        const type = (['error', 'kill', 'crash', 'error'] as const)[random.below(4)] ?? 'error';
        return { type, at: random.below(random.below(2) === 0 ? 90 : 15) };
      });
    };
    expect(await brokenOf(4000, sweep(500), anyEnds)).toEqual([]);
  });

  it('would be caught if it did not sync: on a disk that ignores syncs the same check finds lost saves', async () => {
    let broken = 0;
    for (const at of positions(60, 3)) {
      if ((await live(1, crashes([at]), { ignoresSync: true })).verdict.type === 'broken') broken++;
    }
    expect(broken).toBeGreaterThan(5);
  });
});
