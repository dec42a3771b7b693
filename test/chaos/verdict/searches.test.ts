/** Whole searches on a virtual clock. A seed draws the defect, its call, `--for` and the stalls of the machine. */

import { describe, expect, it } from 'vitest';
import { isFull } from '../../support/sweep.ts';
import { defaultForMs, drawSearch, plainDraw, type SearchDraw, simulateSearch } from './simulated-search.ts';
import { defects, workerCall } from './simulated-shop.ts';

const firstSeed = Number(process.env['VERDICT_FROM'] ?? 1);
const draws = Number(process.env['VERDICT_DRAWS'] ?? (isFull ? 200 : 6));

it('drawn searches pass over no essential defect, and blame no correct application or call', {
  timeout: 600_000,
}, async () => {
  const atDefault: string[] = [];
  for (let seed = firstSeed; seed < firstSeed + draws; seed++) {
    const draw = drawSearch(seed);
    const { variant, forMs, culprit } = draw;
    const { outcome, findings, summary, trials } = await simulateSearch(draw);
    const about = `seed ${seed}, ${variant}: ${summary}`;
    if (forMs === defaultForMs) atDefault.push(outcome === 'inconclusive' ? about : '');
    if (!defects.some((defect) => defect === variant)) expect.soft(findings, about).toEqual([]);
    else if (variant !== 'leak') expect.soft(outcome, about).not.toBe('passed');
    const blamed = [...findings, ...trials.filter((trial) => trial.outcome === 'failed')];
    const cause = variant === 'restart-crash' ? ' db' : `'${variant === 'late-worker' ? workerCall : culprit}'`;
    for (const { faults } of blamed) expect.soft(faults, about).toContain(cause);
  }
  const inconclusive = atDefault.filter((about) => about !== '');

  expect(inconclusive.length, inconclusive.join('\n')).toBeLessThanOrEqual(Math.ceil(0.05 * atDefault.length));
});

