/** Plants violations in single runs of simulated searches, whatever each run is for. */

import { describe, expect, it } from 'vitest';
import type { CheckReport } from '../../../src/chaos/result/result.ts';
import { seeds } from '../../support/sweep.ts';
import { drawSearch, plainDraw, type SearchDraw, simulateSearch } from './simulated-search.ts';

const failed = { kind: 'history', outcome: 'failed', detail: 'planted' } as const;
const staleRead: CheckReport = { ...failed, subject: 'linearizability', code: 'not-linearizable' };
const lostWrite: CheckReport = { ...failed, subject: 'lost writes', code: 'write-lost' };
const crash: CheckReport = { ...failed, kind: 'process', subject: 'db', code: 'crashed' };

function plantedIn(runs: readonly number[], ...reports: readonly CheckReport[]): Pick<SearchDraw, 'planted'> {
  return { planted: new Map(runs.map((run) => [run, reports])) };
}

it.each(seeds(3))(
  'a violation in any one run of a search is named, and prevents a pass (seed %i)',
  { timeout: 600_000 },
  async (seed) => {
    const { startupMs, callMs } = drawSearch(seed);
    const purposes = new Set<string>();

    // Only a search with a finding has repetitions and replays.
    for (const variant of ['none', 'restart-crash', 'half-write'] as const) {
      const explore = 'only: [call, restart db]';
      const draw = { ...plainDraw, variant, startupMs, callMs, explore, jobs: 2, hasSideRuns: true, forMs: 90_000 };
      const clean = await simulateSearch(draw);
      expect(clean.outcome, clean.summary).toBe(variant === 'none' ? 'passed' : 'failed');

      for (const [run, purpose] of clean.judgedRuns) {
        const { outcome, summary, findings, caveats } = await simulateSearch({
          ...draw,
          ...plantedIn([run], lostWrite),
        });
        const about = `${variant}, run ${run} (${purpose})`;
        expect.soft(outcome, about).not.toBe('passed');
        expect
          .soft([summary, ...caveats, ...findings.map(({ check }) => check)].join(), about)
          .toContain('lost writes');
        purposes.add(purpose);
      }
    }

    expect([...purposes]).toEqual(expect.arrayContaining(['long-trial', 'trial', 'repetition']));
  },
);

it('names a lost write that a trial shows only beside a stale read', async () => {
  const draw = { ...plainDraw, explore: 'only: [restart db]', hasSweep: false, forMs: 60_000 };
  expect(await simulateSearch({ ...draw, ...plantedIn([1], staleRead, lostWrite) })).toMatchObject({
    findings: [{ check: 'linearizability' }],
    caveats: ['beside another check, the check "lost writes" has failed: planted'],
    qualifiers: expect.arrayContaining([expect.objectContaining({ code: 'secondary-failure' })]),
  });
});

describe('a stale read while two copies run side by side', () => {
  // Runs 1 and 2 are the pair, 3 and 4 run alone, and 5 and 6 are the second pair.
  const search = (draw: Partial<SearchDraw>) =>
    simulateSearch({ ...plainDraw, explore: 'only: [restart db]', hasSweep: false, jobs: 2, forMs: 60_000, ...draw });
  const named = ['with two copies side by side, the check "linearizability" has failed: planted'];

  it('makes the search inconclusive, with --jobs 1, if it does not repeat', async () => {
    expect(await search(plantedIn([2], staleRead))).toMatchObject({
      outcome: 'inconclusive',
      findings: [],
      summary: expect.stringMatching(/"linearizability" has failed: planted.*--jobs 1/),
    });
  });

  it.each([3, 4])('is a finding if run %i has it alone, even with a shared port', async (run) => {
    expect(await search({ ...plantedIn([1, run], staleRead), fixedPort: 3000 })).toMatchObject({
      outcome: 'failed',
      findings: [{ check: 'linearizability', faults: '' }],
    });
  });

  it.each([
    ['the copies share a port', { ...plantedIn([1], staleRead), fixedPort: 3000 }],
    ['it repeats only side by side', plantedIn([1, 6], staleRead)],
  ])('is named, and the search passes with one job, if %s', async (_, draw) => {
    expect(await search(draw)).toMatchObject({ outcome: 'passed', jobs: 1, caveats: named });
  });

  it('is not explained by another failure of the second pair', async () => {
    const planted = new Map<number, readonly CheckReport[]>().set(1, [staleRead]).set(5, [crash]);
    expect(await search({ planted })).toMatchObject({ outcome: 'inconclusive' });
  });

  it('is not hidden by a crash in the same run', async () => {
    expect(await search(plantedIn([1], crash, staleRead))).toMatchObject({ outcome: 'inconclusive' });
  });

  it('is like a crash, which is blamed on ports only if they are shared, or if it repeats side by side', async () => {
    const disturbed = { outcome: 'passed', jobs: 1, caveats: [expect.stringContaining('"process db" has failed')] };
    expect(await search(plantedIn([1], crash))).toMatchObject({ outcome: 'inconclusive' });
    expect(await search(plantedIn([1, 6], crash))).toMatchObject(disturbed);
    expect(await search({ ...plantedIn([1], crash), fixedPort: 3000 })).toMatchObject(disturbed);
  });

  it('says so if there was no time to repeat it', async () => {
    const { outcome, summary } = await search({ ...plantedIn([1], crash), startupMs: 40_000 });
    expect([outcome, summary]).toEqual(['inconclusive', expect.stringContaining('no time to repeat')]);
  });

  it('is not looked for after the deadline', async () => {
    expect((await search({ forMs: 1_100 })).tookMs).toBeLessThanOrEqual(1_100);
  });

  it('differs from no failure, which leaves two jobs', async () => {
    expect(await search({})).toMatchObject({ outcome: 'passed', jobs: 2, caveats: [] });
  });
});
