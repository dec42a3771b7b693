/** Whole searches of an atomic action, on virtual time. */

import { describe, expect, it, vi } from 'vitest';
import { qualifier } from '../../../src/base/notices/qualifier.ts';
import { CallPhase } from '../../../src/chaos/phases/calls/call-phase.ts';
import { AtomicCheck } from '../../../src/chaos/runner/actions/atomic-check.ts';
import { type Answers, answersLine } from '../../../src/chaos/scenario/answers.ts';
import { closingLines, inconclusiveLines } from '../../../src/chaos/search/report.ts';
import { TrialSelection } from '../../../src/chaos/search/selection.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { isFull, sweep } from '../../support/sweep.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { defaultForMs, drawSearch, plainDraw, type SearchDraw, simulateSearch } from './simulated-search.ts';
import { decrementCall, workerCall } from './simulated-shop.ts';

const [orders, items, notes] = ['insert into orders', 'insert into items', 'insert into notes'];
const reads = Array.from({ length: 8 }, (_, at) => `select from t${at}`);

function search(seed: number, fields: Partial<SearchDraw>) {
  const shop = { variant: 'none', calls: ['select from users', orders], culprit: orders } as const;
  return simulateSearch({ ...drawSearch(seed), ...shop, forMs: defaultForMs, explore: 'only: [call]', ...fields });
}

describe.each(isFull ? [1, 2, 3, 4] : [2])('a search of an atomic action with seed %i', (seed) => {
  const storesIds = seed % 2 === 0;

  it('passes if the action has one commit', async () => {
    expect(await search(seed, { storesIds, commits: [orders] })).toMatchObject({ outcome: 'passed' });
  });

  it('reports the gaps between three commits as one finding, on one stack', async () => {
    const commits = [orders, items, notes];
    const calls = [orders, ...reads, items, notes];
    const { findings, stacks } = await search(seed, { storesIds, commits, calls, stalls: [] });
    const missing = findings.map(({ writes, failures }) => [failures, writes?.missing.map(({ target }) => target)]);
    expect(missing).toEqual([[3, ['items', 'notes']]]);
    expect(stacks).toBe(1);
  });

  it('finds a missing row in a table that is named like a log, because the loss of the row fails the action', async () => {
    const commits = [orders, 'insert into ledger_log'];
    const { findings } = await search(seed, { storesIds, commits, calls: commits });
    expect(findings).toMatchObject([{ outcome: 'failed', writes: { missing: [{ target: 'ledger_log' }] } }]);
  });

  it('blames a late retry on the lost response', async () => {
    const { findings } = await search(seed, { storesIds, commits: [orders], variant: 'late-retry' });
    expect(findings.map(({ title }) => title)).toEqual([
      expect.stringMatching(/^done twice when web loses the response/),
    ]);
  });

  it('notices that a late worker has not written', async () => {
    const { findings } = await search(seed, { storesIds, commits: [orders, workerCall], variant: 'correct-worker' });
    expect(findings).toMatchObject([{ outcome: 'failed', writes: { missing: [{ target: 'mails' }] } }]);
  });
});

it('a search is inconclusive until its question is answered', async () => {
  const commits = ['update buckets', orders];
  const limited = {
    ...plainDraw,
    commits,
    calls: commits,
    storesIds: true,
    explore: 'only: [call orders --lose-request]',
  };
  const { outcome, qualifiers, questions: [question = expect.unreachable()] = [] } = await simulateSearch(limited);
  expect(qualifiers.map(({ code }) => code)).toContain('open-question');
  expect([outcome, question.text]).toEqual([
    'inconclusive',
    expect.stringContaining('a failed action leaves buckets updated behind'),
  ]);
  const outcomeWith = async (answers: Partial<Answers>) =>
    (await simulateSearch({ ...limited, atomic: answersLine(answers).replace('atomic: ', '') })).outcome;
  expect([await outcomeWith(question.harmless), await outcomeWith(question.harmful)]).toEqual(['passed', 'failed']);
});

it('a search withdraws its question about a script that its waits have shown to be a timer', async () => {
  const shop = { calls: ['evalsha price', orders], commits: [orders], storesIds: true, callMs: 500, timerMs: 900 };
  const { outcome, questions, qualifiers } = await simulateSearch({
    ...plainDraw,
    ...shop,
    explore: 'only: [call orders --lose-response], except: [call times]',
  });
  expect([outcome, questions]).toEqual(['passed', undefined]);
  expect(qualifiers).toContainEqual(qualifier('unchecked-writes', 'not compared: the timers of web (a Lua script)'));
});

