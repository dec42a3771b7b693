/** Tests the simulator itself with a few seeds. `npm run sim` runs as many as you like. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { TraceEvent } from './diagram.ts';
import { type Outcome, runScenario } from './run.ts';
import { type Scenario, scenarioOf } from './scenario.ts';

const mainPartOf = (seed: number): Scenario => ({ ...scenarioOf(seed), episode: null });

describe('a simulated cluster', () => {
  const outcomes: Outcome[] = [];

  beforeAll(async () => {
    // The first and the third have a lock, and the last has users.
    for (const seed of [3, 57, 12, 4, 35]) outcomes.push(await runScenario(mainPartOf(seed)));
  });

  it('keeps its promises under faults, and goes on when they are over', () => {
    expect(outcomes.map(({ violation }) => violation)).toEqual([null, null, null, null, null]);
    for (const { requests, tookMs } of outcomes) {
      expect(requests).toBeGreaterThanOrEqual(200);
      expect(tookMs).toBeGreaterThanOrEqual(30_000);
    }
    // Enough must have happened for the checks to mean something.
    const sum = (of: (outcome: Outcome) => number) => outcomes.reduce((total, outcome) => total + of(outcome), 0);
    expect(sum(({ acknowledged }) => acknowledged)).toBeGreaterThan(100);
    expect(sum(({ reads }) => reads)).toBeGreaterThan(200);
    expect(sum(({ elections }) => elections)).toBeGreaterThan(7);
    expect(sum(({ watched }) => watched)).toBeGreaterThan(150);
    expect(sum(({ locks }) => locks)).toBeGreaterThan(5);
    expect(sum(({ authorized }) => authorized)).toBeGreaterThan(0);
  });

  it('meets at least five faults', () => {
    for (let seed = 1; seed <= 200; seed++) expect(scenarioOf(seed).faults.length).toBeGreaterThanOrEqual(5);
  });

  it('meets no planned fault after it has been healed', () => {
    for (let seed = 1; seed <= 2000; seed++) {
      const { faults, durationMs } = scenarioOf(seed);
      expect(Math.max(...faults.map(({ atMs }) => atMs))).toBeLessThanOrEqual(durationMs);
    }
  });

  it('fails if nobody handles a rejection, which would end a real member', async () => {
    const { violation } = await runScenario(mainPartOf(3), ({ text }) => {
      if (text === 'all is healed') void Promise.reject(new Error('nobody waits for this'));
    });
    expect(violation).toMatchObject({ check: 'crash', message: expect.stringContaining('nobody waits for this') });
  });

  it('does the same again for the same seed, watched or not, and something else for another', async () => {
    const events: TraceEvent[] = [];
    const watched = await runScenario(mainPartOf(3), (event) => events.push(event));
    expect(watched).toEqual(outcomes[0]);
    expect(events.filter(({ text }) => text.startsWith('leader')).length).toBe(watched.elections);
    expect(new Set(outcomes.map(({ digest }) => digest)).size).toBe(outcomes.length);
  });
});