describe('a search of an action', () => {
  const reads = Array.from({ length: 60 }, (_, at) => `select from t${at}`);
  const search = (draw: Partial<SearchDraw>) => simulateSearch({ ...plainDraw, ...draw });

  it('fails the writes before the reads', async () => {
    expect(await search({ variant: 'half-write', calls: [...reads, 'insert into a'], forMs: 15_000 })).toMatchObject({
      outcome: 'failed',
      findings: [{ check: 'command audit', severity: 'wrong-data' }],
    });
  });

  it('keeps time for the loss of a dependency when the calls could use all of it', async () => {
    const calls = reads.map((label) => label.replace('select', 'delete'));
    const { findings } = await search({ variant: 'restart-crash', calls, forMs: 35_000, explore: '' });
    expect(findings).toMatchObject([{ title: 'web crashes when db is restarted' }]);
  });

  it('finds by a probe that web does not reconnect, and passes a web that does', async () => {
    const draw = { isProbed: true, explore: 'only: [call, restart db]', forMs: 240_000 };
    expect((await search({ ...draw, variant: 'no-reconnect' })).findings[0]).toMatchObject({
      check: 'probe health',
      faults: expect.stringContaining('restart db'),
    });
    expect(await search(draw)).toMatchObject({ outcome: 'passed' });
  });

  it('ends soon after --for when settleWithin is longer, and names a --for that is enough', async () => {
    const short = await search({ settleWithinMs: 120_000, forMs: 40_000 });
    expect(short).toMatchObject({
      outcome: 'inconclusive',
      summary: expect.stringMatching(/--for \w+ should be enough/),
    });
    expect(short.tookMs).toBeLessThanOrEqual(50_000);
    expect(await search({ settleWithinMs: 120_000, forMs: short.enoughMs ?? 0 })).toMatchObject({ outcome: 'passed' });
  });

  it('passes with untried reads, and has the evidence of its checks', async () => {
    const { outcome, extent, checks } = await search({ calls: [...reads, 'commit'], forMs: 40_000 });
    expect({ outcome, ...extent }).toMatchObject({ outcome: 'passed', essential: 1, essentialTried: 1 });
    expect(extent.tried).toBeLessThan(extent.planned);
    expect(checks.map(({ name }) => name)).toContain('command audit');
  });

  it.each([
    ['leak', 'order stops working when web loses the response to call 2 of order: db "insert into a", 12 times'],
    ['late-retry', 'db "insert into a"'],
    ['late-shared-damage', 'db "insert into a"'],
    ['wipe', 'db "insert into a"'],
    ['late-worker', `db "${workerCall}"`],
  ] as const)('finds the defect %s, and names its call', async (variant, call) => {
    const { findings, summary } = await search({ variant });
    expect(findings, summary).toMatchObject([{ title: expect.stringContaining(call), failures: 3, runs: 3 }]);
  });

  it('does not blame failed calls for a rate limit', async () => {
    const { outcome, findings, summary } = await search({ variant: 'rate-limit' });
    expect([outcome, findings]).toEqual(['inconclusive', []]);
    expect(summary).toMatch(/order cannot be repeated \d+ times: it failed \(exited with code 1\)/);
  });

  it('stops when broken data outlives its stack', async () => {
    const { outcome, summary } = await search({ variant: 'late-shared-damage', lateMs: 1, keepsData: true });
    expect(outcome).toBe('failed');
    expect(summary).toMatch(/a fresh stack is still broken.*reset it in setup/);
  });

  it('does not pass without a trial', async () => {
    const { outcome, summary } = await search({ explore: 'only: [restart db]', isProbed: true, forMs: 1 });
    expect(outcome).toBe('inconclusive');
    expect(summary).toMatch(/Tried 0 of \d single fault/);
  });

  it('finds late damage from a stack that another bug has ended', async () => {
    const calls = ['begin', 'insert into a'];
    const { findings } = await search({
      variant: 'late-retry',
      calls,
      leaksAt: 'begin',
      explore: 'only: [call], except: [call insert times]',
    });
    expect(findings.map(({ check }) => check)).toEqual(['command audit', 'action order']);
  });

  it.each(['overwrites', 'correct-worker'] as const)('passes the correct variant %s', async (variant) => {
    expect(await search({ variant, heartbeatMs: 4_000 })).toMatchObject({ outcome: 'passed' });
  });

  it('does not pass over late damage when later runs also overwrite data', async () => {
    const { outcome, trials } = await search({ variant: 'overwrites-and-late-retry' });
    expect(outcome).toBe('inconclusive');
    expect(trials.map(({ detail }) => detail).join()).toContain('fails differently (exited with code 2)');
  });

  it.each([
    ['bypass', 'call pay'],
    ['disguised-write', 'call db insert into a'],
    ['vanishing-call', 'call db insert into a'],
  ] as const)('with a %s is inconclusive until except has "%s"', async (variant, pattern) => {
    const { outcome, gaps, trials } = await search({ variant });
    expect(outcome).toBe('inconclusive');
    expect([...gaps, ...trials.map(({ detail }) => detail)].join()).toContain(`"${pattern}"`);
    expect(await search({ variant, explore: `only: [call], except: [${pattern}]` })).toMatchObject({
      outcome: 'passed',
    });
  });
});

it('a short search makes the quick trials on the stack of the essential ones, before it waits for late damage', async () => {
  const { trials } = await simulateSearch({
    ...drawSearch(1),
    ...{ variant: 'none', calls: ['insert into a', 'insert into b', 'insert into c'], callMs: 20, heartbeatMs: null },
    ...{ settleWithinMs: 10_000, forMs: 50_000, startupMs: 1_000, stalls: [] },
  });
  const quick = trials.filter(({ faults }) => /^[^,]*--(?:lose-re\w+|close)$/.test(faults));
  expect(quick.map(({ outcome }) => outcome)).toEqual(Array(9).fill('passed'));
});