describe('a late decrement without an id that is retried', () => {
  const shop = { calls: [...reads.slice(0, 2), orders], commits: [orders, decrementCall], callMs: 100 };
  const searchWith = (lateMs: number, only: string) =>
    simulateSearch({
      ...plainDraw,
      ...shop,
      variant: 'retried-decrement',
      storesIds: true,
      lateMs,
      explore: `only: [${only}], except: [call times]`,
    });

  it('is blamed on its lost response, and not on the execution that runs then', async () => {
    const { findings } = await searchWith(1_900, 'call --lose-response, call --lose-request');
    expect(findings).toMatchObject([{ title: expect.stringMatching(/^done twice when .* response .*update stock/) }]);
  });

  it('is correct after a lost request', async () => {
    expect(await searchWith(1_900, 'call --lose-request')).toMatchObject({ outcome: 'passed' });
  });

  it.each([4_300, 4_700])('prevents a pass if the retry comes after %i ms, during another trial', async (lateMs) => {
    expect((await searchWith(lateMs, 'call --lose-response')).outcome).not.toBe('passed');
  });
});

describe('a search that runs out of time', () => {
  const slow = { ...plainDraw, storesIds: true, callMs: 2_000, settleWithinMs: 10_000, forMs: 26_000 };

  it('gives a failure that it could not repeat a title, a scenario and a closing line', async () => {
    const commits = [orders, items];
    const verdict = await simulateSearch({ ...slow, commits, calls: commits });
    expect(verdict).toMatchObject({ outcome: 'inconclusive', findings: [{ repeated: false, file: 'order' }] });
    expect(inconclusiveLines(verdict)).toEqual([]);
    expect(closingLines({ ...verdict, flags: [], folder: '/shop' })).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^1\. not confirmed: half done when web loses the response to call \d+ .* order$/),
        'next: see whether this fails again: clusterctl chaos run order',
      ]),
    );
  });

  it('counts the trials that it has not checked for late damage, and names each gap in a short line', async () => {
    const commits = [orders];
    const { extent, trials, summaryLines } = await simulateSearch({
      ...slow,
      commits,
      calls: commits,
      callMs: 10,
      forMs: 4_000,
      explore: '',
    });
    expect(extent).toMatchObject({ tried: 1, essentialTried: 1 });
    expect(trials.filter(({ outcome }) => outcome !== 'not-tried')).toHaveLength(1);
    expect(summaryLines).toEqual([
      'Tried 1 of 6 faults at calls.',
      'Not checked for late damage: 1 of them.',
      'Not tried: 5 because the search ended.',
      expect.stringMatching(/^Tried 0 of \d+ single faults/),
      expect.stringMatching(/^Never tried: [^,]+, [^,]+, [^,]+, and \d+ more\.$/),
      'Incomplete: no verdict on 3 essential trials, 1 of them tried.',
      'Incomplete: no verdict on late calls of order (settleWithin is 10s).',
      '--for 2m should be enough.',
    ]);
  });
});

it('a search is inconclusive if its action writes nothing', async () => {
  const { outcome, gaps, qualifiers } = await simulateSearch({
    ...plainDraw,
    calls: ['select from prices'],
    commits: [],
  });
  expect(qualifiers.map(({ code }) => code)).toEqual(expect.arrayContaining(['not-covered', 'untested']));
  expect([outcome, gaps.join()]).toEqual(['inconclusive', expect.stringContaining('can read no write')]);
});

it('a search keeps the stack of its essential trials for as long as a job is stored', { tags: 'slow' }, async ({
  onTestFinished,
}) => {
  const fields = { commits: [orders], stalls: [], explore: 'only: [call --lose-response, call --late, restart]' };
  onTestFinished(() => void vi.restoreAllMocks());
  const stacks = vi.spyOn(CallPhase.prototype, 'learn');
  await search(1, fields);
  expect(stacks).toHaveBeenCalledTimes(2);
  stacks.mockClear();
  vi.spyOn(AtomicCheck.prototype, 'hasStoredJob').mockReturnValue(true);
  await search(1, fields);
  expect(stacks).toHaveBeenCalledTimes(1);
});

it('a search skips the reads between two writes once expect has failed at one of those reads', async () => {
  const { trials } = await search(1, {
    variant: 'half-write',
    calls: [orders, ...reads, items],
    culprit: 'select from t0',
  });
  const atLastRead = trials.filter(({ faults }) => faults.includes('from t7'));
  expect([...new Set(atLastRead.map(({ detail }) => detail))]).toEqual([
    expect.stringContaining('between the same writes'),
  ]);
});

it.each([
  ['1m', []],
  ['90s', ['explore.hold is 1m30s, but --late delays a response for at most 1m0s']],
])('a search with a hold of %s has the caveats %j', async (hold, caveats) => {
  expect(await search(1, { explore: `only: [call --late], hold: ${hold}` })).toMatchObject({ caveats });
});

it('a search tells the violations of expect apart by their words, and not by numbers or outcomes', () => {
  const scenario = scenarioOf('actions: { order: { exec: order } }');
  const options = {
    scenario,
    spared: [],
    selection: new TrialSelection(scenario.explore),
    clock: new ManualClock(),
  };
  const phase = new CallPhase(scenario.actions[0] ?? expect.unreachable(), options);
  const texts = { check: '', subject: '', says: '', key: 'audit', manner: '', detail: '' };
  const causeOf = (body: string) => {
    const failure = { type: 'wrong', code: 'exit', message: '', body } as const;
    return phase.shrinking.causesOf(
      { ...texts, type: 'promise', severity: 'no-progress', kind: 'command', code: 'expectation-unmet', failure },
      [],
    );
  };
  expect(causeOf('order 1 has no items, failed')).toEqual(causeOf('order 2 has no items, succeeded'));
  expect(causeOf('order 1 has no items')).not.toEqual(causeOf('order 1 is stored twice'));
});

it('drawn searches give no wrong verdict when repairs and damage come late across shared waits', {
  tags: ['slow'],
  timeout: 120_000,
}, async () => {
  const commits = [orders, items, notes];
  for (let seed = 1; seed <= sweep(16); seed++) {
    const shop = {
      commits,
      calls: commits,
      culprit: items,
      storesIds: seed % 2 === 0,
      stalls: [],
      explore: 'only: [call], except: [call times]',
    };
    const blamed = async (fields: Partial<SearchDraw>) => {
      const { outcome, findings } = await search(seed, { ...shop, ...fields });
      return [
        outcome,
        ...new Set(
          findings.filter(({ repeated }) => repeated).map(({ faults }) => /insert into \w+/.exec(faults)?.[0]),
        ),
      ];
    };
    expect.soft(await blamed({ repairs: 'all' }), `seed ${seed}`).toEqual(['passed']);
    expect.soft(await blamed({ repairs: 'all-but-culprit' }), `seed ${seed}`).toEqual(['failed', items]);
    expect.soft(await blamed({ repairs: 'all', variant: 'late-retry' }), `seed ${seed}`).toEqual(['failed', items]);
  }
});

describe('a search with the default settleWithin', () => {
  const fast = { settleWithinMs: 10_000, callMs: 10, startupMs: 1_000, stalls: [], heartbeatMs: null };

  it('waits once for all repairs, and once for late calls and late damage', { tags: 'slow' }, async () => {
    const commits = [orders, items, notes];
    const { outcome, tookMs } = await search(1, {
      ...fast,
      commits,
      calls: commits,
      explore: 'only: [call], except: [call --late]',
    });
    expect(outcome).toBe('failed');
    expect(tookMs).toBeLessThan(35_000);
  });

  it('passes if a repair without an id comes during a later trial that shares the wait', async () => {
    const commits = [orders, items];
    const shop = { commits, calls: commits, storesIds: false, repairs: 'all', lateMs: 200 } as const;
    const explore = 'only: [call], except: [call times, call --late]';
    expect(await search(1, { ...fast, ...shop, explore })).toMatchObject({ outcome: 'passed', findings: [] });
  });

  it('tries all quick faults within --for 30s', { tags: 'slow' }, async () => {
    const { outcome, trials } = await search(1, { ...fast, commits: [orders], forMs: 30_000 });
    expect(outcome).toBe('passed');
    expect(trials.filter((trial) => trial.outcome !== 'passed' && /(--lose-\w+|--close)$/.test(trial.faults))).toEqual(
      [],
    );
  });
});
